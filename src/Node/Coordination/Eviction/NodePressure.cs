using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Computes a node's pressure at each tick. It is proportional to the excess over maxmemory, so eviction slows
/// down as the node approaches the limit, and stops there.</summary>
internal sealed class NodePressure(MemoryLimit limit)
{
    /// <summary>An eviction shows in the node's size about this many ticks after it was asked for.</summary>
    private const double LagTicks = 3;

    private const double PressureMax = 0.25;
    private const double BoostMax = 1024;

    /// <summary>Longer than an eviction normally takes to commit. A boost during that wait would evict too much.
    /// </summary>
    private const long PeriodMicros = 200_000;

    private double _boost = 1;
    private long _periodEndMicros;
    private long _storedBefore;
    private bool _hasFallen;
    private bool _haveWritersRun;

    public double Next(long storedBytes, long nowMicros)
    {
        var excess = limit.BytesMax is > 0 and var bytesMax && limit.CanEvict ? storedBytes - bytesMax : 0;
        _hasFallen |= storedBytes < _storedBefore;
        _haveWritersRun |= excess <= limit.SlackBytes;
        _storedBefore = storedBytes;
        if (excess <= 0)
        {
            StartPeriod(boost: 1, nowMicros);
            return 0;
        }
        var pressure = (double)excess / storedBytes * limit.Samples / LagTicks;
        // The boost makes up for shards that have nothing to evict, and for keys that are larger than the excess.
        if (nowMicros >= _periodEndMicros)
        {
            var boost = _hasFallen && _haveWritersRun ? _boost / 2 : _boost * 2;
            StartPeriod(Math.Max(1, Math.Min(boost, Math.Min(BoostMax, PressureMax / pressure))), nowMicros);
        }
        return Math.Min(PressureMax, _boost * pressure);
    }

    private void StartPeriod(double boost, long nowMicros) =>
        (_boost, _periodEndMicros, _hasFallen, _haveWritersRun) = (boost, nowMicros + PeriodMicros, false, false);
}
