using System.Buffers;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Network.Transport;

/// <summary>A growing byte buffer that is used again for every frame. Large payloads are not copied into it: it knows
/// where they belong.</summary>
internal sealed class FrameBuffer : IBufferWriter<byte>
{
    private const int BytesMin = 16 * 1024;
    private const int ApartBytesMin = TransportLimits.FrameBytesTarget;

    // A rare huge frame must not hold its memory for ever.
    private const int BytesKept = 4 * 1024 * 1024;

    private readonly List<(int At, ReadOnlyMemory<byte> Bytes)> _apart = [];
    private byte[] _bytes = new byte[BytesMin];
    private int _apartBytes;

    /// <summary>Bytes in the buffer itself.</summary>
    public int Length { get; private set; }

    /// <summary>With those that were not copied.</summary>
    public int TotalLength => Length + _apartBytes;

    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    public Span<byte> Written => _bytes.AsSpan(0, Length);

    /// <summary>Hands out all bytes in their order.</summary>
    public void CopyTo(Queue<ReadOnlyMemory<byte>> pieces)
    {
        var from = 0;
        foreach (var (at, bytes) in _apart)
        {
            if (from < at)
                pieces.Enqueue(_bytes.AsMemory(from, at - from));
            pieces.Enqueue(bytes);
            from = at;
        }
        if (from < Length)
            pieces.Enqueue(_bytes.AsMemory(from, Length - from));
    }

    /// <summary>CRC32C of all bytes from one in the buffer on, before any that were not copied.</summary>
    public uint ChecksumFrom(int from)
    {
        var crc = 0u;
        foreach (var (at, bytes) in _apart)
        {
            crc = Crc32C.Compute(bytes.Span, Crc32C.Compute(_bytes.AsSpan(from, at - from), crc));
            from = at;
        }
        return Crc32C.Compute(_bytes.AsSpan(from, Length - from), crc);
    }

    public void Reset()
    {
        Length = 0;
        _apartBytes = 0;
        _apart.Clear();
        if (_bytes.Length > BytesKept)
            _bytes = new byte[BytesMin];
    }

    /// <summary>Takes back what was written after <paramref name="length"/>.</summary>
    public void Rewind(int length) => Length = length;

    /// <summary>Adds bytes that never change.</summary>
    public void Add(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < ApartBytesMin)
        {
            bytes.Span.CopyTo(Take(bytes.Length));
            return;
        }
        _apart.Add((Length, bytes));
        _apartBytes += bytes.Length;
    }

    /// <summary>Room for exactly <paramref name="count"/> bytes, counted as written.</summary>
    public Span<byte> Take(int count)
    {
        Ensure(count);
        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _bytes.Length - Length);
        Length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Ensure(Math.Max(1, sizeHint));
        return _bytes.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    private void Ensure(int count)
    {
        if (_bytes.Length - Length < count)
            Array.Resize(ref _bytes, (int)Math.Max((long)Length + count, Math.Min(2L * _bytes.Length, 1 << 30)));
    }
}
