namespace ShardStore.Balancer.Simulation;

/// <summary>Clusters in which storage is the limit, and not the CPU.</summary>
internal static class StorageLimits
{
    /// <summary>The part of the cluster's storage that is used when scoring begins, and when it ends.</summary>
    private const double FirstFill = 0.3, LastFill = 0.8;

    /// <summary>The part of the cluster's capacity for disk reads that is used.</summary>
    private const double ReadLoad = 0.6;

    public static ClusterRules Rules(ClusterRules rules) => rules with { SizeSpread = 0.2 };

    /// <summary>The first node has half the maxmemory of the others.</summary>
    public static (ClusterDesign, ShardChanges) MaxMemory(ClusterDesign design, DemandTable demand) =>
        Growing(design, demand, Sizes(design, first: 0.5), bytes => new ResourceAmounts { MaxMemoryBytes = bytes });

    /// <summary>The first node has twice the disk space of the others.</summary>
    public static (ClusterDesign, ShardChanges) Disks(ClusterDesign design, DemandTable demand) =>
        Growing(design, demand, Sizes(design, first: 2), bytes => new ResourceAmounts { DiskBytes = bytes });

    /// <summary>The first node has half the maxmemory of the others, and all of them evict.</summary>
    public static (ClusterDesign, ShardChanges) Cache(ClusterDesign design, DemandTable demand)
    {
        var shards = Array.ConvertAll(
            design.Shards, shard => shard with { WrittenBytes = (1 - shard.ReadShare) * ShardTraits.BytesPerOp });
        return (design with { Shards = shards, CacheBytes = Sizes(design, first: 0.5) }, Unchanging(demand));
    }

    /// <summary>Only the shards that the first two nodes lead at first are too large for their memory.</summary>
    public static (ClusterDesign, ShardChanges) DiskReads(ClusterDesign design, DemandTable demand)
    {
        ShardTraits[] shards =
            [.. design.Shards.Select((shard, i) => shard with { MissShare = design.Placement[i][0] < 2 ? 0.2 : 0 })];
        var (reads, _) = demand.ScoredSums([.. shards.Select(
            (shard, i) => shard.MissShare * (1 + ((design.Placement[i].Length - 1) * (1 - shard.ReadShare))))]);
        var disk = new ResourceAmounts { DiskReadsPerSecond = reads / design.Nodes / ReadLoad };
        return (design with { Shards = shards, Capacities = [.. Enumerable.Repeat(disk, design.Nodes)] },
            Unchanging(demand));
    }

    private static (ClusterDesign, ShardChanges) Growing(
        ClusterDesign design, DemandTable demand, double[] room, Func<double, ResourceAmounts> capacity)
    {
        var sizes = Array.ConvertAll(design.Shards, shard => Enumerable.Range(-demand.HistorySteps, demand.Steps + 1)
            .Select(step => double.Lerp(FirstFill, LastFill, Math.Max(0.0, step) / demand.ScoredSteps))
            .Select(fill => (float)(fill * shard.SizeBytes)).ToArray());
        return (design with { Capacities = [.. room.Select(capacity)] },
            new ShardChanges(new RequestMix[]?[sizes.Length], sizes));
    }

    /// <summary>Storage for each node that the drawn shards would just fill, with the first node's as a multiple of
    /// the others'.</summary>
    private static double[] Sizes(ClusterDesign design, double first)
    {
        var each = design.Shards.Select((shard, i) => (double)shard.SizeBytes * design.Placement[i].Length).Sum()
            / (design.Nodes - 1 + first);
        return [first * each, .. Enumerable.Repeat(each, design.Nodes - 1)];
    }

    private static ShardChanges Unchanging(DemandTable demand) =>
        new(new RequestMix[]?[demand.Shards], new float[]?[demand.Shards]);
}
