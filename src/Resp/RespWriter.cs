using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace ShardStore.Resp;

/// <summary>Writes RESP2 or RESP3 into a buffer of its own that is kept for the next use. Requests are arrays of
/// bulk strings, so clients may use it too. Not thread-safe.</summary>
public sealed class RespWriter(int capacityBytes = 128) : RespBuffer(capacityBytes)
{
    private const int HeaderBytesMax = 24;
    private const int ShortBulkBytesMax = 999;

    /// <summary>2 or 3. Decides how nulls, maps, sets, pushes and verbatim text look.</summary>
    public int Protocol { get; set; } = 2;

    public void WriteOk() => WriteRaw("+OK\r\n"u8);

    public void WriteSimple(string text) => WriteLine((byte)'+', text);

    /// <summary>The text starts with its code, as in "ERR syntax error"; without the '-'. A line break in it would
    /// end the reply early, so breaks become spaces.</summary>
    public void WriteError(string text) => WriteLine((byte)'-', text);

    public void WriteInteger(long value) => WriteHeader((byte)':', value);

    public void WriteBulk(ReadOnlySpan<byte> value)
    {
        if (value.Length <= ShortBulkBytesMax && TryGetRoom(value.Length + HeaderBytesMax, out var room))
        {
            var at = FormatHeader((byte)'$', value.Length, room);
            value.CopyTo(room[at..]);
            "\r\n"u8.CopyTo(room[(at + value.Length)..]);
            Advance(at + value.Length + 2);
            return;
        }
        WriteHeader((byte)'$', value.Length);
        WriteRaw(value);
        WriteRaw("\r\n"u8);
    }

    /// <summary>The caller adds the bytes and the line end.</summary>
    public void WriteBulkHeader(int length) => WriteHeader((byte)'$', length);

    public void WriteBulk(string text)
    {
        WriteHeader((byte)'$', Encoding.UTF8.GetByteCount(text));
        WriteText(text);
        WriteRaw("\r\n"u8);
    }

    /// <summary>The number in decimal, as a bulk string.</summary>
    public void WriteBulkInteger(long value)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(value, digits, out var count);
        WriteBulk(digits[..count]);
    }

    /// <summary>In RESP2 a boolean is the integer 1 or 0.</summary>
    public void WriteBoolean(bool value) =>
        WriteRaw(Protocol >= 3 ? (value ? "#t\r\n"u8 : "#f\r\n"u8) : value ? ":1\r\n"u8 : ":0\r\n"u8);

    /// <summary>Writes a finite number with up to three decimals, as a double in RESP3.</summary>
    public void WriteDecimal(double value)
    {
        var text = value.ToString("0.###", CultureInfo.InvariantCulture);
        if (Protocol >= 3)
            WriteLine((byte)',', text);
        else
            WriteBulk(text);
    }

    public void WriteNull() => WriteRaw(Protocol >= 3 ? "_\r\n"u8 : "$-1\r\n"u8);

    public void WriteNullArray() => WriteRaw(Protocol >= 3 ? "_\r\n"u8 : "*-1\r\n"u8);

    public void WriteArrayHeader(int count) => WriteHeader((byte)'*', count);

    /// <summary>In RESP2 a map is an array of twice as many.</summary>
    public void WriteMapHeader(int pairs)
    {
        if (Protocol >= 3)
            WriteHeader((byte)'%', pairs);
        else
            WriteHeader((byte)'*', pairs * 2);
    }

    public void WriteSetHeader(int count) => WriteHeader(Protocol >= 3 ? (byte)'~' : (byte)'*', count);

    /// <summary>Puts a header in front of the elements that were written from <paramref name="start"/> on.</summary>
    public void InsertArrayHeader(int start, int count, bool isSet = false)
    {
        var end = Length;
        WriteHeader(isSet && Protocol >= 3 ? (byte)'~' : (byte)'*', count);
        MoveTail(end, start);
    }

    public void WritePushHeader(int count) => WriteHeader(Protocol >= 3 ? (byte)'>' : (byte)'*', count);

    /// <summary>Text for people: a verbatim string in RESP3, else a bulk string.</summary>
    public void WriteVerbatim(string text)
    {
        if (Protocol < 3)
        {
            WriteBulk(text);
            return;
        }
        WriteHeader((byte)'=', Encoding.UTF8.GetByteCount(text) + 4);
        WriteRaw("txt:"u8);
        WriteText(text);
        WriteRaw("\r\n"u8);
    }

    private static int FormatHeader(byte type, long number, Span<byte> room)
    {
        room[0] = type;
        var count = number switch { < 0 or > ShortBulkBytesMax => 0, < 10 => 1, < 100 => 2, _ => 3 };
        for (var (at, rest) = (count, (uint)number); at > 0; (at, rest) = (at - 1, rest / 10))
            room[at] = (byte)('0' + (rest % 10));
        if (count == 0)
            Utf8Formatter.TryFormat(number, room[1..], out count);
        "\r\n"u8.CopyTo(room[(count + 1)..]);
        return count + 3;
    }

    private void WriteHeader(byte type, long number)
    {
        if (HasRoom(HeaderBytesMax))
            Advance(FormatHeader(type, number, GetSpan(HeaderBytesMax)));
        else
            CountHeader(number);
    }

    private void CountHeader(long number) => Advance(FormatHeader(0, number, stackalloc byte[HeaderBytesMax]));

    private void WriteLine(byte type, string text)
    {
        WriteRaw([type]);
        var line = WriteText(text);
        line.Replace((byte)'\r', (byte)' ');
        line.Replace((byte)'\n', (byte)' ');
        WriteRaw("\r\n"u8);
    }

    private Span<byte> WriteText(string text)
    {
        var count = Encoding.UTF8.GetByteCount(text);
        var room = count > 0 && HasRoom(count) ? GetSpan(count)[..count] : [];
        if (!room.IsEmpty)
            Encoding.UTF8.GetBytes(text, room);
        Advance(count);
        return room;
    }
}
