using System.Buffers.Binary;
using System.Globalization;
using System.Text.Unicode;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The ID of a stream entry: a time in milliseconds and a sequence number. It is stored in big-endian order,
/// so that the order of the bytes is that of the IDs.</summary>
public readonly record struct StreamId(UInt128 Value)
{
    public const int Bytes = 16;
    public const string Invalid = "ERR Invalid stream ID specified as stream command argument";

    private const int TextBytesMax = 41;

    public StreamId(ulong ms, ulong sequence) : this(new UInt128(ms, sequence))
    {
    }

    public static StreamId Zero => default;
    public static StreamId Max => new(UInt128.MaxValue);

    public ulong Ms => (ulong)(Value >> 64);
    public ulong Sequence => (ulong)Value;
    public StreamId Next => new(Value + 1);

    public static bool operator <(StreamId left, StreamId right) => left.Value < right.Value;
    public static bool operator >(StreamId left, StreamId right) => left.Value > right.Value;
    public static bool operator <=(StreamId left, StreamId right) => left.Value <= right.Value;
    public static bool operator >=(StreamId left, StreamId right) => left.Value >= right.Value;

    /// <summary>Reads the ID at the end of a stored key.</summary>
    public static StreamId Decode(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadUInt128BigEndian(key[^Bytes..]));

    public static bool TryParse(ReadOnlySpan<byte> text, out StreamId id, ulong sequence = 0)
    {
        const NumberStyles style = NumberStyles.AllowLeadingSign | NumberStyles.AllowLeadingWhite;
        var dash = text.IndexOf((byte)'-');
        var isValid = ulong.TryParse(dash < 0 ? text : text[..dash], style, CultureInfo.InvariantCulture, out var ms)
            && (dash < 0 || ulong.TryParse(text[(dash + 1)..], style, CultureInfo.InvariantCulture, out sequence));
        id = new StreamId(ms, sequence);
        return isValid;
    }

    /// <summary><paramref name="sequence"/> completes an ID that consists of a time only.</summary>
    public static StreamId Parse(ReadOnlySpan<byte> text, ulong sequence = 0) =>
        TryParse(text, out var id, sequence) ? id : throw new CommandException(Invalid);

    /// <summary>Also accepts - and + for the lowest and the highest ID.</summary>
    public static StreamId ParseBound(ReadOnlySpan<byte> text, ulong sequence = 0) =>
        text is [(byte)'-'] ? Zero : text is [(byte)'+'] ? Max : Parse(text, sequence);

    /// <summary>Returns the first ID of a range. An opening parenthesis excludes the given one.</summary>
    public static StreamId ParseStart(ReadOnlySpan<byte> text)
    {
        if (text is not [(byte)'(', .. var excluded])
            return ParseBound(text);
        var id = Parse(excluded);
        return id < Max ? id.Next : throw new CommandException("ERR invalid start ID for the interval");
    }

    public static StreamId ParseEnd(ReadOnlySpan<byte> text)
    {
        if (text is not [(byte)'(', .. var excluded])
            return ParseBound(text, ulong.MaxValue);
        var id = Parse(excluded, ulong.MaxValue);
        return id > Zero ? new(id.Value - 1) : throw new CommandException("ERR invalid end ID for the interval");
    }

    public static void CheckAll(ArgumentList ids)
    {
        for (var i = 0; i < ids.Count; i++)
            _ = Parse(ids[i]);
    }

    /// <summary>Writes the ID at the end of a key, and returns the whole key.</summary>
    public Span<byte> Encode(Span<byte> key)
    {
        BinaryPrimitives.WriteUInt128BigEndian(key[^Bytes..], Value);
        return key;
    }

    public void WriteTo(RespWriter reply)
    {
        Span<byte> text = stackalloc byte[TextBytesMax];
        Utf8.TryWrite(text, CultureInfo.InvariantCulture, $"{Ms}-{Sequence}", out var length);
        reply.WriteBulk(text[..length]);
    }
}
