using System.Collections.Immutable;

namespace ShardStore.Balancer.Simulation;

/// <summary>The cluster that demand meets: what nodes can, what an op of each shard truly costs, and where shards lie
/// at first. Nodes and shards by index from 0.</summary>
public sealed record ClusterDesign
{
    public required ulong Seed { get; init; }

    /// <summary>Unit: cores.</summary>
    public required double[] CapacityCores { get; init; }

    /// <summary>Used whatever clients ask. Unit: cores.</summary>
    public required double[] IdleCores { get; init; }

    /// <summary>Each node's disk space, maxmemory, disk reads and writes, and network, where 0 is no limit. Empty: only
    /// the CPU is limited.</summary>
    public ResourceAmounts[] Capacities { get; init; } = [];

    /// <summary>The work that a core of each node does, relative to the costs of the shards. If it is empty, all nodes
    /// have a speed of 1. The planner has to learn it.</summary>
    public double[] Speeds { get; init; } = [];

    /// <summary>Null if all clients talk to the leaders directly.</summary>
    public SimulatedEntry? Entry { get; init; }

    /// <summary>Each node's maxmemory in a cluster that evicts keys. Empty: it does not.</summary>
    public double[] CacheBytes { get; init; } = [];

    /// <summary>Of each node; empty: all are in one without a name.</summary>
    public string[] Zones { get; init; } = [];

    /// <summary>The region of each node. If it is empty, all are in one without a name.</summary>
    public string[] Regions { get; init; } = [];

    /// <summary>If there are none, distance is neither simulated nor scored.</summary>
    public ImmutableArray<ZoneLink> Links { get; init; } = [];

    public required ShardTraits[] Shards { get; init; }

    /// <summary>Nodes of each shard's replicas, the leader first.</summary>
    public required int[][] Placement { get; init; }

    /// <summary>If it is not empty, the cluster starts with these shards instead, which divide the slots of
    /// <see cref="Shards"/> evenly.</summary>
    public int[][] InitialPlacement { get; init; } = [];

    /// <summary>The replicas that each shard should have; with 0, those that it has at first.</summary>
    public int ReplicaCount { get; init; }

    /// <summary>The slots of each shard, whose loads are drawn from the seed. With 0, no shard is ever split, whatever
    /// the policy says: a model of a real cluster must not invent its slots.</summary>
    public int SlotsPerShard { get; init; }

    /// <summary>What one node can send, and at the same time receive. Unit: bytes/s.</summary>
    public double LinkBytesPerSecond { get; init; } = 125e6;

    public int Nodes => CapacityCores.Length;

    public string RegionOf(int node) => Regions.Length > 0 ? Regions[node] : "";

    public double SpeedOf(int node) => Speeds.Length > 0 ? Speeds[node] : 1;
}

/// <summary>What is true of one shard, whatever the planner believes.</summary>
/// <param name="SizeBytes">On the wire; compression is left out.</param>
/// <param name="ReadShare">Of its ops.</param>
/// <param name="LeaderCoresPerOp">Unit: CPU seconds an op, at its mix of reads and writes.</param>
/// <param name="FollowerCoresPerOp">The same on a follower.</param>
public readonly record struct ShardTraits(
    long SizeBytes, double ReadShare, double LeaderCoresPerOp, double FollowerCoresPerOp)
{
    /// <summary>Key, value and protocol of an op.</summary>
    public const double BytesPerOp = 200;

    /// <inheritdoc cref="RequestMix.Bytes"/>
    public double Bytes { get; init; } = BytesPerOp;

    /// <inheritdoc cref="RequestMix.WrittenBytes"/>
    public double WrittenBytes { get; init; }

    /// <summary>The part of its requests whose key has to be read from disk.</summary>
    public double MissShare { get; init; }

    public RequestMix Mix => new(1 - ReadShare, Bytes, WrittenBytes);

    public ShardDemand Demand(double ops) => new(ops * ReadShare, ops * (1 - ReadShare), ops * Bytes);
}
