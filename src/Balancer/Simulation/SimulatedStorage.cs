using System.Collections.Immutable;

namespace ShardStore.Balancer.Simulation;

/// <summary>The disks and caches of one lane. Syncs are noisy, and copies and checkpoints delay them. A cache keeps
/// the keys of a shard for as long as the fullest of its nodes can.</summary>
internal sealed class SimulatedStorage(SimulatedCluster cluster, SimulatedPlacement placement, MovesUnderWay moves)
{
    private const double SyncMs = 2, SlowSyncMs = 50, SyncSpread = 0.5;
    private const double UsualBytesPerSecond = 3e6, BusyBytesPerSecond = 60e6;

    /// <summary>A copy or a checkpoint delays syncs by this factor.</summary>
    private const double BusyFactor = 30;
    private const int CheckpointEverySeconds = 300, CheckpointSeconds = 15;

    /// <summary>A cache is impaired if it evicts this many times as fast as the whole cluster, for its size.</summary>
    private const double TurnoverFactorMax = 1.3;

    private readonly ClusterDesign _design = cluster.Design;
    private readonly bool[] _isSlow = new bool[cluster.Design.Nodes];
    private readonly SlowDisks? _found =
        cluster.Events.Any(happened => happened.Kind == ClusterEventKind.SlowDisk) ? new() : null;

    private double[] _evicted = [];

    /// <summary>False for an event that is not about a disk.</summary>
    public bool TryApply(ClusterEvent happened)
    {
        if (happened.Kind is not (ClusterEventKind.SlowDisk or ClusterEventKind.DiskRecovers))
            return false;
        _isSlow[happened.Node] = happened.Kind == ClusterEventKind.SlowDisk;
        return true;
    }

    /// <summary>Lets a tick pass, and notes the nodes whose storage has hurt their clients in it.</summary>
    public void Advance(TickDemand tick, bool[] isImpaired)
    {
        Array.Clear(isImpaired);
        if (_design.CacheBytes.Length > 0)
            Evict(tick.Ops, isImpaired);
        if (_found is null)
            return;
        for (var second = 0; second < tick.Seconds; second++)
        {
            var now = (tick.NowMs / 1000) + second;
            _found.Observe(
                [.. Enumerable.Range(0, _design.Nodes).Where(placement.IsUp).Select(node => Sample(node, now, second))],
                1000 * now);
        }

        foreach (var leader in Enumerable.Range(0, placement.Shards).Select(placement.Leader).Where(node => node >= 0))
            isImpaired[leader] |= _isSlow[leader];
    }

    /// <summary>Adds what a controller would know about the disks and caches.</summary>
    public ClusterSnapshot Describe(ClusterSnapshot snapshot) => _found is null && _evicted.Length == 0 ? snapshot
        : snapshot with
        {
            Nodes = ImmutableArray.CreateRange(snapshot.Nodes, node => node with
            {
                HasSlowDisk = _found?.Found.Any(disk => disk.Node == node.Id) == true,
                CacheBytes = _design.CacheBytes.ElementAtOrDefault(node.Id.Value - 1),
            }),
            Shards = ImmutableArray.CreateRange(snapshot.Shards, shard => shard with
            {
                EvictedBytesPerSecond = _evicted.ElementAtOrDefault(shard.Id.Value - 1),
            }),
        };

    private DiskSample Sample(int node, long now, int secondOfTick)
    {
        var isCopying = secondOfTick < moves.CopySeconds[node];
        var isBusy = isCopying
            || (now + (node * CheckpointEverySeconds / _design.Nodes)) % CheckpointEverySeconds < CheckpointSeconds;
        var noise = Math.Exp(SyncSpread * SeededDraw.Normal(SeededDraw.Mix(_design.Seed + 1, node, now)));
        return new DiskSample(
            new NodeId(node + 1), (_isSlow[node] ? SlowSyncMs : 0) + (SyncMs * noise * (isBusy ? BusyFactor : 1)),
            isBusy ? BusyBytesPerSecond : UsualBytesPerSecond, IsExcused: isCopying);
    }

    private void Evict(double[] ops, bool[] isImpaired)
    {
        _evicted = [.. ops.Select((rate, shard) => rate * placement.Traits(shard).WrittenBytes)];
        var turnovers = new double[_design.Nodes];
        for (var shard = 0; shard < ops.Length; shard++)
        {
            foreach (var node in placement.Replicas(shard).Select(replica => replica.Node.Value - 1))
                turnovers[node] += _evicted[shard] / _design.CacheBytes[node];
        }

        for (var shard = 0; shard < ops.Length; shard++)
        {
            var fastest = placement.Replicas(shard).Max(replica => (double?)turnovers[replica.Node.Value - 1]);
            if (fastest is > 0 and { } rate)
                placement.Change(shard, placement.Traits(shard) with { SizeBytes = (long)(_evicted[shard] / rate) });
        }

        var mean = turnovers.Zip(_design.CacheBytes, (rate, bytes) => rate * bytes).Sum() / _design.CacheBytes.Sum();
        for (var node = 0; node < turnovers.Length; node++)
            isImpaired[node] = turnovers[node] > TurnoverFactorMax * mean;
    }
}
