using System.Globalization;
using System.Numerics;

namespace ShardStore.Engine;

/// <summary>Parses floating-point arguments like strtod in C, with which Redis parses them. NaN is never accepted.
/// </summary>
internal static class FloatText
{
    private const int SignificandBits = 53;
    private const int LowestBitExponent = -1074;

    /// <summary>Beyond this, no number of digits brings a number back into range.</summary>
    private const int ExponentMax = 500_000_000;

    private const NumberStyles Decimal =
        NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>The white space that C skips before a number.</summary>
    public static ReadOnlySpan<byte> Blanks => " \t\n\v\f\r"u8;

    /// <summary>A number that is out of range becomes infinity or zero.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, bool readsHexadecimal, out double value, out bool isOutOfRange)
    {
        (value, isOutOfRange) = (double.PositiveInfinity, false);
        var digits = text is [(byte)'-' or (byte)'+', .. var rest] ? rest : text;
        if (readsHexadecimal && digits is [(byte)'0', (byte)'x' or (byte)'X', ..])
        {
            if (!TryHexadecimal(digits[2..], out value, out isOutOfRange))
                return false;
        }
        else if (digits is [.., (>= (byte)'0' and <= (byte)'9') or (byte)'.'])
        {
            var isNumber = double.TryParse(text, Decimal, CultureInfo.InvariantCulture, out value);
            var significand = value == 0 && digits.IndexOfAny("eE"u8) is >= 0 and var at ? digits[..at] : digits;
            isOutOfRange = double.IsInfinity(value) || (value == 0 && significand.ContainsAnyExcept("0."u8));
            return isNumber;
        }
        else if (!Token.Is(digits, "inf"u8) && !Token.Is(digits, "infinity"u8))
        {
            return false;
        }
        value = text[0] == '-' ? -value : value;
        return true;
    }

    /// <summary>Parses nothing, or the letter and a signed integer of any length.</summary>
    public static bool TryExponent(ReadOnlySpan<byte> text, char letter, out int exponent)
    {
        exponent = 0;
        if (text.IsEmpty)
            return true;
        var digits = text is [_, (byte)'-' or (byte)'+', ..] ? text[2..] : text[1..];
        if ((text[0] | 0x20) != letter || digits.IsEmpty || digits.ContainsAnyExceptInRange((byte)'0', (byte)'9'))
            return false;
        foreach (var digit in digits)
            exponent = (int)Math.Min(ExponentMax, (10L * exponent) + digit - '0');
        exponent = text[1] == '-' ? -exponent : exponent;
        return true;
    }

    private static bool TryHexadecimal(ReadOnlySpan<byte> text, out double value, out bool isOutOfRange)
    {
        var (significand, exponent, at, isFraction) = (0UL, 0, 0, false);
        for (; at < text.Length && (char.IsAsciiHexDigit((char)text[at]) || (text[at] == '.' && !isFraction)); at++)
        {
            var digit = (uint)(text[at] <= '9' ? text[at] - '0' : (text[at] | 0x20) - 'a' + 10);
            if (text[at] == '.')
                isFraction = true;
            else if (significand >> 56 == 0)
                (significand, exponent) = ((significand << 4) | digit, exponent - (isFraction ? 4 : 0));
            // Further digits only break ties.
            else
                (significand, exponent) = (significand | Math.Min(digit, 1), exponent + (isFraction ? 0 : 4));
        }
        var isNumber = TryExponent(text[at..], 'p', out var power) && at > (isFraction ? 1 : 0);
        value = Round(significand, exponent + power);
        isOutOfRange = double.IsInfinity(value) || (value == 0 && significand != 0);
        return isNumber;
    }

    /// <summary>Rounds a significand of up to 60 bits to the nearest double, and ties to even.</summary>
    private static double Round(ulong significand, int exponent)
    {
        var bits = 64 - BitOperations.LeadingZeroCount(significand);
        var excess = Math.Clamp(Math.Max(bits - SignificandBits, LowestBitExponent - exponent), 0, 62);
        if (excess > 0)
            significand = (significand + (1UL << (excess - 1)) - 1 + ((significand >> excess) & 1)) >> excess;
        return Math.ScaleB(significand, exponent + excess);
    }
}
