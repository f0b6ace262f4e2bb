using Microsoft.Win32.SafeHandles;

namespace ShardStore.Storage.Files;

/// <summary>Appends small records to a preallocated file so that the following sync costs as little as possible. It
/// writes whole blocks past the page cache, and it fills the blocks ahead with zeros: the first write to a preallocated
/// block changes the file system's metadata, which the sync would have to write too. Used by one thread at a time.
/// </summary>
internal sealed class DirectAppender(SafeFileHandle file, DirectWriter writer)
{
    /// <summary>For a longer record, writing the zeros would cost more than updating the metadata.</summary>
    private const int RecordBytesMax = 32 << 10;

    private const int ZerosAheadBytes = 256 << 10;

    /// <summary>The kernel's default limit for one read-ahead.</summary>
    private const int ReadBackBytes = 128 << 10;

    private readonly byte[] _lastBlock = new byte[DirectWriter.BlockBytes];
    private long _end = -1;
    private long _zerosEnd;
    private long _length;

    /// <summary>The file was changed by other means.</summary>
    public void Forget() => _end = -1;

    /// <summary>False if the bytes must be written in the ordinary way.</summary>
    /// <inheritdoc cref="IFile.Append"/>
    public bool TryAppend(long offset, ReadOnlySpan<byte> bytes, bool hasLargeRecords)
    {
        var (start, end) = (DirectWriter.AlignDown(offset), offset + bytes.Length);
        var isLarge = bytes.Length > RecordBytesMax;
        if ((isLarge && !hasLargeRecords) || writer.IsRefused || (offset != _end && !TryLoad(start, offset)))
            return false;
        Forget();
        var blocksEnd = DirectWriter.Align(end);
        if (blocksEnd > _length)
            return false;
        if (blocksEnd > _zerosEnd && !isLarge)
            _zerosEnd = blocksEnd = Math.Min(start + ZerosAheadBytes, DirectWriter.AlignDown(_length));
        for (var before = (int)(offset - start); start < blocksEnd; start += DirectWriter.PieceBytes, before = 0)
        {
            var blocks = DirectWriter.Buffer[..(int)Math.Min(DirectWriter.PieceBytes, blocksEnd - start)];
            var filled = (int)Math.Min(blocks.Length, end - start);
            _lastBlock.AsSpan(0, before).CopyTo(blocks);
            bytes.Slice((int)(start + before - offset), filled - before).CopyTo(blocks[before..]);
            blocks[filled..].Clear();
            if (!writer.TryWriteBuffer(start, blocks.Length))
                return false;
            blocks[(int)DirectWriter.AlignDown(filled)..filled].CopyTo(_lastBlock);
        }
        _end = end;
        if (!isLarge)
            ReadBack(offset, end);
        return true;
    }

    private bool TryLoad(long start, long offset)
    {
        _length = RandomAccess.GetLength(file);
        return RandomAccess.Read(file, _lastBlock.AsSpan(0, (int)(offset - start)), start) == offset - start;
    }

    /// <summary>A follower that has fallen behind is served by many small reads, which must find the page cache filled.
    /// </summary>
    private void ReadBack(long offset, long end)
    {
        if (end / ReadBackBytes > offset / ReadBackBytes)
            LibC.ReadAhead(file, offset / ReadBackBytes * ReadBackBytes, ReadBackBytes);
    }
}
