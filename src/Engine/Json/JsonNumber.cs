using System.Globalization;

namespace ShardStore.Engine;

/// <summary>An integer that fits into 64 bits, with or without a sign, or else a double.</summary>
internal readonly record struct JsonNumber(Int128? Integer, double Real)
{
    public const int TextBytesMax = 32;

    private const string Overflow = "ERR numeric overflow";

    /// <summary>The text must be a valid JSON number.</summary>
    public static JsonNumber Parse(ReadOnlySpan<byte> text) =>
        Token.TryInteger(text, out var signed) ? new(signed, signed)
        : ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var large) ? new(large, large)
        : new(null, double.Parse(text, CultureInfo.InvariantCulture));

    public static JsonNumber Add(JsonNumber left, JsonNumber right) =>
        left.Result(left.Integer + right.Integer, left.Real + right.Real);

    public static JsonNumber Multiply(JsonNumber left, JsonNumber right) =>
        left.Result(left.Integer * right.Integer, left.Real * right.Real);

    public static JsonNumber Power(JsonNumber number, JsonNumber exponent)
    {
        var real = PortableMath.Pow(number.Real, exponent.Real);
        if (number.Integer is not { } factor || exponent.Integer is not { } left || left < 0)
            return number.Result(null, real);
        Int128 product = 1;
        for (; left > 0; left >>= 1, factor *= factor)
            product *= Int128.IsOddInteger(left) ? factor : 1;
        return number.Result(product, real);
    }

    public int CompareTo(JsonNumber other) =>
        Integer is { } left && other.Integer is { } right ? left.CompareTo(right) : Real.CompareTo(other.Real);

    /// <summary>Writes the shortest digits that identify the number. As in RedisJSON, a double always has a fraction or
    /// an exponent, and it has an exponent only below 1e-5 and from 1e16 on.</summary>
    public ReadOnlyMemory<byte> Write(TextBuffer into)
    {
        Span<byte> text = stackalloc byte[TextBytesMax];
        if (Integer is { } integer && integer.TryFormat(text, out var length, provider: CultureInfo.InvariantCulture))
            return into.Copy(text[..length]);
        var start = into.Length;
        into.Add(double.IsNegative(Real) ? "-"u8 : []);
        var digits = Digits(text, out var point);
        if (point is > 16 or < -4)
        {
            into.Add(digits[..1]);
            into.Add(digits.Length > 1 ? "."u8 : []);
            into.Add(digits[1..]);
            into.Add('e');
            new JsonNumber(point - 1, 0).Write(into);
            return into.From(start);
        }
        for (var i = Math.Min(0, point - 1); i < Math.Max(digits.Length, point + 1); i++)
        {
            into.Add(i == point ? "."u8 : []);
            into.Add(i >= 0 && i < digits.Length ? (char)digits[i] : '0');
        }
        return into.From(start);
    }

    /// <summary>Returns the significant digits, and how many of them precede the decimal point.</summary>
    private ReadOnlySpan<byte> Digits(Span<byte> text, out int point)
    {
        Math.Abs(Real).TryFormat(text, out var length, provider: CultureInfo.InvariantCulture);
        var exponent = 0;
        if (text[..length].IndexOf((byte)'E') is >= 0 and var mark)
            (exponent, length) = (int.Parse(text[(mark + 1)..length], CultureInfo.InvariantCulture), mark);
        if ((point = text[..length].IndexOf((byte)'.')) >= 0)
            text[(point + 1)..length--].CopyTo(text[point..]);
        else
            point = length;
        var digits = text[..length].TrimStart((byte)'0');
        point += exponent - (length - digits.Length);
        return digits.TrimEnd((byte)'0');
    }

    /// <summary>The double reveals a product that has overflowed even 128 bits.</summary>
    private JsonNumber Result(Int128? integer, double real)
    {
        Int128 highest = Integer > long.MaxValue ? ulong.MaxValue : long.MaxValue;
        if (integer is not null && (integer < long.MinValue || integer > highest || Math.Abs(real) > 1e20))
            throw new CommandException(Overflow);
        return double.IsFinite(real) ? new(integer, real) : throw new CommandException("ERR result is not a number");
    }
}
