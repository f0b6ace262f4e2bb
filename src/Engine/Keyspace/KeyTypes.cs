using ShardStore.Storage;

namespace ShardStore.Engine;

public static class KeyTypes
{
    public static KeyType Of(ulong sequence) =>
        (KeyType)RecordTag.Of(sequence) is var type && type == KeyType.HashWithLongValues ? KeyType.Hash : type;

    /// <summary>The size of a value including its pages, from the key's record.</summary>
    public static long ValueBytes(ulong sequence, ReadOnlySpan<byte> stored) =>
        stored.Length + RecordTag.OwnedBytes(sequence, stored);

    extension(RecordBuffer record)
    {
        public KeyType Type => Of(record.Sequence);

        public bool IsString => record.Type is KeyType.String or KeyType.PagedString;

        /// <summary>The size of the value including its pages, even if it has not been read.</summary>
        public long StoredBytes => record.WholeLength + RecordTag.OwnedBytes(record.Sequence, record.Value);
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
            KeyType.Unfinished => "unfinished",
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
