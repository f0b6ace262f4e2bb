using ShardStore.Resp;

namespace ShardStore.Engine.Tests;

public sealed class CopyScanTests
{
    private readonly Replicas _shard = new();

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public void A_split_reads_its_parent_once_however_many_children_it_has(int children)
    {
        for (var key = 0; key < 100; key++)
            _shard.Write($"set key{key} value");
        var slots = HashSlot.Count / children;
        RangeCopy[] copies = [.. Enumerable.Range(0, children)
            .Select(child => new RangeCopy(new ShardRange(child, child * slots, ((child + 1) * slots) - 1)))];

        var scan = new CopyScan(_shard.Leader.Store, copies);
        while (!scan.IsOver)
            scan.Step(keysMax: 7);

        Assert.Equal(_shard.Leader.Store.LiveBytes, scan.Bytes);
        var keys = copies.Select(copy =>
        {
            var import = new CopyImport(new Replicas().Leader.Store, parents: 1);
            import.Import(parent: 0, copy.Take());
            return import.KeysFrom(0);
        }).ToArray();
        Assert.Equal(100, keys.Sum());
        Assert.DoesNotContain(0, keys);
    }
}
