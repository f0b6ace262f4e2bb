using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class DeletionHistoryTests : StoreTestBase
{
    private const int Unrelated = 1_000_000;

    [Fact]
    public void No_deletion_is_ever_understated()
    {
        Random random = TestSeed.NewRandom();
        (DeletionHistory history, Dictionary<int, ulong> deleted, long nowMs) = (Started(), [], 0);
        for (ulong version = 1; version <= 120_000; version++)
        {
            int key = random.Next(100_000);
            ulong age = Math.Min(version - 1, (ulong)random.Next(3) * 1000);
            deleted[key] = Math.Max(deleted.GetValueOrDefault(key), version - age);
            history.Add(DeletionHistory.HashOf(0, Key(key)), version - age);
            history.Advance(version, nowMs += version > 80_000 ? random.Next(100) : 0);
            if (version % 25_000 != 0)
                continue;
            DeletionHistory parent = DeletionHistory.Read("parent", history.Write());
            Assert.Equal(history.Write(), parent.Write());
            history.Inherit([Started(), parent, new DeletionHistory()]);
        }
        Assert.DoesNotContain(deleted, each => history.VersionOf(0, Key(each.Key)) < each.Value);
    }

    [Fact]
    public void Many_short_lived_keys_do_not_implicate_others_and_their_memory_is_given_back()
    {
        DeletionHistory history = Started();
        Delete(history, ..100_000, version: key => 1 + (ulong)key);
        const ulong watch = 200_000;
        Delete(history, 100_000..108_000, version: key => watch + (ulong)key);
        Assert.Equal(0, FalseAlarms(history, watch));
        Assert.InRange(history.Write().Length, 0, 450_000);

        for (int mark = 1; mark <= 2; mark++)
            history.Advance(1_000_000, mark * DeletionHistory.RecentMs);
        Assert.InRange(history.Write().Length, 0, 30_000);
    }

    [Fact]
    public void Any_number_of_old_keys_may_be_deleted_during_a_watch()
    {
        const ulong watch = 200_000;
        DeletionHistory history = Started();
        for (int mark = 1; mark <= 2; mark++)
            history.Advance(watch, mark * DeletionHistory.RecentMs);
        Delete(history, ..100_000, version: key => 1 + (ulong)key);
        Assert.Equal(0, FalseAlarms(history, watch));
        Assert.InRange(history.Write().Length, 0, 30_000);
    }

    [Fact]
    public void A_checkpoint_has_the_history_as_it_was_when_the_checkpoint_began()
    {
        FasterStoreEngine engine = new(Small with { EagerStoresMax = 0 });
        byte[] expected;
        using (IKeyValueStore store = engine.CreateLazily(PathOf("a")))
        {
            store.Deletions.Start();
            Delete(store.Deletions, ..1000, version: key => 1 + (ulong)key);
            expected = store.Deletions.Write();
            Assert.True(store.TryBeginCheckpoint(new CheckpointState(1, 1, [], 0)));
            store.Deletions.AddAll(0, 5000);
            store.AwaitCheckpoint();
        }
        using IKeyValueStore reopened = engine.Open(PathOf("a"), out _);
        Assert.Equal(expected, reopened.Deletions.Write());
    }

    private static DeletionHistory Started()
    {
        DeletionHistory history = new();
        history.Start();
        return history;
    }

    private static void Delete(DeletionHistory history, Range keys, Func<int, ulong> version)
    {
        for (int key = keys.Start.Value; key < keys.End.Value; key++)
            history.Add(DeletionHistory.HashOf(0, Key(key)), version(key));
    }

    private static int FalseAlarms(DeletionHistory history, ulong watch) =>
        Enumerable.Range(Unrelated, 10_000).Count(key => history.VersionOf(0, Key(key)) > watch);
}
