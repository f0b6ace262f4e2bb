using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>A list of writes in which the newest one for a key is found quickly, and from which the latest ones can be
/// removed again. Hash chains lead from newer to older writes, so removing one only unlinks the front of a chain.
/// </summary>
internal sealed class PendingWrites
{
    private const int KeptBytesMax = 64 << 10;
    private const int WritesMin = 16;

    private byte[] _bytes = [];
    private Write[] _writes = [];

    // The index of the newest write of each chain plus one, or 0.
    private int[] _chains = [];

    public int Count { get; private set; }
    public int Bytes { get; private set; }

    public ref readonly Write this[int index] => ref _writes[index];

    public ReadOnlySpan<byte> KeyOf(in Write write) => _bytes.AsSpan(write.Start, write.KeyBytes);

    public ReadOnlySpan<byte> ValueOf(in Write write) => _bytes.AsSpan(write.Start + write.KeyBytes, write.ValueBytes);

    /// <summary>Returns the index of the newest write to the key, or -1.</summary>
    public int Find(KeySpace space, ReadOnlySpan<byte> key) => Count == 0 ? -1 : Find(space, key, HashOf(key));

    public bool IsNewest(int index) => Find(_writes[index].Space, KeyOf(_writes[index]), _writes[index].Hash) == index;

    public void Add(Write write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (Count == _writes.Length)
            Grow();
        var end = checked(Bytes + key.Length + value.Length);
        if (end > _bytes.Length)
            Array.Resize(ref _bytes, (int)Math.Clamp(2L * _bytes.Length, end, Array.MaxLength));
        key.CopyTo(_bytes.AsSpan(Bytes));
        value.CopyTo(_bytes.AsSpan(Bytes + key.Length));
        (write.Start, write.KeyBytes, write.ValueBytes, write.Hash) = (Bytes, key.Length, value.Length, HashOf(key));
        (_writes[Count], Bytes) = (write, end);
        Link(Count++);
    }

    public void Truncate(int count)
    {
        while (Count > count)
        {
            ref var write = ref _writes[--Count];
            (ChainOf(write.Hash), Bytes) = (write.Older + 1, write.Start);
        }
        if (Count == 0 && _bytes.Length > KeptBytesMax)
            (_bytes, _writes, _chains) = (new byte[KeptBytesMax], [], []);
    }

    /// <summary>The hash differs between processes, but it never affects the order of the writes.</summary>
    private static int HashOf(ReadOnlySpan<byte> key)
    {
        var hash = default(HashCode);
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    private int Find(KeySpace space, ReadOnlySpan<byte> key, int hash)
    {
        var index = ChainOf(hash) - 1;
        while (index >= 0 && !(_writes[index].Hash == hash && _writes[index].Space == space
            && KeyOf(_writes[index]).SequenceEqual(key)))
            index = _writes[index].Older;
        return index;
    }

    private ref int ChainOf(int hash) => ref _chains[hash & (_chains.Length - 1)];

    private void Link(int index)
    {
        ref var chain = ref ChainOf(_writes[index].Hash);
        (_writes[index].Older, chain) = (chain - 1, index + 1);
    }

    private void Grow()
    {
        Array.Resize(ref _writes, Math.Max(WritesMin, 2 * Count));
        _chains = new int[2 * _writes.Length];
        for (var index = 0; index < Count; index++)
            Link(index);
    }

    public record struct Write(KeySpace Space, bool IsDeletion, long ExpireAtMs, ulong Sequence)
    {
        public int Start;
        public int KeyBytes;
        public int ValueBytes;
        public int Hash;
        public int Older;
    }
}
