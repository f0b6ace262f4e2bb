using K4os.Compression.LZ4;

namespace ShardStore.Storage.Segments;

/// <summary>Single LZ4 blocks without a frame of their own. A damaged block often decodes to wrong bytes of the right
/// length, so callers check a CRC before they decode.</summary>
public static class Lz4Block
{
    public static int BytesMax(int rawBytes) => LZ4Codec.MaximumOutputSize(rawBytes);

    /// <summary>Returns the compressed length, 0 when <paramref name="into"/> is too small.</summary>
    public static int Compress(ReadOnlySpan<byte> raw, Span<byte> into) => Math.Max(0, LZ4Codec.Encode(raw, into));

    /// <summary>Returns the number of bytes decoded, negative when the block is not valid LZ4.</summary>
    public static int Decompress(ReadOnlySpan<byte> block, Span<byte> into) => LZ4Codec.Decode(block, into);

    /// <summary>Compresses a message together with its length, for <see cref="Unpack"/>.</summary>
    public static byte[] Pack(byte[] message) => LZ4Pickler.Pickle(message);

    public static byte[] Unpack(byte[] packed) => LZ4Pickler.Unpickle(packed);
}
