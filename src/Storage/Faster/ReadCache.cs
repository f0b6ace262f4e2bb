using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>Blocks that were recently read from the logs of all stores. A block below a log's head never changes, so
/// nothing has to be invalidated. Each block can be in one of four slots, and a block that has been read again gets a
/// second chance before it is replaced. Thread-safe.</summary>
internal sealed unsafe class ReadCache
{
    public const int BlockBytes = 1024;
    private const int Ways = 4;
    private const int LogShift = 37;

    private readonly MappedMemory _blocks;
    private readonly long[] _keys;
    private readonly bool[] _wasRead;
    private readonly Lock[] _locks = [.. Enumerable.Range(0, 64).Select(_ => new Lock())];
    private long _usedBytes;
    private long _logs;

    public ReadCache(long bytes)
    {
        long slots = Math.Max(1, bytes / BlockBytes / Ways) * Ways;
        _blocks = new MappedMemory(slots * BlockBytes);
        _keys = new long[slots];
        _wasRead = new bool[slots];
    }

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>Returns the key of a new log's first block. The keys of its other blocks count up from there.</summary>
    public long NewLog() => Interlocked.Increment(ref _logs) << LogShift;

    /// <summary>Copies bytes that may span several blocks. False if any of the blocks is missing.</summary>
    public bool TryRead(long log, long address, Span<byte> into)
    {
        while (!into.IsEmpty)
        {
            int offset = (int)(address % BlockBytes);
            int length = Math.Min(into.Length, BlockBytes - offset);
            if (!TryReadBlock(log + (address / BlockBytes), offset, into[..length]))
                return false;
            into = into[length..];
            address += length;
        }
        return true;
    }

    /// <summary>Stores the whole blocks among the bytes, which must begin at a block boundary.</summary>
    public void Add(long log, long address, ReadOnlySpan<byte> bytes)
    {
        for (long key = log + (address / BlockBytes); bytes.Length >= BlockBytes; key++, bytes = bytes[BlockBytes..])
        {
            int first = FirstSlotOf(key);
            lock (LockOf(first))
            {
                if (_keys.AsSpan(first, Ways).Contains(key))
                    continue;
                int slot = ChooseSlot(first, key);
                _keys[slot] = key;
                bytes[..BlockBytes].CopyTo(Block(slot));
            }
        }
    }

    private bool TryReadBlock(long key, int offset, Span<byte> into)
    {
        int first = FirstSlotOf(key);
        lock (LockOf(first))
        {
            int way = _keys.AsSpan(first, Ways).IndexOf(key);
            if (way < 0)
                return false;
            _wasRead[first + way] = true;
            Block(first + way).Slice(offset, into.Length).CopyTo(into);
            return true;
        }
    }

    private int ChooseSlot(int first, long key)
    {
        int free = _keys.AsSpan(first, Ways).IndexOf(0);
        // The four slots share one page of memory, which becomes resident with the first of them.
        if (free == 0)
            Interlocked.Add(ref _usedBytes, Ways * BlockBytes);
        if (free >= 0)
            return first + free;
        for (long way = key; ; way++)
        {
            int slot = first + (int)(way & (Ways - 1));
            if (!_wasRead[slot])
                return slot;
            _wasRead[slot] = false;
        }
    }

    private int FirstSlotOf(long key) =>
        (int)Math.BigMul((ulong)key * 0x9E37_79B9_7F4A_7C15, (ulong)(_keys.Length / Ways), out _) * Ways;

    private Lock LockOf(int firstSlot) => _locks[firstSlot / Ways % _locks.Length];

    private Span<byte> Block(int slot) => new((byte*)_blocks.Address + ((long)slot * BlockBytes), BlockBytes);
}
