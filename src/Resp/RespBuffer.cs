using System.Buffers;

namespace ShardStore.Resp;

/// <summary>The memory of a <see cref="RespWriter"/>, which is kept for the next use. If its <see cref="Budget"/> has
/// no room, further bytes are only counted, so running out of memory never interrupts the code that writes.</summary>
public class RespBuffer(int capacityBytes) : IBufferWriter<byte>
{
    /// <summary>A buffer larger than this is given back on <see cref="Clear"/>, so that one large reply does not
    /// hold its memory for the life of a connection. Unit: bytes.</summary>
    public const int KeptBytesMax = 64 * 1024;

    /// <summary>Covers the line ends and headers around a large value, which would otherwise double the buffer.
    /// </summary>
    private const int SlackBytes = 64;

    private const int FreshBytes = 256;

    private byte[] _buffer = new byte[capacityBytes];
    private int _length;

    // The length up to which writing needs no further check. It is negative while bytes are dropped.
    private int _room = Math.Min(capacityBytes, ReplyBudget.FreeBytes);
    private long _droppedBytes;
    private long _requiredBytes;
    private long _chargedBytes;

    /// <summary>Null means no limit. It may be changed only while the buffer is clear, and whoever sets it must clear
    /// the buffer after its last use.</summary>
    public ReplyBudget? Budget { get; set; }

    /// <summary>Lowers the budget's limit for this one reply.</summary>
    public int BytesMax
    {
        get => Math.Min(field, Budget?.ReplyBytesMax ?? field);
        set;
    } = Array.MaxLength;

    /// <summary>The reply is that of a write which can no longer be refused.</summary>
    public bool MayOverdraw { get; set; }

    /// <summary>Some bytes were only counted, so <see cref="Written"/> is incomplete.</summary>
    public bool IsDropped => _room < 0;

    /// <summary>Nobody will look at what is written.</summary>
    public bool IsUnread => Budget == ReplyBudget.None && _requiredBytes == 0;

    /// <summary>Includes the bytes that were dropped.</summary>
    public int Length => _droppedBytes == 0 ? _length : (int)Math.Min(_length + _droppedBytes, int.MaxValue);

    public int Capacity => _buffer.Length;

    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, _length);
    public ReadOnlyMemory<byte> WrittenMemory => _buffer.AsMemory(0, _length);

    public void Clear()
    {
        if (_buffer.Length > KeptBytesMax)
            _buffer = new byte[FreshBytes];
        (_length, _droppedBytes, _requiredBytes) = (0, 0, 0);
        _room = Math.Min(_buffer.Length, ReplyBudget.FreeBytes);
        if (_chargedBytes > 0)
            ChargeOnly(0);
    }

    /// <summary>Gives the buffer with what was written away, and goes on in another one.</summary>
    /// <param name="chargedBytes">What the caller must return to the budget when it is done with the bytes.</param>
    public ReadOnlyMemory<byte> Detach(out long chargedBytes)
    {
        var written = WrittenMemory;
        (chargedBytes, _chargedBytes, _buffer) = (_chargedBytes, 0, new byte[FreshBytes]);
        Clear();
        return written;
    }

    /// <summary>Replaces the content by that of another buffer with the same budget, without copying it.</summary>
    public void MoveFrom(RespBuffer other)
    {
        Clear();
        (_buffer, other._buffer) = (other._buffer, _buffer);
        (_length, _room, _chargedBytes, other._chargedBytes) = (other._length, other._room, other._chargedBytes, 0);
        _droppedBytes = other._droppedBytes;
        other.Clear();
    }

    /// <summary>Drops what was written after the first <paramref name="length"/> bytes, but keeps the memory.</summary>
    public void Truncate(int length)
    {
        if (length > _length)
            _droppedBytes = Math.Min(_droppedBytes, length - _length);
        else
            (_length, _droppedBytes, _room) = (length, 0, Math.Max(_room, 0));
    }

    /// <summary>The next <paramref name="bytes"/> will be kept, whatever the budget says. Replicas need this for a
    /// reply that becomes part of their data.</summary>
    public void Require(int bytes) => _requiredBytes = Math.Max(_requiredBytes, (long)Length + bytes + SlackBytes);

    /// <summary>Takes memory from the budget for a reply that is expected to have this size.</summary>
    public bool TryReserve(long bytes)
    {
        if (Budget is null || bytes <= Math.Max(_chargedBytes, ReplyBudget.FreeBytes))
            return true;
        if (!Budget.TryTakeUpTo(bytes - _chargedBytes, Budget.EstimateLimit))
            return false;
        _chargedBytes = bytes;
        return true;
    }

    /// <summary>Returns to the budget what a complete reply has reserved but not used.</summary>
    public void Trim()
    {
        if (_chargedBytes == 0)
            return;
        if (_buffer.Length > KeptBytesMax && _length <= ReplyBudget.FreeBytes && !IsDropped)
        {
            _buffer = Written.ToArray();
            _room = _length;
        }
        ChargeOnly(Math.Min(_chargedBytes, _buffer.Length));
    }

    /// <summary>Drops the content if replies that were required have exceeded even the overdraft.</summary>
    public void DropIfOverdrawn()
    {
        if (_chargedBytes == 0 || _length <= ReplyBudget.FreeBytes || Budget!.Bytes <= Budget.OverdraftLimit)
            return;
        var length = Length;
        Clear();
        (_droppedBytes, _room) = (length, -1);
    }

    /// <summary>Moves the few bytes that were written from <paramref name="from"/> on to an earlier position.</summary>
    public void MoveTail(int from, int to)
    {
        if (IsDropped)
            return;
        Span<byte> tail = stackalloc byte[_length - from];
        Written[from..].CopyTo(tail);
        Written[to..from].CopyTo(_buffer.AsSpan(to + tail.Length));
        tail.CopyTo(_buffer.AsSpan(to));
    }

    /// <summary>Bytes that are RESP already.</summary>
    public void WriteRaw(ReadOnlySpan<byte> bytes)
    {
        if (!HasRoom(bytes.Length))
        {
            _droppedBytes += bytes.Length;
            return;
        }
        bytes.CopyTo(_buffer.AsSpan(_length));
        _length += bytes.Length;
    }

    public void Advance(int count)
    {
        if (IsDropped)
        {
            _droppedBytes += count;
            return;
        }
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _buffer.Length - _length);
        _length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0) =>
        HasRoom(Math.Max(sizeHint, 1)) ? _buffer.AsMemory(_length) : new byte[Math.Max(sizeHint, 1)];

    public Span<byte> GetSpan(int sizeHint = 0) =>
        HasRoom(Math.Max(sizeHint, 1)) ? _buffer.AsSpan(_length) : new byte[Math.Max(sizeHint, 1)];

    /// <summary>If this is false, the bytes must be passed to <see cref="Advance"/> or <see cref="WriteRaw"/>, which
    /// count them.</summary>
    public bool HasRoom(int count) => (long)_length + count <= _room || (!IsDropped && TryGrow(count));

    /// <summary>Finds room that needs neither a larger buffer nor the budget.</summary>
    private protected bool TryGetRoom(int count, out Span<byte> room)
    {
        var hasRoom = (long)_length + count <= _room;
        room = hasRoom ? _buffer.AsSpan(_length, count) : [];
        return hasRoom;
    }

    private bool TryGrow(int count)
    {
        var needed = (long)_length + count;
        var size = needed <= _buffer.Length ? _buffer.Length
            : Math.Min(Math.Max(needed + SlackBytes, 2L * _buffer.Length), Math.Max(needed, Array.MaxLength));
        var isFree = Budget is null || needed <= ReplyBudget.FreeBytes;
        if ((!isFree && (size = Charge(needed, size)) == 0)
            || (size > _buffer.Length && !TryReallocate(checked((int)size), !isFree && needed > _requiredBytes)))
        {
            _room = -1;
            return false;
        }
        _room = (int)(isFree && Budget is not null ? Math.Min(size, ReplyBudget.FreeBytes) : size);
        return true;
    }

    /// <summary>The budget cannot promise that an allocation succeeds. It counts neither the old buffer, nor the memory
    /// that the collector still holds for earlier ones, nor the rest of the heap.</summary>
    private bool TryReallocate(int size, bool mayDrop)
    {
        try
        {
            var grown = Budget is null ? GC.AllocateUninitializedArray<byte>(size) : Budget.NewBuffer(size);
            Written.CopyTo(grown);
            _buffer = grown;
            return true;
        }
        catch (OutOfMemoryException) when (mayDrop)
        {
            return false;
        }
    }

    /// <summary>Returns the size that the buffer may have, or 0.</summary>
    private long Charge(long needed, long wanted)
    {
        if (needed <= BytesMax)
        {
            var modest = Math.Min(wanted, needed + SlackBytes + (needed / 8));
            foreach (var size in (ReadOnlySpan<long>)[Math.Min(wanted, BytesMax), Math.Min(modest, BytesMax)])
            {
                if (TryCharge(size))
                    return size;
            }
        }
        if (needed > _requiredBytes)
            return 0;
        var required = Math.Min(wanted, _requiredBytes);
        Budget!.Take(Math.Max(0, required - _chargedBytes));
        _chargedBytes = Math.Max(_chargedBytes, required);
        return required;
    }

    private bool TryCharge(long size)
    {
        var missing = size - _chargedBytes;
        if (missing <= 0)
            return true;
        if (!(MayOverdraw ? Budget!.TryTakeUpTo(missing, Budget.OverdraftLimit) : Budget!.TryTake(missing, size)))
            return false;
        _chargedBytes = size;
        return true;
    }

    private void ChargeOnly(long bytes)
    {
        Budget!.Return(_chargedBytes - bytes);
        _chargedBytes = bytes;
    }
}
