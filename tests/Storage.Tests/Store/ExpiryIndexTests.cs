using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class ExpiryIndexTests : StoreTestBase
{
    private readonly FasterStoreEngine _engine = new(Small);

    [Fact]
    public void A_few_expired_keys_among_many_are_found_in_one_call_until_they_are_deleted()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        Fill(store, 20..30_000, 50, expireAtMs: 9000);
        Fill(store, ..20, 50, expireAtMs: 1000);
        Fill(store, 30_000..60_000, 50, expireAtMs: 9000);
        Assert.Equal(1000, store.EarliestExpiryMs);
        Assert.Empty(Find(store, 999, out _));
        for (int call = 0; call < 2; call++)
        {
            Assert.Equal(Enumerable.Range(0, 20), Find(store, 1000, out bool hasMore));
            Assert.False(hasMore);
        }
        Delete(store, ..20);
        Assert.Empty(Find(store, 1000, out _));
        Assert.Equal(9000, store.EarliestExpiryMs);
    }

    [Fact]
    public void Expiry_follows_random_writes_through_compaction_and_restarts()
    {
        Random random = TestSeed.NewRandom();
        Dictionary<int, long> times = [];
        IKeyValueStore store = _engine.Create(PathOf("a"));
        for (long nowMs = 1000; nowMs <= 6000; nowMs += 1000)
        {
            for (int write = 0; write < 6000; write++)
            {
                int key = random.Next(3000);
                times[key] = random.Next(4) == 0 ? 0 : nowMs - 500 + random.Next(3000);
                // Values of the same length are updated in place, and the longest are stored in parts.
                Fill(store, key..(key + 1), random.Next(500) == 0 ? 70_000 : 400 + (8 * random.Next(2)), times[key]);
            }
            if (nowMs % 2000 == 0)
            {
                Rest(store);
                store.Checkpoint(1);
                store.Dispose();
                store = _engine.Open(PathOf("a"), out _);
            }
            int[] expired = [.. times.Keys.Where(key => times[key] != 0 && times[key] <= nowMs).Order()];
            Assert.Equal(expired, DeleteExpired(store, nowMs).Order());
            Array.ForEach(expired, key => times.Remove(key));
        }
        store.Dispose();
    }

    [Fact]
    public void Keys_on_disk_that_expire_in_random_order_are_found_without_a_backlog_or_repeated_lookups()
    {
        const int keys = 100_000;
        Random random = TestSeed.NewRandom();
        using FasterKeyValueStore store = (FasterKeyValueStore)_engine.Create(PathOf("a"));
        for (int key = 0; key < keys; key++)
            Fill(store, key..(key + 1), 16, expireAtMs: 1 + random.Next(200));
        store.Checkpoint(1);
        Assert.False(store.IsInMemory);

        long lookups = 0;
        for (long nowMs = 1; nowMs <= 200; nowMs++)
        {
            List<int> found = [];
            long before = store.Operations;
            store.FindExpired(nowMs, 4000, new CollectingVisitor(key => found.Add(NumberOf(key))));
            lookups += store.Operations - before;
            found.ForEach(key => Delete(store, key..(key + 1)));
        }

        Assert.InRange(store.KeyCount, 0, keys / 5);
        Assert.InRange(lookups, 0, keys * 5 / 4);
    }

    private static List<int> DeleteExpired(IKeyValueStore store, long nowMs)
    {
        List<int> deleted = [];
        for (int call = 0; store.EarliestExpiryMs <= nowMs; call++)
        {
            Assert.True(call < 1000, "the search does not end");
            List<int> found = Find(store, nowMs, out _);
            found.ForEach(key => Delete(store, key..(key + 1)));
            deleted.AddRange(found);
        }
        return deleted;
    }

    private static List<int> Find(IKeyValueStore store, long nowMs, out bool hasMore)
    {
        List<int> found = [];
        hasMore = store.FindExpired(nowMs, 100, new CollectingVisitor(key => found.Add(NumberOf(key))));
        return found;
    }
}
