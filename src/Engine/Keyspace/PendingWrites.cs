using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Engine;

/// <summary>A list of writes in which the newest one for a key is found quickly, and from which those after a savepoint
/// can be removed again. A write replaces an earlier one to the same key, unless a savepoint lies between them. Hash
/// chains lead from newer to older writes, so removing one only unlinks the front of a chain.</summary>
internal sealed class PendingWrites
{
    private const int BlockBytes = 128 << 10;

    /// <summary>Records up to this size share blocks. A larger one has its own array.</summary>
    private const int SharedBytesMax = BlockBytes / 2;

    /// <summary>The size of a <see cref="Write"/> and its chains, with room for the arrays to grow.</summary>
    private const int WriteBytes = 128;

    private const int WritesMin = 16;
    private const int KeptWritesMax = 1_024;

    private readonly List<byte[]> _blocks = [];
    private Write[] _writes = [];

    // The index of the newest write of each chain plus one, or 0.
    private int[] _chains = [];
    private int _savepoint;
    private long _blocksEnd;
    private long _ownBytes;

    public int Count { get; private set; }

    /// <summary>The size of the keys and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>The memory in use, including spare room.</summary>
    public long HeldBytes => _blocksEnd + _ownBytes + ((long)Count * WriteBytes);

    public ref readonly Write this[int index] => ref _writes[index];

    /// <summary>Returns the index of the newest write to the key, or -1.</summary>
    public int Find(KeySpace space, ReadOnlySpan<byte> key) =>
        Count == 0 ? -1 : Find(space, key, HashOf(space, key));

    /// <summary>The same among the writes before an index.</summary>
    public int FindBefore(int end, KeySpace space, ReadOnlySpan<byte> key) =>
        Find(space, key, HashOf(space, key), end);

    public bool IsNewest(int index) => Find(_writes[index].Space, _writes[index].Key, _writes[index].Hash) == index;

    public bool IsReplaceable(int index) => index >= _savepoint;

    public int AddSavepoint() => _savepoint = Count;

    /// <summary>The value may be the beginning of the <see cref="Write.Room"/> of the write that it replaces, and is
    /// then not copied.</summary>
    public void Add(Change change, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var (hash, bytes) = (HashOf(change.Space, key), key.Length + value.Length);
        var index = Count == _savepoint ? -1 : Find(change.Space, key, hash);
        ref var write = ref IsReplaceable(index) ? ref _writes[index] : ref Append(hash);
        if (write.Block is null || bytes > write.Capacity || write.Capacity > Math.Max(SharedBytesMax, 2L * bytes))
        {
            // A value that has grown is likely to grow again.
            var spareBytes = bytes > write.Capacity ? Math.Min(write.Capacity, (bytes / 4) + 256) : 0;
            Allocate(ref write, bytes + spareBytes);
            key.CopyTo(write.Block.AsSpan(write.Start));
        }
        Bytes += bytes - write.KeyBytes - write.ValueBytes;
        (write.Change, write.KeyBytes, write.ValueBytes) = (change, key.Length, value.Length);
        if (!value.Overlaps(write.Room, out var offset) || offset != 0)
            value.CopyTo(write.Room);
    }

    public void Truncate(int savepoint)
    {
        if (Count == 0)
            return;
        while (Count > savepoint)
        {
            ref var write = ref _writes[--Count];
            (ChainOf(write.Hash), _blocksEnd) = (write.Older + 1, write.BlocksEndBefore);
            Bytes -= write.KeyBytes + write.ValueBytes;
            _ownBytes -= write.OwnBytes;
            write = default;
        }
        _savepoint = savepoint;
        if (Count == 0 && _blocks.Count > 1)
            _blocks.RemoveRange(1, _blocks.Count - 1);
        if (Count == 0 && _writes.Length > KeptWritesMax)
            (_writes, _chains) = ([], []);
    }

    /// <summary>The hash differs between processes, but it never affects the order of the writes. Clients cannot
    /// choose the keys of pages, so those need no protection against collisions.</summary>
    private static int HashOf(KeySpace space, ReadOnlySpan<byte> key)
    {
        if (space == KeySpace.Page)
            return (int)Crc32C.Compute(key);
        var hash = default(HashCode);
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    private int Find(KeySpace space, ReadOnlySpan<byte> key, int hash, int end = int.MaxValue)
    {
        var index = ChainOf(hash) - 1;
        while (index >= 0 && !(_writes[index].Hash == hash && _writes[index].Space == space
            && index < end && _writes[index].Key.SequenceEqual(key)))
            index = _writes[index].Older;
        return index;
    }

    private ref Write Append(int hash)
    {
        if (Count == _writes.Length)
            Grow();
        (_writes[Count].Hash, _writes[Count].BlocksEndBefore) = (hash, _blocksEnd);
        Link(Count);
        return ref _writes[Count++];
    }

    private void Allocate(ref Write write, int capacity)
    {
        var previousBytes = write.OwnBytes;
        if (capacity > SharedBytesMax)
        {
            (write.Block, write.Start) = (GC.AllocateUninitializedArray<byte>(capacity), 0);
        }
        else
        {
            var (block, start) = Math.DivRem(_blocksEnd, BlockBytes);
            if (start + capacity > BlockBytes)
                (block, start) = (block + 1, 0);
            if (block == _blocks.Count)
                _blocks.Add(GC.AllocateUninitializedArray<byte>(BlockBytes));
            (write.Block, write.Start) = (_blocks[(int)block], (int)start);
            _blocksEnd = (block * BlockBytes) + start + capacity;
        }
        write.Capacity = capacity;
        _ownBytes += write.OwnBytes - previousBytes;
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

    public readonly record struct Change(KeySpace Space, bool IsDeletion, long ExpireAtMs, ulong Sequence);

    public struct Write
    {
        public Change Change;
        public byte[]? Block;
        public long BlocksEndBefore;
        public int Start;
        public int Capacity;
        public int KeyBytes;
        public int ValueBytes;
        public int Hash;
        public int Older;

        public readonly KeySpace Space => Change.Space;
        public readonly int OwnBytes => Capacity > SharedBytesMax ? Capacity : 0;
        public readonly ReadOnlySpan<byte> Key => Block.AsSpan(Start, KeyBytes);
        public readonly ReadOnlySpan<byte> Value => Block.AsSpan(Start + KeyBytes, ValueBytes);

        /// <summary>The value and the spare room behind it.</summary>
        public readonly Span<byte> Room => Block.AsSpan(Start + KeyBytes, Capacity - KeyBytes);
    }
}
