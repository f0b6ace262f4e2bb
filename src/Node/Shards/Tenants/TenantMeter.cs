using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Shards.Tenants;

/// <summary>Counts one tenant's requests on one loop. Units are counted once, on the node that the client is connected
/// to. Only the loop writes, any thread may read, and the counts only grow.</summary>
public sealed class TenantMeter
{
    private long[] _unitsByShard = [];
    private long _served;
    private long _delayed;
    private long _refused;
    private long _delayMicros;

    public LatencyHistogram Latency { get; } = new();

    public TenantCounts Counts => new(
        Volatile.Read(ref _served), Volatile.Read(ref _delayed), Volatile.Read(ref _refused),
        Volatile.Read(ref _delayMicros));

    /// <summary>Indexed by the id of the shard.</summary>
    internal ReadOnlySpan<long> UnitsByShard => Volatile.Read(ref _unitsByShard);

    /// <param name="shard">Its id, or 0 if the request went to none or to several.</param>
    /// <param name="units">Including those that were delayed before.</param>
    public void AddServed(int shard, long units)
    {
        Volatile.Write(ref _served, _served + units);
        if (shard <= 0)
            return;
        if (shard >= _unitsByShard.Length)
            Array.Resize(ref _unitsByShard, 2 * shard);
        _unitsByShard[shard] += units;
    }

    /// <summary>Records a deliberate delay, and the units that had to wait for its end.</summary>
    public void AddDelayed(long units, long micros)
    {
        Volatile.Write(ref _delayed, _delayed + units);
        Volatile.Write(ref _delayMicros, _delayMicros + micros);
    }

    public void AddRefused(long units) => Volatile.Write(ref _refused, _refused + units);
}

/// <summary>The sums of a <see cref="TenantMeter"/>. All but the last are in units.</summary>
public readonly record struct TenantCounts(long Served, long Delayed, long Refused, long DelayMicros)
{
    public static TenantCounts Of(Tenant tenant) => tenant.Meters.Select(meter => meter.Counts).Aggregate(
        default(TenantCounts),
        (sum, more) => new(
            sum.Served + more.Served, sum.Delayed + more.Delayed, sum.Refused + more.Refused,
            sum.DelayMicros + more.DelayMicros));
}
