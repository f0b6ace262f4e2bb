namespace ShardStore.Balancer;

/// <summary>The growth of a shard in the last minute, which guards against a sudden filling that no forecast expects.
/// </summary>
/// <param name="Bytes">The size at the end of the last window.</param>
/// <param name="AtMs">The end of the last window.</param>
public readonly record struct RecentGrowth(long Bytes, long AtMs)
{
    private const long WindowMs = 30_000;

    /// <summary>Growth that is this many times as fast as before has another cause, and its own duration.</summary>
    private const double NewFactor = 2;

    /// <summary>The slower of the last two windows, because one large write is no trend. It is never negative.
    /// </summary>
    public double BytesPerSecond { get; private init; }

    /// <summary>How long the shard has been growing at about this rate.</summary>
    public double Seconds { get; private init; }

    private double LastWindowPerSecond { get; init; }

    public RecentGrowth Next(long bytes, long nowMs)
    {
        if (nowMs - AtMs < WindowMs)
            return this;
        var seconds = (nowMs - AtMs) / 1000.0;
        var perSecond = Math.Max(0, bytes - Bytes) / seconds;
        var lasting = Math.Min(perSecond, LastWindowPerSecond);
        return new RecentGrowth(bytes, nowMs)
        {
            LastWindowPerSecond = perSecond,
            BytesPerSecond = lasting,
            Seconds = seconds + (lasting > NewFactor * BytesPerSecond ? seconds : Seconds),
        };
    }
}
