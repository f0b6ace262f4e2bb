namespace ShardStore.Engine;

/// <summary>Functions that give the same bits on every platform. <see cref="Math.Sin"/> calls the C library, whose
/// last bit varies, and replicas that store a distance must agree on it. These Taylor series use only operations that
/// IEEE 754 defines exactly. Any change of their results needs a new <see cref="CommandLevel"/>.</summary>
internal static class PortableMath
{
    private const double HalfPi = Math.PI / 2;

    /// <summary>The part of π / 2 that <see cref="HalfPi"/> has lost by rounding.</summary>
    private const double HalfPiRest = 6.123233995736766e-17;

    private static readonly double[] s_sine = Coefficients(9, n => -1 / (n * (n + 1)));
    private static readonly double[] s_cosine = Coefficients(9, n => -1 / (n * (n - 1)));
    private static readonly double[] s_areaTangent = Coefficients(18, n => (n - 1) / (n + 1));
    private static readonly double[] s_arcsine = Coefficients(25, n => (n - 1) * (n - 1) / (n * (n + 1)));

    /// <summary>The natural logarithm of a positive number, from the series of the inverse hyperbolic tangent.
    /// </summary>
    public static double Log(double x)
    {
        var exponent = Math.ILogB(x * Math.Sqrt(2));
        var scaled = Math.ScaleB(x, -exponent);
        var ratio = (scaled - 1) / (scaled + 1);
        return (exponent * 0.6931471805599453) + (2 * (ratio + (ratio * Series(s_areaTangent, ratio * ratio))));
    }

    /// <summary>Multiplies the squares and square roots that the binary digits of the exponent select.</summary>
    public static double Pow(double x, double exponent)
    {
        var (product, whole) = (1.0, Math.Floor(Math.Abs(exponent)));
        for (double rest = Math.Abs(exponent) - whole, root = Math.Sqrt(x); rest > 0; root = Math.Sqrt(root))
            (product, rest) = rest >= 0.5 ? (product * root, (2 * rest) - 1) : (product, 2 * rest);
        for (; whole > 0; whole = Math.Floor(whole / 2), x *= x)
            product *= double.IsOddInteger(whole) ? x : 1;
        return exponent < 0 ? 1 / product : product;
    }

    /// <summary>For angles from -π to π.</summary>
    public static double Sin(double radians) => Sine(radians, quarterTurns: 0);

    /// <inheritdoc cref="Sin"/>
    public static double Cos(double radians) => Sine(radians, quarterTurns: 1);

    /// <summary>For values from 0 to 1.</summary>
    public static double Asin(double x) => x <= 0.5
        ? x + (x * Series(s_arcsine, x * x))
        : HalfPi - ((2 * Asin(Math.Sqrt((1 - x) / 2))) - HalfPiRest);

    private static double Sine(double radians, int quarterTurns)
    {
        var whole = Math.Round(radians / HalfPi);
        var x = radians - (whole * HalfPi) - (whole * HalfPiRest);
        quarterTurns += (int)whole;
        var value = (quarterTurns & 1) == 0 ? x + (x * Series(s_sine, x * x)) : 1 + Series(s_cosine, x * x);
        return (quarterTurns & 2) == 0 ? value : -value;
    }

    private static double Series(double[] coefficients, double square)
    {
        var sum = 0.0;
        for (var i = coefficients.Length - 1; i >= 0; i--)
            sum = (sum + coefficients[i]) * square;
        return sum;
    }

    /// <summary>The coefficients of x^n for n = 2, 4, ..., given the ratio of each to the previous one.</summary>
    private static double[] Coefficients(int count, Func<double, double> ratio)
    {
        var coefficients = new double[count];
        for (var i = 0; i < count; i++)
            coefficients[i] = (i == 0 ? 1 : coefficients[i - 1]) * ratio(2 * (i + 1));
        return coefficients;
    }
}
