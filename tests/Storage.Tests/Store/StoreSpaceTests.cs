using System.Buffers;
using ShardStore.Storage.Space;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class StoreSpaceTests : StoreTestBase
{
    private readonly FasterStoreEngine _engine = new(Small with { SegmentBytes = 512 << 10 });
    private readonly Account _account = new();

    [Fact]
    public void A_store_claims_what_its_next_checkpoint_has_to_write()
    {
        using (IKeyValueStore store = NewStore())
        {
            Fill(store, ..200, 4000);
            Assert.InRange(_account.ClaimedBytes, 700_000, 900_000);
            store.Checkpoint(1);
            Assert.Equal(0, _account.ClaimedBytes);
            Fill(store, 200..400, 4000);
            store.Clear(2);
            Assert.InRange(_account.ClaimedBytes, 0, 1000);
            Fill(store, ..200, 4000);
        }
        Assert.Equal(0, _account.ClaimedBytes);
    }

    [Fact]
    public void A_little_dead_space_is_reclaimed_only_when_space_is_scarce()
    {
        using IKeyValueStore store = NewStoreWithDeadSpace();
        Assert.False(store.Maintenance!.HasWork(isIdle: true));

        _account.IsScarce = true;
        long before = store.DiskBytes;
        Rest(store);
        store.Checkpoint(2);

        Assert.InRange(before - store.DiskBytes, 500_000, 2_000_000);
        AssertHolds(store, 400..2000);
    }

    [Fact]
    public void The_unused_ends_of_pages_are_no_reason_to_compact_while_writes_are_accepted()
    {
        using IKeyValueStore store = NewStore();
        (_account.IsScarce, _account.IsLow) = (true, false);
        Fill(store, ..400, 48_000);
        store.Checkpoint(1);
        Assert.False(store.Maintenance!.HasWork(isIdle: true));
    }

    [Fact]
    public void Compaction_leaves_the_room_of_checkpoints_even_if_writes_pay_for_it()
    {
        using IKeyValueStore store = NewStoreWithDeadSpace();
        (_account.IsScarce, _account.FirstWithRoom) = (true, DiskUse.Checkpoint);

        Fill(store, 400..2000, 4000);

        Assert.False(store.Maintenance!.HasWork(isIdle: true));
        Assert.Equal(0, store.Maintenance.ReclaimableBytes);
    }

    [Fact]
    public void Scarce_space_is_not_spent_on_compacting_what_a_snapshot_keeps()
    {
        using IKeyValueStore store = NewStoreWithDeadSpace();
        _account.IsScarce = true;
        using (store.OpenSnapshot())
        {
            store.Maintenance!.Tick(1_000);
            Assert.False(store.Maintenance.HasWork(isIdle: true));
        }
        store.Maintenance.Tick(2_000);
        Assert.True(store.Maintenance.HasWork(isIdle: true));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_snapshot_outlasts_a_flush_and_the_deletion_of_its_store(bool isDeleted)
    {
        using IKeyValueStore store = NewStoreWithDeadSpace();
        using (ISnapshotSource source = store.OpenSnapshot()!)
        {
            store.Clear(2);
            store.Checkpoint(2);
            if (isDeleted)
            {
                store.Dispose();
                _engine.Delete(PathOf("a"));
            }
            SnapshotVerifier verifier = new("snapshot");
            for (int number = 0; number < source.ChunkCount; number++)
            {
                ArrayBufferWriter<byte> chunk = new();
                source.ReadChunk(number, chunk);
                verifier.Add(chunk.WrittenSpan.ToArray());
            }
            verifier.Complete();
        }
        if (isDeleted)
            return;
        store.Maintenance!.Tick(1_000);
        Assert.InRange(store.DiskBytes, 0, 10_000);
    }

    private IKeyValueStore NewStore()
    {
        IKeyValueStore store = _engine.Create(PathOf("a"));
        store.Maintenance!.UseAccount(_account);
        return store;
    }

    private IKeyValueStore NewStoreWithDeadSpace()
    {
        IKeyValueStore store = NewStore();
        Fill(store, ..2000, 4000);
        Delete(store, ..400);
        Rest(store);
        store.Checkpoint(1);
        return store;
    }

    private sealed class Account : IDiskAccount
    {
        public bool IsScarce { get; set; }
        public bool IsLow { get; set; } = true;
        public DiskUse FirstWithRoom { get; set; }
        public long ClaimedBytes { get; private set; }

        public bool HasRoomFor(long bytes, DiskUse use) => use >= FirstWithRoom;

        public void Promise(long bytes) => ClaimedBytes += bytes;

        public void Settle(long bytes) => ClaimedBytes -= bytes;
    }
}
