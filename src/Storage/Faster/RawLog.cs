using System.Buffers;
using System.Runtime.InteropServices;

namespace ShardStore.Storage.Faster;

/// <summary>Reads a log by address, from memory or from disk, on the log's own thread. What it returns is valid until
/// the next read and, unless stated otherwise, until the next write to the log.</summary>
internal sealed class RawLog(ShardLog log) : IDisposable
{
    private const int FirstReadBytes = 512;
    private readonly int _pageBytes = log.Shape.PageBytes;
    private byte[]? _buffer;

    private Span<byte> Buffer => (_buffer ??= ArrayPool<byte>.Shared.Rent(_pageBytes)).AsSpan(0, _pageBytes);

    /// <summary>The records from an address to the end of its page or of the log. The result survives writes.
    /// </summary>
    public PageWalk WalkPage(long from)
    {
        int offset = (int)(from % _pageBytes);
        long start = from - offset;
        Span<byte> page = Buffer[..(int)Math.Min(_pageBytes, log.TailAddress - start)];
        if (log.Memory.Holds(from))
            log.Memory.From(from)[..(page.Length - offset)].CopyTo(page[offset..]);
        else
            log.Device.ReadPage(from, page);
        return new PageWalk(page[offset..], from, log.Directory);
    }

    /// <summary>False if the address is in the unused space at the end of a page.</summary>
    public bool TryRead(long address, out RawRecord record)
    {
        record = default;
        int bytesMax = (int)Math.Min(_pageBytes - (address % _pageBytes), log.TailAddress - address);
        ReadOnlySpan<byte> bytes = Read(address, log.Memory.Holds(address) ? bytesMax : FirstReadBytes, bytesMax);
        if (bytes.Length < RawRecord.InfoBytes || MemoryMarshal.Read<long>(bytes) == 0)
            return false;
        while (RawRecord.TryParse(bytes, address, out record) is var needed && needed > bytes.Length)
        {
            if (needed > bytesMax)
                throw new StorageCorruptException(log.Directory, address, "a record that fits in its page");
            bytes = Read(address, (int)needed, bytesMax);
        }
        return true;
    }

    public void Dispose()
    {
        if (_buffer is not null)
            ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = null;
    }

    private ReadOnlySpan<byte> Read(long address, int bytes, int bytesMax)
    {
        int length = Math.Clamp(bytesMax, 0, bytes);
        if (log.Memory.Holds(address))
            return log.Memory.From(address)[..length];
        log.Device.ReadRecord(address, Buffer[..length]);
        return Buffer[..length];
    }
}
