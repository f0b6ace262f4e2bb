using System.Buffers;

namespace ShardStore.Storage;

/// <summary>A record read from a store. Reused by its owner; holds the value until the next read into it.</summary>
public sealed class RecordBuffer
{
    private const int BytesMin = 256;

    // Larger ones are rented, because a node has buffers for each shard and loop, of which few are in use at a time.
    private const int OwnBytesMax = 4 << 10;
    private const int PooledBytesMax = 1 << 20;

    // Weak, so that any full collection frees them. The shared ArrayPool would keep them for minutes.
    private static readonly WeakReference<byte[]?>[] s_spare = [new(null), new(null), new(null), new(null)];

    private byte[] _own = [];
    private byte[] _bytes = [];

    /// <summary>The length of <see cref="Value"/>.</summary>
    public int Length { get; private set; }

    /// <summary>Where <see cref="Value"/> begins in the record's value.</summary>
    public int Start { get; private set; }

    /// <summary>The length of the record's value, including what has not been read.</summary>
    public int WholeLength { get; private set; }

    public bool IsWhole => Length == WholeLength;

    /// <summary>What the current read needs. A store may leave out the rest, unless the record has a tag.</summary>
    public ValueRange Wanted { get; private set; } = ValueRange.All;

    /// <summary>Unix milliseconds; 0 = never expires.</summary>
    public long ExpireAtMs { get; private set; }

    /// <summary>The version of the write that made the record, and its <see cref="RecordTag"/>.</summary>
    public ulong Sequence { get; private set; }

    public ReadOnlySpan<byte> Value => _bytes.AsSpan(0, Length);

    /// <summary>Reads a record, with at least the wanted bytes of its value.</summary>
    public bool TryRead(IRecordReader records, KeySpace space, ReadOnlySpan<byte> key, ValueRange wanted)
    {
        Wanted = wanted;
        try
        {
            return records.TryRead(space, key, this);
        }
        finally
        {
            Wanted = ValueRange.All;
        }
    }

    public bool Holds(ValueRange range) => range.Length == 0 || (range.Start >= Start && range.End <= Start + Length);

    /// <summary>For stores only: copies what is wanted of a value that needs no verification.</summary>
    public void Fill(ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        var range = (RecordTag.Of(sequence) == 0 ? Wanted : ValueRange.All).Within(value.Length);
        value[range.Start..range.End].CopyTo(Reset(range, value.Length, expireAtMs, sequence));
    }

    /// <summary>For stores only: makes room and tells where to put the value.</summary>
    public Span<byte> Reset(int length, long expireAtMs, ulong sequence)
    {
        if (_bytes.Length < length || (_bytes.Length > PooledBytesMax && length <= PooledBytesMax))
            Resize(length);
        (Start, Length, WholeLength) = (0, length, length);
        ExpireAtMs = expireAtMs;
        Sequence = sequence;
        return _bytes.AsSpan(0, length);
    }

    public void RaiseVersion(ulong versionMin) => Sequence = RecordTag.Raise(Sequence, versionMin);

    /// <summary>Forgets the value if it is a large one.</summary>
    public void Release()
    {
        if (_bytes.Length <= OwnBytesMax)
            return;
        Resize(0);
        Reset(0, expireAtMs: 0, sequence: 0);
    }

    /// <summary>The same as the other overload, for a part of a value.</summary>
    public Span<byte> Reset(ValueRange range, int wholeLength, long expireAtMs, ulong sequence)
    {
        var room = Reset(range.Length, expireAtMs, sequence);
        (Start, WholeLength) = (range.Start, wholeLength);
        return room;
    }

    private void Resize(int length)
    {
        var old = _bytes;
        if (length <= OwnBytesMax && length > _own.Length)
            _own = new byte[Math.Clamp(_own.Length * 2, Math.Max(length, BytesMin), OwnBytesMax)];
        _bytes = _own;
        if (old.Length > PooledBytesMax)
            Return(old);
        else if (old.Length > OwnBytesMax)
            ArrayPool<byte>.Shared.Return(old);
        if (length > OwnBytesMax)
            _bytes = length > PooledBytesMax ? Rent(length) : ArrayPool<byte>.Shared.Rent(length);
    }

    private static byte[] Rent(int length)
    {
        lock (s_spare)
        {
            foreach (var slot in s_spare)
            {
                if (!slot.TryGetTarget(out var spare) || spare.Length < length)
                    continue;
                slot.SetTarget(null);
                return spare;
            }
        }
        // The room to grow is not resident until it is used, but it counts against the limit of the heap.
        return GC.AllocateUninitializedArray<byte>(length + Math.Min(length / 2, 4 * PooledBytesMax));
    }

    private static void Return(byte[] bytes)
    {
        lock (s_spare)
            s_spare.MinBy(slot => slot.TryGetTarget(out var spare) ? spare.Length : 0)!.SetTarget(bytes);
    }

    /// <summary>The value from a place on, to be filled in parts.</summary>
    internal Span<byte> From(int start) => _bytes.AsSpan(start, Length - start);

    /// <inheritdoc cref="From"/>
    internal Memory<byte> MemoryFrom(int start) => _bytes.AsMemory(start, Length - start);
}
