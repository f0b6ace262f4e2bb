using System.Buffers;

namespace ShardStore.Storage.Segments;

/// <summary>A segment of a store's log, which is read by the log's addresses whether it is raw or a sequence of
/// <see cref="CompressedFrame"/>s. Thread-safe.</summary>
internal sealed class SegmentFile : IDisposable
{
    /// <summary>Each frame has the positions of its blocks, and that of its end.</summary>
    private const int PositionsPerFrame = CompressedFrame.Blocks + 1;

    private readonly long _start;
    private readonly long _bytes;

    // It is read on first use, so that opening a store does not visit every frame.
    private volatile int[]? _positions;

    private SegmentFile(string path, int segment, SegmentFormat format, FileMode mode, FileAccess access)
    {
        (Path, _start, _bytes) = (path, segment * format.Bytes, format.Bytes);
        Handle = new SegmentHandle(path, mode, access, format.Key);
    }

    public string Path { get; }
    public SegmentHandle Handle { get; }
    public bool IsCompressed { get; private init; }

    private int[] Positions => _positions ??= ReadPositions();

    public static SegmentFile Create(string directory, int segment, SegmentFormat format) =>
        new(SegmentNames.Raw(directory, segment), segment, format, FileMode.CreateNew, FileAccess.ReadWrite);

    public static SegmentFile OpenCompressed(string path, int segment, SegmentFormat format, FileAccess access) =>
        new(path, segment, format, FileMode.Open, access) { IsCompressed = true };

    /// <summary>Returns null if neither form exists. Another thread may be compressing the segment, which deletes the
    /// raw form only once the other one exists.</summary>
    public static SegmentFile? TryOpen(string directory, int segment, SegmentFormat format, FileAccess access)
    {
        string raw = SegmentNames.Raw(directory, segment);
        try
        {
            return File.Exists(raw) ? new(raw, segment, format, FileMode.Open, access) : TryOpenCompressed();
        }
        catch (FileNotFoundException)
        {
            return TryOpenCompressed();
        }

        SegmentFile? TryOpenCompressed() =>
            SegmentNames.Compressed(directory, segment) is var path && File.Exists(path)
                ? OpenCompressed(path, segment, format, access)
                : null;
    }

    /// <summary>Returns the number of bytes, which is smaller than requested if a raw file ends. The caller must verify
    /// them.</summary>
    public int Read(long address, Span<byte> into)
    {
        if (!IsCompressed)
            return ReadStored(address - _start, into);
        for (int filled = 0, length; filled < into.Length; filled += length)
        {
            int offset = (int)((address + filled) % CompressedFrame.RawBytes);
            length = Math.Min(into.Length - filled, CompressedFrame.RawBytes - offset);
            Decode(address + filled, into.Slice(filled, length));
        }
        return into.Length;
    }

    /// <summary>Asks the system for what <see cref="Read"/> would read, without waiting for it.</summary>
    public void ReadAhead(long address, int length)
    {
        long from = IsCompressed ? BlockAt(address)[0] : address - _start;
        using SegmentHandle.Lease lease = Handle.Use();
        lease.Content.ReadAhead(from, IsCompressed ? BlockAt(address + length - 1)[1] - from : length);
    }

    /// <summary>Returns the verified frame that begins at an address, as it is stored.</summary>
    public Span<byte> ReadFrame(long address, Span<byte> buffer)
    {
        var (position, length) = FrameAt(address);
        Span<byte> frame = buffer[..length];
        return ReadStored(position, frame) == length && CompressedFrame.IsIntact(address, frame)
            ? frame
            : throw new StorageCorruptException(Path, position, "a compressed frame with a valid checksum");
    }

    /// <summary>Asks the system to drop its copy of whole frames, so that the next read comes from the disk. What has
    /// not been written back yet stays.</summary>
    public void ForgetCached(long address, int length)
    {
        using SegmentHandle.Lease lease = Handle.Use();
        if (!IsCompressed)
        {
            lease.Content.ForgetCached(address - _start, length);
            return;
        }
        var (first, last) = (FrameAt(address), FrameAt(address + length - 1));
        // The kernel keeps a page that is only partly in the range.
        int from = first.Position & -Environment.SystemPageSize;
        lease.Content.ForgetCached(from, last.Position + last.Length + Environment.SystemPageSize - from);
    }

    public void Dispose() => Handle.Dispose();

    private ReadOnlySpan<int> PositionsAt(long address) =>
        Positions.AsSpan((int)((address - _start) / CompressedFrame.RawBytes) * PositionsPerFrame, PositionsPerFrame);

    /// <summary>The position of a block, followed by that of its end.</summary>
    private ReadOnlySpan<int> BlockAt(long address) =>
        PositionsAt(address)[(int)(address % CompressedFrame.RawBytes / CompressedFrame.BlockBytes)..];

    private (int Position, int Length) FrameAt(long address)
    {
        ReadOnlySpan<int> positions = PositionsAt(address);
        int position = positions[0] - CompressedFrame.HeaderBytes;
        return (position, positions[^1] - position);
    }

    /// <summary>Reads bytes of one frame.</summary>
    private void Decode(long address, Span<byte> into)
    {
        const int blockBytes = CompressedFrame.BlockBytes;
        var (first, skipped) = Math.DivRem((int)(address % CompressedFrame.RawBytes), blockBytes);
        int blocks = (skipped + into.Length + blockBytes - 1) / blockBytes;
        ReadOnlySpan<int> positions = PositionsAt(address).Slice(first, blocks + 1);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(((blocks + 1) * blockBytes) + CompressedFrame.HeaderBytes);
        Span<byte> partial = buffer.AsSpan(0, blockBytes), stored = buffer.AsSpan(blockBytes);
        stored = blocks == CompressedFrame.Blocks
            ? ReadFrame(address - skipped, stored)[CompressedFrame.HeaderBytes..]
            : stored[..ReadStored(positions[0], stored[..(positions[^1] - positions[0])])];
        for (int block = 0; block < blocks; block++, skipped = 0)
        {
            int length = positions[block + 1] - positions[block], wanted = Math.Min(blockBytes - skipped, into.Length);
            Span<byte> target = wanted == blockBytes ? into[..blockBytes] : partial;
            if (length > stored.Length || !CompressedFrame.TryDecodeBlock(stored[..length], target))
                throw new StorageCorruptException(Path, positions[block], "an LZ4 block");
            if (wanted < blockBytes)
                partial.Slice(skipped, wanted).CopyTo(into);
            stored = stored[length..];
            into = into[wanted..];
        }
        ArrayPool<byte>.Shared.Return(buffer);
    }

    private int[] ReadPositions()
    {
        int[] positions = new int[_bytes / CompressedFrame.RawBytes * PositionsPerFrame];
        Span<byte> header = stackalloc byte[CompressedFrame.HeaderBytes];
        for (int at = 0, position = 0; at < positions.Length;)
        {
            if (ReadStored(position, header) < header.Length)
                throw new StorageCorruptException(Path, position, "a compressed frame, but the file ends");
            positions[at++] = position += header.Length;
            for (int block = 0; block < CompressedFrame.Blocks; block++)
                positions[at++] = position += CompressedFrame.LengthOf(header, block);
        }
        return positions;
    }

    /// <summary>A sector that the disk cannot read needs the same repair as one that it reads wrong.</summary>
    private int ReadStored(long position, Span<byte> into)
    {
        // A failure to open the file is no corruption.
        using SegmentHandle.Lease lease = Handle.Use();
        try
        {
            return lease.Content.Read(position, into);
        }
        catch (IOException failure)
        {
            throw new StorageCorruptException(Path, position, $"a successful read: {failure.Message}", failure);
        }
    }
}
