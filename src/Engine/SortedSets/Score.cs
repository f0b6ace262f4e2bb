using System.Buffers.Binary;
using System.Globalization;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Parses, prints and stores the scores of sorted sets.</summary>
internal static class Score
{
    public const int Bytes = sizeof(double);

    private const int TextBytesMax = 32;
    private const NumberStyles Decimal =
        NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>Rejects NaN, and numbers that are too large for a double.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double score)
    {
        if (Token.TryInteger(text, out var integer))
        {
            score = integer;
            return true;
        }
        if (text is [.., (>= (byte)'0' and <= (byte)'9') or (byte)'.'])
            return double.TryParse(text, Decimal, CultureInfo.InvariantCulture, out score) && double.IsFinite(score);
        score = text is [(byte)'-', ..] ? double.NegativeInfinity : double.PositiveInfinity;
        var word = text is [(byte)'-' or (byte)'+', .. var rest] ? rest : text;
        return Token.Is(word, "inf"u8) || Token.Is(word, "infinity"u8);
    }

    public static double Parse(ReadOnlySpan<byte> text, string error = RespErrorText.NotAFloat) =>
        TryParse(text, out var score) ? score : throw new CommandException(error);

    /// <summary>Writes 17 significant digits, as Redis 7.0 does.</summary>
    public static void WriteScore(this RespWriter reply, double score, bool asText = false) =>
        reply.WriteDouble(Format(score, stackalloc byte[TextBytesMax]), asText);

    public static void WriteDouble(this RespWriter reply, ReadOnlySpan<byte> text, bool asText = false)
    {
        if (asText || reply.Protocol < 3)
        {
            reply.WriteBulk(text);
            return;
        }
        reply.WriteRaw(","u8);
        reply.WriteRaw(text);
        reply.WriteRaw("\r\n"u8);
    }

    /// <summary>Maps scores to integers in the same order. Negative zero becomes zero.</summary>
    public static ulong OrderOf(double score)
    {
        var bits = score == 0 ? 0 : BitConverter.DoubleToInt64Bits(score);
        return (ulong)(bits < 0 ? ~bits : bits | long.MinValue);
    }

    /// <summary>Reads the big-endian result of <see cref="OrderOf"/>.</summary>
    public static double Decode(ReadOnlySpan<byte> stored)
    {
        var order = BinaryPrimitives.ReadInt64BigEndian(stored);
        return BitConverter.Int64BitsToDouble(order < 0 ? order & long.MaxValue : ~order);
    }

    private static ReadOnlySpan<byte> Format(double score, Span<byte> into)
    {
        if (double.IsInfinity(score))
            return score < 0 ? "-inf"u8 : "inf"u8;
        int length;
        if (double.IsInteger(score) && Math.Abs(score) < 1e17)
            ((long)score).TryFormat(into, out length, provider: CultureInfo.InvariantCulture);
        else
            score.TryFormat(into, out length, "g17", CultureInfo.InvariantCulture);
        return into[..length];
    }
}
