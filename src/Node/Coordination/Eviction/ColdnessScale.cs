using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Rates keys on a scale that is comparable between nodes, and keeps a histogram of the most recent ratings.
/// The coldest keys are evicted first.</summary>
internal sealed class ColdnessScale
{
    public const int Max = 4095;

    /// <summary>With fewer ratings, a hot key could look like the coldest one.</summary>
    private const double RatingsMin = 48;
    private const double RatingsKept = 2048;

    /// <summary>The keys whose use is unknown rate above this, in the order in which they were written.</summary>
    private const int Unknown = 3072;
    private const int CounterMax = 47;

    private readonly float[] _counts = new float[Max + 1];
    private double _total;

    /// <param name="order">The policy.</param>
    /// <param name="use">What the <see cref="AccessTable"/> knows.</param>
    /// <param name="versionsAgo">How far the shard's version has advanced since the key was written.</param>
    /// <param name="ttlMs">The remaining time to live.</param>
    public static int Rate(EvictionOrder order, (long IdleMs, int Counter)? use, long versionsAgo, long ttlMs) =>
        (order, use) switch
        {
            (EvictionOrder.Random, _) => 0,
            (EvictionOrder.SoonestExpiry, _) => Max - Logarithm(ttlMs, steps: 64),
            (_, null) => Unknown + Logarithm(versionsAgo, steps: 16),
            (EvictionOrder.LeastFrequentlyUsed, var (idleMs, counter)) =>
                (64 * Math.Max(0, CounterMax - counter)) + Math.Min(63, Logarithm(idleMs, steps: 2)),
            (_, var (idleMs, _)) => Logarithm(idleMs, steps: 64),
        };

    public void Add(int coldness, int count)
    {
        _counts[coldness] += count;
        _total += count;
    }

    public void Clear()
    {
        Array.Clear(_counts);
        _total = 0;
    }

    /// <summary>The coldness above which the given share of the keys lies, if a random fraction is added to each rating
    /// to break ties. Older ratings fade with each call.</summary>
    public double TakeThreshold(double share)
    {
        if (_total < RatingsMin)
            return double.PositiveInfinity;
        var fading = (float)Math.Min(1, RatingsKept / _total);
        _total = 0;
        foreach (ref var count in _counts.AsSpan())
            _total += count = count < 1e-3f ? 0 : count * fading;
        var wanted = share * _total;
        for (var coldness = Max; coldness >= 0; wanted -= _counts[coldness--])
        {
            if (_counts[coldness] >= wanted)
                return coldness + 1 - (wanted / _counts[coldness]);
        }
        return 0;
    }

    private static int Logarithm(long value, int steps) => (int)(steps * Math.Log2(Math.Max(1, value)));
}
