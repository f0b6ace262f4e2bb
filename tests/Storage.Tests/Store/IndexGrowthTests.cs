using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class IndexGrowthTests : StoreTestBase
{
    private const int Keys = 60_000;
    private readonly FasterStoreEngine _engine = new(Small);

    [Fact]
    public void The_index_grows_with_the_keys_and_every_key_survives_that_and_a_restart()
    {
        using (FasterKeyValueStore store = (FasterKeyValueStore)_engine.Create(PathOf("a")))
        {
            Fill(store, ..(Keys / 2), 8);
            Delete(store, ..1000);
            Fill(store, (Keys / 2)..Keys, 8);
            Assert.False(store.IsInMemory);
            Assert.Equal(1 << 20, store.IndexBytes);
            AssertHolds(store, 1000..Keys);
            Delete(store, 1000..(Keys - 100));
            store.Checkpoint(1);
        }
        using FasterKeyValueStore reopened = (FasterKeyValueStore)_engine.Open(PathOf("a"), out _);
        // A smaller index would not find records that were chained under the larger one.
        Assert.Equal(1 << 20, reopened.IndexBytes);
        AssertHolds(reopened, (Keys - 100)..Keys);
        Assert.Equal(100, reopened.CountByScan());
    }

    [Fact]
    public void The_writes_during_a_checkpoint_are_paid_for_gradually_afterward()
    {
        using FasterKeyValueStore store = (FasterKeyValueStore)_engine.Create(PathOf("a"));
        Assert.True(store.TryBeginCheckpoint(new CheckpointState(1, 1, [], 0)));
        Fill(store, ..20_000, 8);
        Assert.True(SpinWait.SpinUntil(() => store.PollCheckpoint() is not null, TimeSpan.FromSeconds(60)));

        Fill(store, 20_000..20_100, 8);
        Assert.Equal(64 << 10, store.IndexBytes);
        Fill(store, 20_100..22_000, 8);
        Assert.True(store.IndexBytes > 64 << 10);
    }

    [Fact]
    public async Task A_reader_never_misses_a_key_while_the_index_is_replaced()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        using IStoreReader reader = store.OpenReader();
        Fill(store, ..100, 8);
        Task writing = Task.Run(() => Fill(store, 100..Keys, 8));
        int missed = 0;
        for (int read = 0; !writing.IsCompleted; read++)
            missed += reader.TryRead(KeySpace.User, Key(read % 100), Buffer, true) == StoreRead.Missing ? 1 : 0;
        await writing;
        Assert.Equal(0, missed);
    }

    [Fact]
    public void An_index_that_overflows_far_beyond_its_size_keeps_every_entry()
    {
        const int entries = 1_100_000;
        Faster.HashIndex index = new(16 << 20);
        // Every 16th bucket gets 68 entries, which takes more overflow buckets than are mapped in advance.
        for (long entry = 0; entry < entries; entry++)
            index.Add((entry % 16_384 * 16) | (entry / 16_384 << 50), 64 + entry);
        List<long> heads = [];
        for (long bucket = 0; bucket < index.Buckets; bucket++)
            index.CopyHeads(bucket, heads);
        Assert.InRange(index.Bytes - index.TableBytes, 8 << 20, 12 << 20);
        Assert.Equal(entries, heads.Distinct().Count());
        for (long entry = 0; entry < entries; entry += 997)
            Assert.Equal(64 + entry, index.PeekHeadOf((entry % 16_384 * 16) | (entry / 16_384 << 50)));
    }
}
