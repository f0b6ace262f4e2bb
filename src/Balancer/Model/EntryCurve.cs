namespace ShardStore.Balancer;

/// <summary>The cores that a node has used beside its shards at several entry rates.</summary>
/// <param name="points">In ascending order of the rates.</param>
public sealed class EntryCurve((double RequestsPerSecond, double Cores)[] points)
{
    /// <summary>The points are noisy and may be a day old, so they only discount the present price, to this part.
    /// </summary>
    private const double PriceShareMin = 0.25;

    /// <summary>The CPU seconds that each request adds, on average, between two rates.</summary>
    /// <param name="from">The present rate.</param>
    /// <param name="to">Another rate.</param>
    /// <param name="price">The present price, which also applies beyond the measured rates.</param>
    internal double MarginalCost(double from, double to, double price) => points.Length < 2 || Math.Abs(to - from) < 1
        ? price
        : Math.Clamp((CoresAt(to, price) - CoresAt(from, price)) / (to - from), PriceShareMin * price, price);

    private double CoresAt(double rate, double price)
    {
        var next = 0;
        while (next < points.Length && points[next].RequestsPerSecond < rate)
            next++;
        var (low, high) = (points[Math.Max(0, next - 1)], points[Math.Min(next, points.Length - 1)]);
        var slope = high.RequestsPerSecond > low.RequestsPerSecond
            ? (high.Cores - low.Cores) / (high.RequestsPerSecond - low.RequestsPerSecond)
            : price;
        return low.Cores + (slope * (rate - low.RequestsPerSecond));
    }
}
