namespace ShardStore.Balancer.Tests;

/// <summary>Random numbers that favor zero and the ends of their ranges.</summary>
internal sealed class ArbitraryValues(Random random)
{
    public bool OneIn(int chances) => random.Next(chances) == 0;

    public T OneOf<T>(params T[] values) => values[random.Next(values.Length)];

    public T Any<T>()
        where T : struct, Enum => OneOf(Enum.GetValues<T>());

    public double Share() => OneOf(0, 1, random.NextDouble(), random.NextDouble());

    /// <summary>Each order of magnitude is equally likely.</summary>
    public double Amount(double min, double max) => min * Math.Pow(max / min, random.NextDouble());

    public double OrZero(double min, double max) => OneIn(5) ? 0 : Amount(min, max);

    public double Around(double value, double factor) => value * Amount(1 / factor, factor);

    public double Signed(double max) => OneOf(-max, max) * Share();
}
