namespace ShardStore.Engine.Tests;

public sealed class ShardSnapshotTests
{
    private const string Records = $"{SnapshotCommands.Records} 1 text list gone new";

    private readonly Replicas _shard = new();

    public ShardSnapshotTests()
    {
        _shard.Write("set text a", "set gone b", $"rpush list {string.Join(' ', Enumerable.Range(0, 5_000))}");
        _shard.Write("set brief c px 1");
        Assert.Equal("*1\r\n:0", _shard.Read($"{SnapshotCommands.Begin} 1 1000000"));
    }

    [Fact]
    public void A_snapshot_keeps_the_keys_as_they_were()
    {
        var before = _shard.Read(Records);
        _shard.NowMs += 10;
        Assert.True(_shard.Expire());
        Assert.Equal(":1", _shard.Read($"{SnapshotCommands.Confirm} 1"));

        _shard.Write("append text b", "rename gone new", "lset list 2500 x", "ltrim list 100 200", "del list");
        while (_shard.Expire())
            Assert.True(_shard.AreEqual);

        Assert.Equal(before, _shard.Read(Records));
        Assert.Equal(":0", _shard.Read($"{SnapshotCommands.Confirm} 1"));
        Assert.Equal(
            ["brief", "gone", "list", "text"],
            _shard.Read($"{SnapshotCommands.ChangedKeys} 1 0").Split("\r\n").Where(line => line[0] > ':').Order());
    }

    [Theory]
    [InlineData("flushall", "flushed or swapped")]
    [InlineData("flushdb", "flushed or swapped")]
    [InlineData("swapdb 0 1", "flushed or swapped")]
    [InlineData("set text b", "changed meanwhile")]
    public void A_snapshot_that_cannot_keep_the_keys_fails(string write, string error)
    {
        _shard.Read($"{SnapshotCommands.Begin} 1 100");

        _shard.Write(write);

        Assert.Contains(error, _shard.Read(Records));
    }
}
