using System.Globalization;

namespace ShardStore.Lua;

/// <summary>Converts between numbers and text with the results of C's printf and strtod, which Lua uses.</summary>
public static class LuaNumber
{
    private const string Whitespace = " \t\n\v\f\r";

    /// <summary>The C format "%.14g", or another precision.</summary>
    public static string Format(double value, int precision = 14) =>
        precision >= 14 && Math.Abs(value) < 1e14 && double.IsInteger(value) && value != 0
            ? ((long)value).ToString(CultureInfo.InvariantCulture)
            : (double.IsNegative(value) ? "-" : "") + FormatMagnitude(Math.Abs(value), 'g', precision);

    /// <summary>Truncates like a C cast on x86-64, where a value out of range gives the lowest integer.</summary>
    public static long ToInteger(double value) => Math.Abs(value) < 9223372036854775808d ? (long)value : long.MinValue;

    public static bool TryParse(ReadOnlySpan<char> text, out double value)
    {
        text = text.Trim(Whitespace);
        var isNegative = text is ['-', ..];
        var isValid = TryParseMagnitude(text is ['-' or '+', ..] ? text[1..] : text, out value);
        value = double.CopySign(value, isNegative ? -1 : 1);
        return isValid;
    }

    internal static ulong ToUnsigned(double value) => value < 0 ? (ulong)ToInteger(value) : (ulong)value;

    internal static bool TryParseDigits(ReadOnlySpan<char> digits, int radix, out double value)
    {
        value = 0;
        foreach (var letter in digits)
        {
            var digit = char.IsAsciiDigit(letter) ? letter - '0'
                : char.IsAsciiLetter(letter) ? (letter | 0x20) - 'a' + 10 : radix;
            if (digit >= radix)
                return false;
            value = (value * radix) + digit;
        }
        return digits.Length > 0;
    }

    /// <summary>Formats a number that is not negative in the style 'e', 'f' or 'g'.</summary>
    internal static string FormatMagnitude(double value, char style, int precision, bool keepsZeros = false)
    {
        if (!double.IsFinite(value))
            return double.IsNaN(value) ? "nan" : "inf";
        if (style == 'f')
            return value.ToString($"F{precision}", CultureInfo.InvariantCulture);
        var decimals = style == 'e' ? precision : Math.Max(precision, 1) - 1;
        var parts = value.ToString($"E{decimals}", CultureInfo.InvariantCulture).Split('E');
        var exponent = int.Parse(parts[1], CultureInfo.InvariantCulture);
        var isFixed = style == 'g' && exponent >= -4 && exponent <= decimals;
        var digits = isFixed ? FormatMagnitude(value, 'f', decimals - exponent) : parts[0];
        if (style == 'g' && !keepsZeros && digits.Contains('.'))
            digits = digits.TrimEnd('0').TrimEnd('.');
        return isFixed ? digits : $"{digits}e{exponent:+00;-00}";
    }

    private static bool TryParseMagnitude(ReadOnlySpan<char> text, out double value)
    {
        const NumberStyles style = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        if (text is ['0', 'x' or 'X', ..])
            return TryParseDigits(text[2..], 16, out value);
        if (text is [(>= '0' and <= '9') or '.', ..])
            return double.TryParse(text, style, CultureInfo.InvariantCulture, out value);
        value = text.Equals("nan", StringComparison.OrdinalIgnoreCase) ? double.NaN : double.PositiveInfinity;
        return double.IsNaN(value) || text.Equals("inf", StringComparison.OrdinalIgnoreCase)
            || text.Equals("infinity", StringComparison.OrdinalIgnoreCase);
    }
}
