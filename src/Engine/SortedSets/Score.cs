using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Parses, prints and stores the scores of sorted sets.</summary>
internal static class Score
{
    public const int Bytes = sizeof(double);

    private const int TextBytesMax = 32;

    /// <summary>Rejects NaN, and numbers that are out of the range of a double. Hexadecimal numbers require level 4,
    /// and below it a number that is too small counts as zero.</summary>
    public static double Parse(ReadOnlySpan<byte> text, int level, string error = RespErrorText.NotAFloat)
    {
        if (Token.TryInteger(text, out var integer))
            return integer;
        var isCurrent = Features.NumberSyntax.IsEnabledAt(level);
        return FloatText.TryParse(text, readsHexadecimal: isCurrent, out var score, out var isOutOfRange)
            && (!isOutOfRange || (score == 0 && !isCurrent)) ? score : throw new CommandException(error);
    }

    /// <summary>Redis checks the end of a range less strictly than a score: it may be out of range, begin with white
    /// space or be empty, and a zero byte ends it.</summary>
    public static double ParseBound(ReadOnlySpan<byte> text, int level)
    {
        const string error = "ERR min or max is not a float";
        if (!Features.NumberSyntax.IsEnabledAt(level))
            return Parse(text, level, error);
        text = Token.UpToZeroByte(text);
        return text.IsEmpty ? 0
            : FloatText.TryParse(text.TrimStart(FloatText.Blanks), readsHexadecimal: true, out var score, out _) ? score
            : throw new CommandException(error);
    }

    public static void WriteScore(this ReadContext context, double score, bool asText = false) =>
        context.Reply.WriteDouble(Format(score, context.Level, stackalloc byte[TextBytesMax]), asText);

    /// <summary>The text of a number that a script passes to a command.</summary>
    public static string ToText(double number, int level) =>
        Encoding.ASCII.GetString(Format(number, level, stackalloc byte[TextBytesMax]));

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

    /// <summary>Older releases write 17 significant digits, as Redis 7.0 does.</summary>
    private static ReadOnlySpan<byte> Format(double score, int level, Span<byte> into)
    {
        if (double.IsInfinity(score))
            return score < 0 ? "-inf"u8 : "inf"u8;
        int length;
        var isShortest = Features.ShortestScores.IsEnabledAt(level);
        if (double.IsInteger(score) && (isShortest ? Math.Abs(score) <= 1L << 62 : Math.Abs(score) < 1e17))
            ((long)score).TryFormat(into, out length, provider: CultureInfo.InvariantCulture);
        else if (isShortest)
            length = ShortestText.Write(score, into);
        else
            score.TryFormat(into, out length, "g17", CultureInfo.InvariantCulture);
        return into[..length];
    }
}
