namespace ShardStore.Engine.Tests;

public sealed class JsonMultiSetTests
{
    private const string Failing = "json.mset other $ 1 k $.items [] k $.items[1] 3";

    private readonly Replicas _shard = new();

    [Theory]
    [InlineData(2)]
    [InlineData(20_000)]
    public void A_change_that_an_earlier_one_makes_fail_leaves_all_documents_unchanged(int items)
    {
        _shard.Call("json.set", "k", "$", $"{{\"items\":[{string.Join(',', Enumerable.Range(0, items))}]}}");
        var before = _shard.Leader.Store.ContentHash;

        Assert.Equal("-ERR array index out of range", _shard.Write(Failing)[0]);
        Assert.Equal(before, _shard.Leader.Store.ContentHash);

        Assert.Equal("+OK", _shard.Write("json.mset k $.items [7,8] k $.items[1] 3 k $.n 1")[0]);
        Assert.EndsWith("""{"items":[7,3],"n":1}""", _shard.Read("json.get k"));
        Assert.True(_shard.AreEqual);
    }

    [Fact]
    public void An_entry_of_the_previous_level_keeps_its_effect()
    {
        _shard.Call("json.set", "k", "$", """{"items":[1,2]}""");

        _shard.WriteAt(Features.AtomicJsonSets.Level - 1, Failing);

        Assert.EndsWith("""{"items":[]}""", _shard.Read("json.get k"));
    }
}
