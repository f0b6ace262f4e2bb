using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Follows maxmemory, evictions, disk reads and slow disks. Every node runs it, so a new controller does not
/// send leaders back to a slow disk. Owned by one caller at a time.</summary>
internal sealed class StorageWatch(ClusterTelemetry telemetry)
{
    /// <summary>A new leader has a cold cache. Its misses say nothing about the shard for this long.</summary>
    private const long WarmUpMs = 60_000;

    /// <summary>The lengths of the moving averages. Evictions come in waves, and evening them out takes copies.
    /// </summary>
    private const int ReadSeconds = 10;
    private const int EvictionSeconds = 600;

    /// <summary>Above this, a thread may wait for the CPU in the middle of a sync.</summary>
    private const double CpuShareMax = 0.9;

    private readonly SlowDisks _slowDisks = new();
    private Dictionary<int, NodeTrack> _nodes = [];
    private Dictionary<int, ShardTrack> _shards = [];

    /// <summary>Each second.</summary>
    public void Observe(MetaView view, long nowMs)
    {
        _shards = view.Map.Shards.ToDictionary(
            shard => shard.Id,
            shard => _shards.GetValueOrDefault(shard.Id).Next(shard, telemetry.Demand(shard.Id)?.Demand, nowMs));
        var warming = _shards.Values.Where(shard => nowMs < shard.WarmAtMs).Select(shard => shard.Leader).ToHashSet();
        var (copying, samples, nodes) = (Copying(view), new List<DiskSample>(), new Dictionary<int, NodeTrack>());
        foreach (var node in view.Nodes.Select(node => node.Number))
        {
            if (telemetry.Node(node) is not { } known || known.IsDown(nowMs))
                continue;
            var (used, last) = (known.Utilization, _nodes.GetValueOrDefault(node));
            samples.Add(new DiskSample(
                new NodeId(node), used.Sequence == last.Sequence ? 0 : used.Storage.SyncMicrosMean / 1000.0,
                used.DiskReadBytesPerSecond + used.DiskWriteBytesPerSecond,
                IsExcused: copying.Contains(node) || used.CpuShare > CpuShareMax));
            // Without a measurement, the planner adds up what the node's shards read when their caches were warm.
            nodes[node] = new NodeTrack(
                used.Sequence,
                warming.Contains(node) ? default : last.Reads.With(used.Storage.DiskReadsPerSecond, ReadSeconds));
        }
        _nodes = nodes;
        _slowDisks.Observe(samples, nowMs);
        telemetry.SlowDisks = _slowDisks.Found;
    }

    /// <param name="load">What <see cref="ResourceWatch"/> has completed.</param>
    public NodeLoad Complete(NodeLoad load)
    {
        if (load.State == NodeState.Down || telemetry.Node(load.Id.Value)?.Utilization.Storage is not { } storage)
            return load;
        return load with
        {
            Used = load.Used with
            {
                MaxMemoryBytes = storage.CountedBytes,
                DiskReadsPerSecond = _nodes.GetValueOrDefault(load.Id.Value).Reads.Value,
            },
            Capacity = load.Capacity with
            {
                MaxMemoryBytes = storage.Evicts ? 0 : storage.MaxMemoryBytes,
                DiskReadsPerSecond = storage.DiskReadsMax,
            },
            Growth = load.Growth with { MaxMemoryBytes = load.Growth.DiskBytes },
            CacheBytes = storage.Evicts ? storage.MaxMemoryBytes : 0,
            HasSlowDisk = telemetry.SlowDisks.Any(disk => disk.Node == load.Id),
        };
    }

    public ShardLoad Complete(ShardLoad load)
    {
        var track = _shards.GetValueOrDefault(load.Id.Value);
        return load with
        {
            DiskReadsPerSecond = load.Demand.OpsPerSecond * track.Reads.Value / Math.Max(1, track.Ops.Value),
            EvictedBytesPerSecond = track.Evicted.Value,
        };
    }

    /// <summary>The nodes that send or receive a replica, or copy one for a split or merge.</summary>
    private static HashSet<int> Copying(MetaView view)
    {
        var resharding = (view.Reshards.Active?.Shards ?? []).ToHashSet();
        var moves = view.Active.Where(move => move.Kind.CopiesData()).ToArray();
        return
        [
            .. moves.Select(move => move.To),
            .. view.Map.Shards.Where(shard => moves.Any(move => move.Shard == shard.Id)).Select(s => s.LeaderNode),
            .. view.Map.Shards.Where(shard => resharding.Contains(shard.Id))
                .SelectMany(shard => shard.Replicas).Select(replica => replica.Node),
        ];
    }

    private readonly record struct NodeTrack(uint Sequence, Mean Reads);

    private readonly record struct ShardTrack(int Leader, long WarmAtMs, Mean Ops, Mean Reads, Mean Evicted)
    {
        public ShardTrack Next(ShardEntry shard, Shards.Telemetry.ShardDemand? known, long nowMs)
        {
            var next = shard.LeaderNode == 0 || shard.LeaderNode == Leader ? this
                : this with { Leader = shard.LeaderNode, WarmAtMs = Ops.Count == 0 ? 0 : nowMs + WarmUpMs };
            if (known is not { } demand)
                return next;
            next = next with { Evicted = Evicted.With(demand.EvictedBytesPerSecond, EvictionSeconds) };
            return nowMs < next.WarmAtMs ? next : next with
            {
                Ops = Ops.With(demand.ReadsPerSecond + demand.WritesPerSecond, ReadSeconds),
                Reads = Reads.With(demand.DiskReadsPerSecond, ReadSeconds),
            };
        }
    }

    /// <summary>The mean of the first samples, which then becomes an exponential moving average.</summary>
    private readonly record struct Mean(double Value, int Count)
    {
        public Mean With(double sample, int countMax)
        {
            var count = Math.Min(Count + 1, countMax);
            return new Mean(Value + ((sample - Value) / count), count);
        }
    }
}
