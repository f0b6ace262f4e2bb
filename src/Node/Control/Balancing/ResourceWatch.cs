using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>What nodes use, have and grow by of all but their CPU. Owned by one caller at a time.</summary>
internal sealed class ResourceWatch(ClusterTelemetry telemetry)
{
    /// <summary>Rates are the median of so many seconds, as the CPU is: more would lag behind demand.</summary>
    private const int RateSeconds = CpuSmoothing.Over;

    /// <summary>The files of stores that are much smaller than this say little about the space that data needs.
    /// </summary>
    private const double SmallStoresBytes = 1 << 30;

    private double _diskPerStoredByte = 1;
    private Dictionary<int, Queue<NodeUtilization>> _seconds = [];

    // By shard, not by node: a copy that arrives is no growth.
    private readonly Dictionary<int, RecentGrowth> _sizes = [];
    private readonly Dictionary<int, double> _growth = [];

    /// <summary>Each second.</summary>
    public void Observe(MetaView view, long nowMonotonicMs)
    {
        _seconds = view.Nodes.ToDictionary(node => node.Number, node => _seconds.GetValueOrDefault(node.Number, []));
        foreach (var (node, seconds) in _seconds)
        {
            seconds.Enqueue(telemetry.Node(node)?.Utilization ?? default);
            if (seconds.Count > RateSeconds)
                seconds.Dequeue();
        }
        MeasureGrowth(view, nowMonotonicMs);
        var sized = view.Nodes.Select(node => telemetry.Node(node.Number)?.Utilization ?? default)
            .Where(node => node.DiskBytes > 0).ToList();
        _diskPerStoredByte = (SmallStoresBytes + sized.Sum(node => (double)node.DiskBytes))
            / (SmallStoresBytes + sized.Sum(node => (double)node.StoredBytes));
        _growth.Clear();
        foreach (var shard in view.Map.Shards)
        {
            foreach (var replica in shard.Replicas)
                _growth[replica.Node] = _growth.GetValueOrDefault(replica.Node) + GrowthOf(shard.Id);
        }
    }

    /// <summary>Unit: bytes/s.</summary>
    public double GrowthOf(int shard) => _sizes.GetValueOrDefault(shard).BytesPerSecond;

    /// <inheritdoc cref="RecentGrowth.Seconds"/>
    public double GrowthSecondsOf(int shard) => _sizes.GetValueOrDefault(shard).Seconds;

    /// <param name="load">With what the node's last sample says.</param>
    /// <param name="limits">Null until the node has reported them.</param>
    /// <param name="fillMax">Share of memory that counts as full.</param>
    public NodeLoad Complete(NodeLoad load, NodeLimits? limits, double fillMax)
    {
        if (limits is null || load.State == NodeState.Down || telemetry.Node(load.Id.Value) is not { } known)
            return load;
        var (used, growth) = (known.Utilization, _growth.GetValueOrDefault(load.Id.Value));
        // Of a disk it has what it stores and what is free: no move cures what others have put there.
        var free = ((1 - used.DiskShare) * (double)limits.DiskBytes) - limits.DiskReserveBytes;
        // The planner counts the sizes of shards, so free space is converted into the live data that fits into it.
        var disk = used.StoredBytes + (used.IsDiskLow ? 0 : Math.Max(0, free) / _diskPerStoredByte);
        var memory = used.MemoryShare > 0 ? used.MemoryBytes / (double)used.MemoryShare : 0;
        // Beyond their budget stores grow on disk alone.
        var mayFill = used.MemoryBytes + Math.Max(0, limits.StoreMemoryBytes - used.StoredBytes) > fillMax * memory;
        return load with
        {
            Utilization = load.Utilization with { Disk = disk > 0 ? used.StoredBytes / disk : 1 },
            Used = load.Used with
            {
                DiskBytes = used.StoredBytes,
                DiskWriteBytesPerSecond = Median(load.Id, second => second.DiskWriteBytesPerSecond),
                NetworkBytesPerSecond = Median(
                    load.Id, second => second.NetworkInBytesPerSecond + second.NetworkOutBytesPerSecond),
            },
            Capacity = new ResourceAmounts(0, memory, disk, limits.NetworkBytesPerSecond)
            {
                DiskWriteBytesPerSecond = limits.DiskWriteBytesPerSecond,
            },
            HasBoundedMemory = !mayFill,
            Growth = new ResourceAmounts(0, mayFill ? growth : 0, growth, 0),
        };
    }

    private double Median(NodeId node, Func<NodeUtilization, float> rate) =>
        _seconds.TryGetValue(node.Value, out var seconds)
            ? seconds.Select(rate).Order().ElementAt(seconds.Count / 2)
            : 0;

    /// <summary>Each shard from the moment that its size is first heard.</summary>
    private void MeasureGrowth(MetaView view, long nowMs)
    {
        foreach (var shard in view.Map.Shards)
        {
            if (telemetry.Demand(shard.Id)?.Demand.SizeBytes is not { } bytes)
                _sizes.Remove(shard.Id);
            else if (!_sizes.TryAdd(shard.Id, new RecentGrowth(bytes, nowMs)))
                _sizes[shard.Id] = _sizes[shard.Id].Next(bytes, nowMs);
        }
    }
}
