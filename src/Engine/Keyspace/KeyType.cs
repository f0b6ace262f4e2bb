using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>What a key holds. The values are stored, as the tag of the key's record.</summary>
public enum KeyType : byte
{
    String = 0,
    Hash = 1,
    Set = 2,
    List = 3,
    SortedSet = 4,
    Stream = 5,
    Json = 6,
    BloomFilter = 7,
}

public static class KeyTypes
{
    public static KeyType Of(ulong sequence) => (KeyType)RecordTag.Of(sequence);

    /// <summary>The size of a value including its pages, from the key's record.</summary>
    public static long ValueBytes(ulong sequence, ReadOnlySpan<byte> stored) =>
        stored.Length + RecordTag.OwnedBytes(sequence, stored);

    extension(RecordBuffer record)
    {
        public KeyType Type => Of(record.Sequence);
    }

    extension(KeyType type)
    {
        /// <summary>As TYPE returns it.</summary>
        public string Name => type switch
        {
            KeyType.Hash => "hash",
            KeyType.Set => "set",
            KeyType.List => "list",
            KeyType.SortedSet => "zset",
            KeyType.Stream => "stream",
            KeyType.Json => "ReJSON-RL",
            KeyType.BloomFilter => "MBbloom--",
            _ => "string",
        };

        internal KeyEventKinds EventKind => type switch
        {
            KeyType.Hash => KeyEventKinds.Hash,
            KeyType.Set => KeyEventKinds.Set,
            KeyType.List => KeyEventKinds.List,
            KeyType.SortedSet => KeyEventKinds.SortedSet,
            KeyType.Stream => KeyEventKinds.Stream,
            KeyType.Json or KeyType.BloomFilter => KeyEventKinds.Module,
            _ => KeyEventKinds.String,
        };
    }
}
