namespace ShardStore.Storage;

/// <summary>The keys that a search has found, because a store must not be changed while it is being searched.</summary>
public sealed class FoundRecords : List<(byte[] Key, ulong Sequence)>, IRecordVisitor
{
    private const int KeysPerStep = 1024;

    /// <summary>Lists a key space that is known to be small.</summary>
    public static FoundRecords In(IKeyValueStore store, KeySpace space)
    {
        FoundRecords found = [];
        store.FindKeys(space, int.MaxValue, found);
        return found;
    }

    /// <summary>Passes all records of a key space to an action that must delete them.</summary>
    public static void Drain(IKeyValueStore store, KeySpace space, Action<byte[], ulong> delete)
    {
        FoundRecords found = [];
        do
        {
            found.Clear();
            store.FindKeys(space, KeysPerStep, found);
            foreach (var (key, sequence) in found)
                delete(key, sequence);
        }
        while (found.Count > 0);
    }

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
        Add((key.ToArray(), sequence));
}
