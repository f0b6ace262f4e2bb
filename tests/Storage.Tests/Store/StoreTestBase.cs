using System.Globalization;
using System.Text;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

/// <summary>Small FASTER stores with numbered keys.</summary>
public abstract class StoreTestBase : IDisposable
{
    private readonly TemporaryDirectory _root = new();

    protected static StoreOptions Small { get; } = new() { MemoryBytes = 2 << 20, CompactionSlackBytes = 256 << 10 };

    protected RecordBuffer Buffer { get; } = new();

    public void Dispose()
    {
        _root.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static byte[] Key(int number) => Encoding.ASCII.GetBytes($"key:{number}");

    protected static int NumberOf(byte[] key) => int.Parse(key.AsSpan(4), CultureInfo.InvariantCulture);

    protected static void Fill(IKeyValueStore store, Range keys, int valueBytes, long expireAtMs = 0)
    {
        byte[] value = new byte[valueBytes];
        for (int key = keys.Start.Value; key < keys.End.Value; key++)
        {
            BitConverter.TryWriteBytes(value, key);
            store.Put(KeySpace.User, Key(key), value, expireAtMs, 1);
        }
    }

    protected static void Delete(IKeyValueStore store, Range keys)
    {
        for (int key = keys.Start.Value; key < keys.End.Value; key++)
            Assert.True(store.Delete(KeySpace.User, Key(key), 1));
    }

    /// <summary>Does what a node does with an idle store.</summary>
    protected static void Rest(IKeyValueStore store)
    {
        store.Checkpoint(1);
        for (int step = 0; store.Maintenance!.HasWork(isIdle: true); step++)
        {
            Assert.True(step < 10_000, "the maintenance does not end");
            store.Maintenance.RunStep(isIdle: true);
        }
        Assert.Null(store.Damage);
    }

    protected string PathOf(string name) => Path.Combine(_root.Path, name);

    protected void AssertHolds(IKeyValueStore store, Range keys)
    {
        for (int key = keys.Start.Value; key < keys.End.Value; key++)
        {
            Assert.True(store.TryRead(KeySpace.User, Key(key), Buffer), $"key {key} is missing");
            Assert.Equal(key, BitConverter.ToInt32(Buffer.Value));
        }
    }
}
