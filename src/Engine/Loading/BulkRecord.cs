namespace ShardStore.Engine;

/// <summary>How a <see cref="BulkRecord"/> holds its value. The numbers are in the log.</summary>
public enum BulkForm : byte
{
    /// <summary>There is no value. Loading deletes the key, and comparing only looks for it.</summary>
    None = 0,
    String = 1,

    /// <summary>A type and a value in the RDB format.</summary>
    Rdb = 2,

    /// <summary>A <see cref="CollectionPiece"/>.</summary>
    Piece = 3,
}

/// <summary>The argument that follows each key of <see cref="BulkCommands"/>: the form (u8), the expiry time (varint;
/// Unix milliseconds, or 0) and the body.</summary>
public readonly ref struct BulkRecord(BulkForm form, long expireAtMs, ReadOnlySpan<byte> body)
{
    public BulkForm Form { get; } = form;
    public long ExpireAtMs { get; } = expireAtMs;
    public ReadOnlySpan<byte> Body { get; } = body;

    public int Length => 1 + Varint.SizeOf(ExpireAtMs) + Body.Length;

    /// <exception cref="CommandException">The record is malformed.</exception>
    public static BulkRecord Parse(ReadOnlySpan<byte> encoded)
    {
        RdbReader.Require(encoded is [<= (byte)BulkForm.Piece, ..]);
        var at = 1;
        var expireAtMs = ReadNumber(encoded, ref at);
        return new BulkRecord((BulkForm)encoded[0], expireAtMs, encoded[at..]);
    }

    public void Encode(Span<byte> into)
    {
        var at = 0;
        into[at++] = (byte)Form;
        Varint.Write(into, ref at, ExpireAtMs);
        Body.CopyTo(into[at..]);
    }

    public byte[] ToArray()
    {
        var encoded = GC.AllocateUninitializedArray<byte>(Length);
        Encode(encoded);
        return encoded;
    }

    /// <summary>Reads a varint of up to 63 bits that a client has sent.</summary>
    internal static long ReadNumber(ReadOnlySpan<byte> bytes, scoped ref int at)
    {
        long value = 0;
        for (var shift = 0; shift < 63 && at < bytes.Length; shift += 7)
        {
            value |= (bytes[at] & 0x7FL) << shift;
            if (bytes[at++] < 0x80)
                return value;
        }
        throw new CommandException(RdbReader.BadFormat);
    }
}
