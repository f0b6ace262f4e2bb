using ShardStore.Engine;

namespace ShardStore.Node.Shards.Serving;

/// <summary>The recent periods in which a shard may have been unable to commit, as one replica has seen them. No
/// delivery can be confirmed then, so they do not count toward its timeout. All the time before the replica was opened
/// is such a period. Times are monotonic microseconds.</summary>
internal sealed class ShardOutages(long openedMicros)
{
    private readonly List<(long From, long To)> _periods = [(long.MinValue / 2, openedMicros)];

    /// <summary>Adds a period that ends now.</summary>
    public void Add(long fromMicros, long nowMicros)
    {
        for (; _periods.Count > 0 && _periods[^1].To >= fromMicros; _periods.RemoveAt(_periods.Count - 1))
            fromMicros = Math.Min(fromMicros, _periods[^1].From);
        _periods.Add((fromMicros, nowMicros));
        Forget(nowMicros);
    }

    /// <summary>How long ago a delivery must have expired for the shard to have been available for its whole timeout.
    /// </summary>
    public long DeliveryDelayMs(long nowMicros)
    {
        Forget(nowMicros);
        return _periods.Sum(static period => period.To - period.From) / 1000;
    }

    /// <summary>Drops the periods after which the shard has been available for a whole timeout.</summary>
    private void Forget(long nowMicros)
    {
        var (availableMicros, untilMicros, count) = (0L, nowMicros, _periods.Count);
        for (; count > 0; untilMicros = _periods[--count].From)
        {
            availableMicros += untilMicros - _periods[count - 1].To;
            if (availableMicros >= Deliveries.TimeoutMs * 1000)
                break;
        }
        _periods.RemoveRange(0, count);
    }
}
