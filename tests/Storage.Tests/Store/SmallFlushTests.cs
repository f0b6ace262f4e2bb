using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

/// <summary>Finding and deleting few records must not involve the others.</summary>
public sealed class SmallFlushTests : StoreTestBase
{
    private static readonly KeySpace s_cache = Databases.KeysOf(1);

    private readonly FasterStoreEngine _engine = new(Small);

    [Fact]
    public void A_space_is_found_through_deletions_growth_compaction_swaps_and_restarts()
    {
        Random random = TestSeed.NewRandom();
        IKeyValueStore store = _engine.Create(PathOf("a"));
        (HashSet<int> expected, int database) = ([], 1);
        for (int round = 0; round < 24; round++)
        {
            KeySpace space = Databases.KeysOf(database);
            Fill(store, (round * 1000)..((round + 1) * 1000), 100);
            for (int step = 0; step < 300; step++)
            {
                int key = random.Next(400);
                if (random.Next(3) == 0 && expected.Remove(key))
                    store.Delete(space, Key(key), 1);
                else if (expected.Add(key) || random.Next(2) == 0)
                    store.Put(space, Key(key), new byte[random.Next(100) == 0 ? 70_000 : 8], 0, 1);
            }
            if (round % 5 == 4)
            {
                Rest(store);
                store.Checkpoint(2);
                store.Dispose();
                store = _engine.Open(PathOf("a"), out _);
            }
            Assert.Equal(expected.Order(), FoundRecords.In(store, space).Select(each => NumberOf(each.Key)).Order());
            if (random.Next(2) == 0)
                FoundRecords.Drain(store, space, (key, _) => expected.Remove(Drop(store, space, key)));
            if (random.Next(4) == 0)
                store.Swap(database, database = 3 - database, version: 1);
        }
        Assert.Equal(24_000 + expected.Count, store.KeyCount);
        store.Dispose();
    }

    [Fact]
    public void A_small_database_is_found_without_looking_at_most_of_a_large_one()
    {
        using FasterKeyValueStore store = (FasterKeyValueStore)_engine.Create(PathOf("a"));
        for (int key = 0; key < 100; key++)
        {
            store.Put(s_cache, Key(key), "v"u8, 0, 1);
            Fill(store, (key * 300)..((key + 1) * 300), 8);
        }
        FoundRecords.Drain(store, s_cache, (key, _) => Drop(store, s_cache, key));
        Assert.Equal((0, 30_000), (store.CountOf(1).Keys, store.KeyCount));
        Assert.InRange(store.ExaminedRecords, 100, 3_000);
    }

    [Fact]
    public void A_small_store_is_cleared_without_a_new_log_and_at_the_same_cost_every_time()
    {
        using FasterKeyValueStore store = (FasterKeyValueStore)_engine.Create(PathOf("a"));
        store.Put(KeySpace.Session, "s"u8, "v"u8, 0, 1);
        var (hash, bytes) = (store.ContentHash, store.LiveBytes);
        using IStoreReader reader = store.OpenReader();
        for (ulong round = 1; round <= 10; round++)
        {
            Fill(store, ..50, 8, expireAtMs: 5);
            foreach (KeySpace space in (KeySpace[])[s_cache, KeySpace.Page, KeySpace.Deadline, KeySpace.Delivery])
                store.Put(space, "k"u8, new byte[space == s_cache ? 70_000 : 1], 0, 1);
            // A record that a checkpoint contains stays in its hash chain after its deletion.
            if (round <= 8)
                store.Checkpoint(round);
            long before = store.ExaminedRecords;
            Assert.True(store.TryClearInPlace());
            Assert.InRange(store.ExaminedRecords - before, 54, 400);
            Assert.Equal((hash, hash, bytes), (store.ContentHash, store.ComputeContentHash(), store.LiveBytes));
        }
        Assert.False(reader.IsClosed);
    }

    [Fact]
    public void A_large_store_is_left_to_a_new_log()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        Fill(store, ..5000, 8);
        Assert.False(store.TryClearInPlace());
        Assert.Equal(5000, store.KeyCount);
    }

    [Fact]
    public void A_new_log_gets_the_sessions_without_reading_the_keys()
    {
        using FasterKeyValueStore store = (FasterKeyValueStore)_engine.Create(PathOf("a"));
        Fill(store, ..1000, 4000);
        store.Put(KeySpace.Page, "page"u8, "v"u8, 0, 1);
        store.Put(KeySpace.Session, "s"u8, new byte[70_000], expireAtMs: 9, sequence: 5);
        Fill(store, 1000..2000, 4000);
        store.Checkpoint(1);
        // A walk through the log would begin with these bytes, and fail.
        string first = Directory.GetFiles(PathOf("a"), "log.00000000", SearchOption.AllDirectories).Single();
        using (FileStream file = new(first, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            file.Write(new byte[8192]);

        store.Clear(6);

        Assert.True(store.TryRead(KeySpace.Session, "s"u8, Buffer));
        Assert.Equal((70_000, 9, 5UL), (Buffer.Length, Buffer.ExpireAtMs, Buffer.Sequence));
        Assert.Equal((1, store.ContentHash), (store.CountByScan(), store.ComputeContentHash()));
    }

    private static int Drop(IKeyValueStore store, KeySpace space, byte[] key)
    {
        Assert.True(store.Delete(space, key, 1));
        return NumberOf(key);
    }
}
