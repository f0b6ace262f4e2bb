using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Tests.Archive;

public sealed class ArchiveHoldTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Unarchived_entries_are_kept_while_the_disk_and_the_memory_have_room()
    {
        using var log = AppendLog.Open(DiskFileSystem.Instance, _folder, new() { SegmentBytes = 64 << 10 });
        using var space = new DiskSpaceWatch(_folder, "n1", reserveBytes: 0, NullLogger.Instance);
        var options = new ReplicaHostOptions { Node = 1, Heap = new(heapBytes: 1 << 20) };
        var hold = new ArchiveHold(log, space, options);
        var crowded = new ArchiveHold(log, space, options with { DiskReserveBytes = 2 * space.FreeBytes });
        Assert.Equal(ulong.MaxValue, hold.CutLimit(1));

        Array.ForEach([hold, crowded], each => each.Update(new Dictionary<int, ulong> { [1] = 7 }));
        Assert.Equal((7UL, 0UL, ulong.MaxValue), (hold.CutLimit(1), hold.CutLimit(2), crowded.CutLimit(1)));

        for (var (index, batch) = (1UL, new LogBatch()); index <= 32; index++, batch.Clear())
        {
            batch.Append(1, index, 1, 1, new byte[16 << 10]);
            log.Commit(batch);
        }
        Assert.Equal(7UL, hold.CutLimit(1));

        var small = new LogBatch();
        for (var index = 1UL; index <= 4_000; index++)
            small.Append(2, index, 1, 1, new byte[1]);
        log.Commit(small);
        Assert.Equal(ulong.MaxValue, hold.CutLimit(1));
        small.Clear();
        small.SetBase(2, 4_000, 1);
        log.Commit(small);
        Assert.Equal(7UL, hold.CutLimit(1));
    }
}
