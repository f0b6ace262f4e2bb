using System.Buffers.Binary;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Segments;

/// <summary>256 KiB of a log, as LZ4 blocks that can be decoded singly. A compressed segment is a sequence of these
/// frames, and a copy sends them as they are.
/// <para>Layout: CRC32C u32, version u16, the stored length of each block (u16), and the blocks. A block that would not
/// shrink is stored raw. The checksum covers the rest of the frame and its address in the log.</para></summary>
internal static class CompressedFrame
{
    public const int RawBytes = 256 << 10;

    /// <summary>Larger blocks compress better, but a read decodes every block that it touches.</summary>
    public const int BlockBytes = 8 << 10;

    public const int Blocks = RawBytes / BlockBytes;
    public const int HeaderBytes = LengthsOffset + (Blocks * sizeof(ushort));
    public const int BytesMax = HeaderBytes + RawBytes;

    private const int Version = 1;
    private const int LengthsOffset = sizeof(uint) + sizeof(ushort);

    /// <summary>Returns the part of <paramref name="into"/> that holds the frame.</summary>
    public static Span<byte> Encode(long address, ReadOnlySpan<byte> raw, Span<byte> into)
    {
        int end = HeaderBytes;
        for (int block = 0; block < Blocks; block++)
        {
            int length = EncodeBlock(raw.Slice(block * BlockBytes, BlockBytes), into[end..]);
            BinaryPrimitives.WriteUInt16LittleEndian(into[LengthOffsetOf(block)..], (ushort)length);
            end += length;
        }
        BinaryPrimitives.WriteUInt16LittleEndian(into[sizeof(uint)..], Version);
        BinaryPrimitives.WriteUInt32LittleEndian(into, CrcOf(address, into[..end]));
        return into[..end];
    }

    /// <summary>Returns the stored length.</summary>
    public static int EncodeBlock(ReadOnlySpan<byte> raw, Span<byte> into)
    {
        if (Lz4Block.Compress(raw, into[..(BlockBytes - 1)]) is var length and > 0)
            return length;
        raw.CopyTo(into);
        return BlockBytes;
    }

    /// <summary>Returns 0 if the header is corrupt.</summary>
    public static int LengthOf(ReadOnlySpan<byte> header, int block) =>
        BinaryPrimitives.ReadUInt16LittleEndian(header[LengthOffsetOf(block)..]) is var length and <= BlockBytes
            ? length
            : 0;

    public static bool IsIntact(long address, ReadOnlySpan<byte> frame) =>
        BinaryPrimitives.ReadUInt32LittleEndian(frame) == CrcOf(address, frame);

    /// <summary>Returns false if the bytes are not a frame. It does not verify the checksum.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> frame, Span<byte> raw)
    {
        if (frame.Length < HeaderBytes || BinaryPrimitives.ReadUInt16LittleEndian(frame[sizeof(uint)..]) != Version)
            return false;
        ReadOnlySpan<byte> rest = frame[HeaderBytes..];
        for (int block = 0; block < Blocks; block++)
        {
            int length = LengthOf(frame, block);
            if (length > rest.Length || !TryDecodeBlock(rest[..length], raw.Slice(block * BlockBytes, BlockBytes)))
                return false;
            rest = rest[length..];
        }
        return rest.IsEmpty;
    }

    /// <summary>A corrupt block can decode to wrong bytes, so the caller must verify the result.</summary>
    public static bool TryDecodeBlock(ReadOnlySpan<byte> stored, Span<byte> raw) =>
        stored.Length == BlockBytes ? stored.TryCopyTo(raw) : Lz4Block.Decompress(stored, raw) == BlockBytes;

    private static int LengthOffsetOf(int block) => LengthsOffset + (block * sizeof(ushort));

    private static uint CrcOf(long address, ReadOnlySpan<byte> frame) =>
        Crc32C.Finish(Crc32C.Append(Crc32C.Append(Crc32C.Seed, (ulong)address), frame[sizeof(uint)..]));
}
