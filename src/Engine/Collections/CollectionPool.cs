namespace ShardStore.Engine;

/// <summary>Lends <see cref="Collection"/> objects to a command, so that it need not allocate their buffers. All shards
/// of a thread share them, which keeps the buffers in the processor's cache.</summary>
internal sealed class CollectionPool(KeyReader keys)
{
    private const int KeptMax = 3;

    [ThreadStatic]
    private static Stack<Collection>? t_free;

    private Collection? _lastLent;

    public Collection Take()
    {
        var collection = t_free is { Count: > 0 } free ? free.Pop() : new Collection();
        (collection.Keys, collection.LentBefore) = (keys, _lastLent);
        return _lastLent = collection;
    }

    public void ReturnAll()
    {
        while (_lastLent is { } collection)
        {
            // A free collection must not keep a removed shard's store alive.
            (_lastLent, collection.LentBefore, collection.Keys) = (collection.LentBefore, null, null!);
            collection.Reset();
            if ((t_free ??= []) is { Count: < KeptMax } free)
                free.Push(collection);
        }
    }
}
