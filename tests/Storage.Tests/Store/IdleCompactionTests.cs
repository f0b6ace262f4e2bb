using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class IdleCompactionTests : StoreTestBase
{
    private readonly FasterStoreEngine _engine = new(Small with { SegmentBytes = 512 << 10 });

    [Fact]
    public void Deleted_records_leave_the_disk_without_further_writes()
    {
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            Fill(store, ..2000, 4000);
            Assert.InRange(store.Maintenance!.UncheckpointedBytes, 8_000_000, 9_000_000);
            Delete(store, 100..2000);
            Rest(store);
            Assert.InRange(store.Maintenance.ReclaimableBytes, 7_000_000, 9_000_000);
            store.Checkpoint(1);
            Assert.Equal(0, store.Maintenance.ReclaimableBytes);
            Assert.InRange(store.DiskBytes, 400_000, 1_500_000);
        }
        using IKeyValueStore reopened = _engine.Open(PathOf("a"), out _);
        AssertHolds(reopened, ..100);
        Assert.Equal(100, reopened.CountByScan());
    }

    [Fact]
    public void Clearing_a_store_makes_its_log_reclaimable()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        Fill(store, ..500, 4000);
        store.Checkpoint(1);
        store.Clear(2);
        Assert.InRange(store.Maintenance!.ReclaimableBytes, 2_000_000, 2_200_000);
        store.Checkpoint(2);
        Assert.InRange(store.DiskBytes, 0, 10_000);
    }

    [Fact]
    public void A_value_that_keeps_growing_leaves_little_behind()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        for (int length = 50_000; length < 50_400; length++)
            Fill(store, ..1, length);
        store.Checkpoint(1);
        Assert.InRange(store.DiskBytes, 0, 3 << 20);
    }

    [Fact]
    public void The_dead_start_of_a_segment_is_kept_while_a_snapshot_reads_it()
    {
        using IKeyValueStore store = new FasterStoreEngine(Small).Create(PathOf("a"));
        Fill(store, ..500, 4000);
        store.Checkpoint(1);
        using (ISnapshotSource source = store.OpenSnapshot()!)
        {
            Delete(store, ..490);
            Rest(store);
            store.Checkpoint(1);
            for (int chunk = 0; chunk < source.ChunkCount; chunk++)
            {
                store.Maintenance!.Tick(0);
                source.ReadChunk(chunk, new System.Buffers.ArrayBufferWriter<byte>());
            }
        }
        store.Maintenance!.Tick(1000);
        string segment = Directory.GetFiles(PathOf("a"), "log.00000000", SearchOption.AllDirectories).Single();
        Assert.True(SpinWait.SpinUntil(
            () => !File.ReadAllBytes(segment).AsSpan(0, 1 << 20).ContainsAnyExcept((byte)0), TimeSpan.FromSeconds(60)));
        AssertHolds(store, 490..500);
    }
}
