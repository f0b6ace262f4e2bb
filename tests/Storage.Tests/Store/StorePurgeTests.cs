using ShardStore.Storage.Faster;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class StorePurgeTests : StoreTestBase
{
    private static readonly byte[] s_secret = "Zq7secret"u8.ToArray();

    private readonly FasterStoreEngine _engine = new(Small with { SegmentBytes = 1 << 20, MaySeal = true });

    [Theory]
    [InlineData(0, false)]
    [InlineData(3000, false)]
    [InlineData(3000, true)]
    public void Deleted_and_overwritten_records_leave_the_files_under_writes(int keys, bool isSealed)
    {
        var written = keys;
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            PutSecrets(store, "old");
            Fill(store, ..keys, 1000);
            store.Checkpoint(1);
            if (isSealed)
                Seal(store);
            PutSecrets(store, "new");
            RemoveSecrets(store, "old");
            RemoveSecrets(store, "new");
            store.Checkpoint(1);
            Assert.True(HasSecret());

            store.Maintenance!.BeginPurge();
            Assert.Equal(PurgeStage.Done, Purge(store, () => Fill(store, written..++written, 1000)));

            Assert.False(HasSecret());
            Assert.Equal(store.ContentHash, store.ComputeContentHash());
            store.Checkpoint(1);
        }
        using IKeyValueStore reopened = _engine.Open(PathOf("a"), out _);
        AssertHolds(reopened, ..written);
        Assert.Equal(written + 2, reopened.CountByScan());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_purge_is_not_done_while_a_snapshot_keeps_the_old_files(bool isCleared)
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        PutSecrets(store, "old");
        store.Checkpoint(1);
        using (store.OpenSnapshot())
        {
            RemoveSecrets(store, "old");
            store.Maintenance!.BeginPurge();
            if (isCleared)
                store.Clear(2);
            Assert.Equal(PurgeStage.AwaitsReaders, Purge(store, () => { }));
            Assert.True(HasSecret());
        }
        Assert.Equal(PurgeStage.Done, store.Maintenance.PollPurge());
        Assert.False(HasSecret());
    }

    private static void PutSecrets(IKeyValueStore store, string name)
    {
        store.Put(KeySpace.User, NameOf($"Zq7secret-{name}"), "value"u8, 0, 1);
        store.Put(KeySpace.User, NameOf($"overwritten-{name}"), s_secret, 0, 1);
        store.Put(KeySpace.User, NameOf($"long-{name}"), [.. new byte[300_000], .. s_secret], 0, 1);
    }

    private static void RemoveSecrets(IKeyValueStore store, string name)
    {
        Assert.True(store.Delete(KeySpace.User, NameOf($"Zq7secret-{name}"), 2));
        store.Put(KeySpace.User, NameOf($"overwritten-{name}"), "x"u8, 0, 2);
        Assert.True(store.Delete(KeySpace.User, NameOf($"long-{name}"), 2));
    }

    private static byte[] NameOf(string text) => System.Text.Encoding.ASCII.GetBytes(text);

    private static PurgeStage Purge(IKeyValueStore store, Action write)
    {
        for (var step = 0; step < 10_000; step++)
        {
            var stage = store.Maintenance!.PollPurge();
            if (stage is PurgeStage.Done or PurgeStage.AwaitsReaders)
                return stage;
            write();
            if (stage == PurgeStage.Rewriting)
                store.Maintenance.RunPurgeStep();
            else
                store.Checkpoint(1);
        }
        throw new TimeoutException("the purge does not end");
    }

    private void Seal(IKeyValueStore store)
    {
        for (var period = 1; period <= 2; period++)
        {
            store.Maintenance!.Tick(period * SegmentSealer.PeriodMs);
            Assert.True(SpinWait.SpinUntil(() => !((FasterKeyValueStore)store).IsSealing, TimeSpan.FromMinutes(5)));
        }
        Assert.NotEmpty(Directory.GetFiles(PathOf("a"), "*.lz4", SearchOption.AllDirectories));
    }

    /// <summary>LZ4 keeps the first occurrence of a text as it is.</summary>
    private bool HasSecret() => Directory.GetFiles(PathOf("a"), "*", SearchOption.AllDirectories)
        .Any(path => File.ReadAllBytes(path).AsSpan().IndexOf(s_secret) >= 0);
}
