namespace ShardStore.Balancer;

/// <summary>The growth of stored data within a window of time, and how far ahead it can be trusted.</summary>
public readonly record struct StorageTrend(double BytesPerSecond, double ReachSeconds)
{
    private const int SamplesMin = 7;

    /// <summary>A trend is continued for this many times as long as it has lasted.</summary>
    internal const double ReachFactor = 12;

    /// <summary>The growth is that of the slower half of the window, so that a single import is not a trend. Returns
    /// null if there are too few samples.</summary>
    /// <param name="bytes">Evenly spaced, oldest first. NaN means unknown.</param>
    /// <param name="stepSeconds">The time between two of them.</param>
    public static StorageTrend? Of(IReadOnlyList<float> bytes, double stepSeconds)
    {
        var known = bytes.Index().Where(sample => float.IsFinite(sample.Item)).ToArray();
        if (known.Length < SamplesMin)
            return null;
        var (first, middle, last) = (known[0], known[known.Length / 2], known[^1]);
        return new StorageTrend(
            Slower(Slope(first, middle), Slope(middle, last)),
            ReachFactor * (last.Index - first.Index) * stepSeconds);

        double Slope((int Index, float Item) from, (int Index, float Item) to) =>
            (to.Item - from.Item) / ((to.Index - from.Index) * stepSeconds);
    }

    /// <summary>Null if the data does not grow by that much within the reach.</summary>
    public double? SecondsToGrow(double bytes) =>
        BytesPerSecond > 0 && bytes / BytesPerSecond <= ReachSeconds ? bytes / BytesPerSecond : null;

    /// <summary>Changes in opposite directions are no trend.</summary>
    internal static double Slower(double one, double other) =>
        one * other > 0 ? Math.MinMagnitude(one, other) : 0;
}
