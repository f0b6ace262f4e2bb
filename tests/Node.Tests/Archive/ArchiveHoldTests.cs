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
    public void Unarchived_entries_are_kept_only_within_the_budget_and_while_the_disk_has_room()
    {
        using var log = AppendLog.Open(DiskFileSystem.Instance, _folder, new() { SegmentBytes = 64 << 10 });
        using var space = new DiskSpaceWatch(_folder, "n1", reserveBytes: 0, NullLogger.Instance);
        var options = new ReplicaHostOptions { Node = 1, ArchiveBacklogBytes = 256 << 10 };
        var hold = new ArchiveHold(log, space, options);
        var crowded = new ArchiveHold(log, space, options with { DiskReserveBytes = 2 * space.FreeBytes });
        Assert.Equal(ulong.MaxValue, hold.CutLimit(1));

        Array.ForEach([hold, crowded], each => each.Update(new Dictionary<int, ulong> { [1] = 7 }, isCurrent: true));
        Assert.Equal((7UL, 0UL, ulong.MaxValue), (hold.CutLimit(1), hold.CutLimit(2), crowded.CutLimit(1)));

        for (var (index, batch) = (1UL, new LogBatch()); index <= 32; index++, batch.Clear())
        {
            batch.Append(1, index, 1, 1, new byte[16 << 10]);
            log.Commit(batch);
        }
        Assert.Equal(ulong.MaxValue, hold.CutLimit(1));
    }
}
