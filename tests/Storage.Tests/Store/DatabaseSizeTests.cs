using ShardStore.Storage.Checkpoints;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class DatabaseSizeTests : StoreTestBase
{
    private const int Keys = 1500;

    private readonly FasterStoreEngine _engine = new(Small);
    private readonly Random _random = TestSeed.NewRandom();

    [Fact]
    public void A_database_has_the_bytes_of_its_keys_values_and_pages()
    {
        using IKeyValueStore store = _engine.Create(PathOf("a"));
        store.Put(Databases.KeysOf(2), "ab"u8, new byte[100_000], 0, 1);
        store.Put(KeySpace.User, "c"u8, [0x80, 0x02, 7], 0, RecordTag.Add(1, 1));
        store.Put(KeySpace.Page, "page"u8, new byte[256], 0, 1);
        store.Put(KeySpace.Session, "session"u8, "reply"u8, 0, 1);
        Assert.Equal([260, 0, 100_002], store.MeasureDatabases()![..3]);

        store.Swap(0, 1, 2);
        store.Delete(Databases.KeysOf(2), "ab"u8, 2);
        Assert.Equal([0, 260, 0], store.MeasureDatabases()![..3]);

        store.Clear(3);
        Assert.Equal(0, store.MeasureDatabases()!.Sum());
    }

    [Fact]
    public void A_checkpoint_has_the_sizes()
    {
        using (IKeyValueStore store = _engine.Create(PathOf("a")))
        {
            store.Deletions.Start();
            Write(store, 300);
            store.Swap(0, 2, 2);
            store.Checkpoint(1);
        }
        using IKeyValueStore reopened = _engine.Open(PathOf("a"), out _);
        Assert.Equal(DatabaseScan.Measure(reopened), reopened.MeasureDatabases());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    [InlineData(600)]
    public void The_checkpoint_of_an_older_release_is_measured_between_writes_and_compaction(int writesPerStep)
    {
        using (IKeyValueStore older = _engine.Create(PathOf("a")))
        {
            Write(older, 4 * Keys);
            older.Checkpoint(1);
        }
        StoreFiles.WriteManifest(
            PathOf("a"), StoreFiles.ReadNewest(PathOf("a"), key: null)! with { DatabaseBytes = null }, key: null);
        using IKeyValueStore store = _engine.Open(PathOf("a"), out _);
        Write(store, 300);
        Assert.Null(store.MeasureDatabases());

        for (int step = 0; store.MeasureDatabases() is null; step++)
        {
            Assert.True(step < 1000 && store.Maintenance!.HasWork(isIdle: false));
            store.Maintenance!.RunStep(isIdle: false);
            Write(store, writesPerStep);
        }

        Assert.Equal(DatabaseScan.Measure(store), store.MeasureDatabases());
    }

    /// <summary>Values often keep their length, so that some are overwritten in place.</summary>
    private void Write(IKeyValueStore store, int count)
    {
        for (; count > 0; count--)
        {
            int key = _random.Next(Keys);
            KeySpace space = Databases.KeysOf(key % 3);
            byte[] value = new byte[_random.Next(200) == 0 ? 70_000 : 1000 * _random.Next(1, 3)];
            value[0] = (byte)_random.Next(128);
            if (_random.Next(5) == 0)
                store.Delete(space, Key(key), 1);
            else
                store.Put(space, Key(key), value, 0, RecordTag.Add((byte)(value.Length == 1000 ? 1 : 0), 1));
        }
    }
}
