using System.Globalization;

namespace ShardStore.Engine;

/// <summary>Prints a finite number other than zero as Redis has done since 7.2: with the fewest digits that identify
/// it, and with an exponent only if it would otherwise need many zeros or decimals.</summary>
internal static class ShortestText
{
    private const int TextBytesMax = 32;

    /// <summary>Returns the length of the text.</summary>
    public static int Write(double number, Span<byte> into)
    {
        if (number < 0)
        {
            into[0] = (byte)'-';
            return 1 + Write(-number, into[1..]);
        }
        var digits = DigitsOf(number, stackalloc byte[TextBytesMax], out var point);
        var (zeros, exponent) = (point - digits.Length, point - 1);
        if (zeros >= 0 ? zeros < 8 : zeros > -7 || Math.Abs(exponent) < 4)
            return WritePlain(digits, point, into);
        var length = WritePlain(digits, point: 1, into);
        exponent.TryFormat(into[length..], out var rest, @"\e+0;\e-0", CultureInfo.InvariantCulture);
        return length + rest;
    }

    /// <summary>Returns the significant digits, and how many places after their start the decimal point is.</summary>
    private static Span<byte> DigitsOf(double number, Span<byte> text, out int point)
    {
        number.TryFormat(text, out var length, "R", CultureInfo.InvariantCulture);
        point = 0;
        if (text[..length].IndexOf((byte)'E') is >= 0 and var mark)
            (point, length) = (int.Parse(text[(mark + 1)..length], CultureInfo.InvariantCulture), mark);
        var dot = text[..length].IndexOf((byte)'.');
        point += dot < 0 ? length : dot;
        if (dot >= 0)
            text[(dot + 1)..length--].CopyTo(text[dot..]);
        point -= text.IndexOfAnyExcept((byte)'0');
        return text[..length].Trim((byte)'0');
    }

    private static int WritePlain(ReadOnlySpan<byte> digits, int point, Span<byte> into)
    {
        var length = 0;
        for (var place = Math.Min(0, point - 1); place < Math.Max(point, digits.Length); place++)
        {
            if (place == point)
                into[length++] = (byte)'.';
            into[length++] = (uint)place < digits.Length ? digits[place] : (byte)'0';
        }
        return length;
    }
}
