namespace ShardStore.MemoryStore;

/// <summary>Reads under the lock that the store takes for each write.</summary>
internal sealed class MemoryStoreReader(MemoryKeyValueStore store) : IStoreReader
{
    private readonly int _generation = store.Generation;
    private readonly RecordBuffer _seen = new();
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed || store.Generation != _generation;

    public StoreRead TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into, bool mayWait)
    {
        StoreLimits.Check(space, key.Length);
        lock (store.Writing)
        {
            if (_isClosed || store.Generation != _generation)
                return StoreRead.Unsure;
            if (!store.TryRead(space, key, into))
                return StoreRead.Missing;
        }
        return mayWait || into.Length <= StoreLimits.QuickValueBytesMax ? StoreRead.Found : StoreRead.Slow;
    }

    public bool IsSlow(KeySpace space, ReadOnlySpan<byte> key) =>
        TryRead(space, key, _seen, mayWait: false) == StoreRead.Slow;

    public bool IsOnDisk(KeySpace space, ReadOnlySpan<byte> key) => false;

    public void Prefetch(KeySpace space, ReadOnlySpan<byte> key)
    {
    }

    public void Dispose() => _isClosed = true;
}
