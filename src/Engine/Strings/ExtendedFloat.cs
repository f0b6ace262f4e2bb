using System.Buffers.Text;
using System.Globalization;
using System.Numerics;

namespace ShardStore.Engine;

/// <summary>The 80-bit floating point number that Redis computes INCRBYFLOAT with: 64 bits of significand, done
/// exactly in integers, so that every replica gets the same digits on any machine. It is significand × 2^exponent.
/// Subnormal numbers are not modelled: they print as 0 anyway.</summary>
internal readonly struct ExtendedFloat
{
    private const int SignificandBits = 64;
    private const int ExponentMax = 16383;
    private const int ExponentMin = -16445;
    private const int TextBytesMax = (5 * 1024) - 1;
    private const int OldTextBytesMax = 512;
    private const int DecimalExponentMin = -4950;
    private const int DecimalExponentMax = 5000;
    private const int Decimals = 17;

    public static readonly ExtendedFloat Zero = new(BigInteger.Zero, 0, true);
    private static readonly ExtendedFloat NotFinite = new(BigInteger.Zero, 0, false);

    private readonly BigInteger _significand;
    private readonly int _exponent;

    private ExtendedFloat(BigInteger significand, int exponent, bool isFinite)
    {
        _significand = significand;
        _exponent = exponent;
        IsFinite = isFinite;
    }

    /// <summary>False for infinity and for what is too large.</summary>
    public bool IsFinite { get; }

    /// <summary>Takes what strtold takes, but for NaN, which Redis refuses, too. Hexadecimal numbers require
    /// level 1, and very long numbers and exponents level 4.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, int level, out ExtendedFloat value)
    {
        value = NotFinite;
        var isCurrent = Features.NumberSyntax.IsEnabledAt(level);
        if (text.IsEmpty || text.Length > (isCurrent ? TextBytesMax : OldTextBytesMax))
            return false;
        var isNegative = text[0] == '-';
        var rest = text[0] is (byte)'-' or (byte)'+' ? text[1..] : text;
        if (Token.Is(rest, "inf"u8) || Token.Is(rest, "infinity"u8))
            return true;
        if (level >= 1 && rest.Length > 2 && rest[0] == '0' && (rest[1] | 0x20) == 'x')
            return TryHexadecimal(rest[2..], isNegative, isCurrent, out value);
        if (!TryDecimal(rest, isCurrent, out var digits, out var power))
            return false;
        value = FromDecimal(isNegative ? -digits : digits, power);
        return value.IsFinite;
    }

    /// <summary>The largest finite number.</summary>
    public static ExtendedFloat MaxValue => new(ulong.MaxValue, ExponentMax - SignificandBits + 1, true);

    public ExtendedFloat Negate() => new(-_significand, _exponent, IsFinite);

    /// <summary>Both numbers must be finite.</summary>
    public bool IsBelow(ExtendedFloat other)
    {
        var low = Math.Min(_exponent, other._exponent);
        return _significand << (_exponent - low) < other._significand << (other._exponent - low);
    }

    public ExtendedFloat Add(ExtendedFloat other)
    {
        if (!IsFinite || !other.IsFinite)
            return NotFinite;
        var low = Math.Min(_exponent, other._exponent);
        return Round((_significand << (_exponent - low)) + (other._significand << (other._exponent - low)), low, false);
    }

    /// <summary>As printf's %.17Lf without trailing zeros.</summary>
    public override string ToString()
    {
        var scaled = BigInteger.Abs(_significand) * BigInteger.Pow(10, Decimals);
        scaled = _exponent >= 0 ? scaled << _exponent : RoundedShift(scaled, -_exponent, false);
        var digits = scaled.ToString(CultureInfo.InvariantCulture).PadLeft(Decimals + 1, '0');
        var fraction = digits[^Decimals..].TrimEnd('0');
        var whole = digits[..^Decimals];
        var isZero = fraction.Length == 0 && whole == "0";
        var sign = _significand.Sign < 0 && !isZero ? "-" : "";
        return fraction.Length == 0 ? sign + whole : $"{sign}{whole}.{fraction}";
    }

    /// <summary>As in "a.8p-3": the exponent is one of 2.</summary>
    private static bool TryHexadecimal(
        ReadOnlySpan<byte> text, bool isNegative, bool isCurrent, out ExtendedFloat value)
    {
        value = NotFinite;
        var digits = BigInteger.Zero;
        var exponent = 0;
        var (at, count, isFraction) = (0, 0, false);
        for (; at < text.Length && (char.IsAsciiHexDigit((char)text[at]) || (text[at] == '.' && !isFraction)); at++)
        {
            if (text[at] == '.')
            {
                isFraction = true;
                continue;
            }
            digits = (digits << 4) + Convert.FromHexString(['0', (char)text[at]])[0];
            exponent -= isFraction ? 4 : 0;
            count++;
        }
        if (count == 0 || !TryExponent(text[at..], 'p', isCurrent, out var power))
            return false;
        value = Round(isNegative ? -digits : digits, exponent + power, false);
        // Redis refuses what is too near to 0 as well.
        return value.IsFinite && (digits.IsZero || digits.GetBitLength() + exponent + power > ExponentMin);
    }

    /// <summary>Below level 4, the exponent must fit into 32 bits.</summary>
    private static bool TryExponent(ReadOnlySpan<byte> text, char letter, bool isCurrent, out int exponent)
    {
        var isValid = FloatText.TryExponent(text, letter, out exponent)
            && (isCurrent || text.IsEmpty || Utf8Parser.TryParse(text[1..], out int _, out _));
        exponent = Math.Clamp(exponent, -DecimalExponentMax * 8, DecimalExponentMax * 8);
        return isValid;
    }

    private static bool TryDecimal(ReadOnlySpan<byte> text, bool isCurrent, out BigInteger digits, out int power)
    {
        digits = BigInteger.Zero;
        power = 0;
        var at = 0;
        var point = -1;
        var count = 0;
        Span<char> kept = stackalloc char[text.Length];
        for (; at < text.Length && (char.IsAsciiDigit((char)text[at]) || (text[at] == '.' && point < 0)); at++)
        {
            if (text[at] == '.')
                point = count;
            else
                kept[count++] = (char)text[at];
        }
        if (count == 0)
            return false;
        digits = BigInteger.Parse(kept[..count], NumberStyles.None, CultureInfo.InvariantCulture);
        power = point < 0 ? 0 : point - count;
        if (!TryExponent(text[at..], 'e', isCurrent, out var exponent))
            return false;
        power = isCurrent && digits.IsZero ? 0 : power + exponent;
        return !isCurrent ? Math.Abs(power) <= DecimalExponentMax
            : power <= DecimalExponentMax && power + kept[..count].TrimStart('0').Length >= DecimalExponentMin;
    }

    private static ExtendedFloat FromDecimal(BigInteger digits, int power)
    {
        if (power >= 0)
            return Round(digits * BigInteger.Pow(10, power), 0, false);
        // Enough quotient bits for correct rounding; what the division leaves over only breaks ties.
        var divisor = BigInteger.Pow(10, -power);
        var shift = (int)Math.Max(0, divisor.GetBitLength() - digits.GetBitLength() + SignificandBits + 4);
        var quotient = BigInteger.DivRem(BigInteger.Abs(digits) << shift, divisor, out var remainder);
        return Round(digits.Sign * quotient, -shift, !remainder.IsZero);
    }

    /// <summary>To 64 bits, ties to even; <paramref name="isInexact"/>: the true value is a little further from
    /// zero.</summary>
    private static ExtendedFloat Round(BigInteger significand, int exponent, bool isInexact)
    {
        var magnitude = BigInteger.Abs(significand);
        var excess = (int)magnitude.GetBitLength() - SignificandBits;
        if (excess > 0)
        {
            magnitude = RoundedShift(magnitude, excess, isInexact);
            exponent += excess;
        }
        if (!magnitude.IsZero && magnitude.GetBitLength() + exponent - 1 > ExponentMax)
            return NotFinite;
        return new ExtendedFloat(significand.Sign < 0 ? -magnitude : magnitude, exponent, true);
    }

    private static BigInteger RoundedShift(BigInteger magnitude, int bits, bool isInexact)
    {
        if (bits == 0)
            return magnitude;
        var quotient = magnitude >> bits;
        var rest = magnitude - (quotient << bits);
        var half = BigInteger.One << (bits - 1);
        var isUp = rest > half || (rest == half && (isInexact || !quotient.IsEven));
        return isUp ? quotient + 1 : quotient;
    }
}
