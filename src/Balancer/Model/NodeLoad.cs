using System.Collections.Immutable;

namespace ShardStore.Balancer;

public enum NodeState : byte
{
    Active = 1,
    /// <summary>Serves what it has, takes nothing new, and is being emptied.</summary>
    Draining = 2,
    /// <summary>Not heard of for longer than the failure time-out. Its replicas count as lost.</summary>
    Down = 3,
}

/// <summary>Use as a fraction of what the node has: 1.0 is all of it. CPU may exceed 1.0 where capacity is a
/// configured share of the machine.</summary>
public readonly record struct ResourceFractions(double Cpu, double Memory, double Disk, double Network);

/// <summary>Use in absolute units: cores, bytes, bytes, bytes a second.</summary>
public readonly record struct ResourceAmounts(
    double CpuCores, double MemoryBytes, double DiskBytes, double NetworkBytesPerSecond)
{
    public double DiskWriteBytesPerSecond { get; init; }
    public double MaxMemoryBytes { get; init; }
    public double DiskReadsPerSecond { get; init; }

    public double this[Resource resource] => resource switch
    {
        Resource.Cpu => CpuCores,
        Resource.Memory => MemoryBytes,
        Resource.DiskSpace => DiskBytes,
        Resource.DiskWrites => DiskWriteBytesPerSecond,
        Resource.MaxMemory => MaxMemoryBytes,
        Resource.DiskReads => DiskReadsPerSecond,
        _ => NetworkBytesPerSecond,
    };
}

/// <summary>What one node reports, as of the snapshot.</summary>
public sealed record NodeLoad
{
    public required NodeId Id { get; init; }
    public required double CapacityCores { get; init; }
    public NodeState State { get; init; } = NodeState.Active;

    /// <summary>Its event loops, or 0 if it has not reported them. A shard runs on one loop.</summary>
    public int Loops { get; init; }

    /// <summary>The Raft entries that its replicas apply, or 0 if it does not report them.</summary>
    public double LogEntriesPerSecond { get; init; }

    /// <summary>An operator wants it empty, whether it is up or down.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>An operator is about to stop it for a while: it hands over its leaderships and receives nothing, and
    /// its replicas are not rebuilt elsewhere.</summary>
    public bool InMaintenance { get; init; }

    /// <summary>Its process has just started, and uses CPU to compile code and to load its data.</summary>
    public bool IsStarting { get; init; }

    /// <summary>See <see cref="NodeSpeeds"/>. All amounts of cores in the snapshot already include it.</summary>
    public double Speed { get; init; } = 1;

    public EntryLoad Entry { get; init; }

    /// <summary>Time since the controller last knew it to work.</summary>
    public double SilentSeconds { get; init; }

    /// <summary>What explanations call it. If it is empty, they use the id.</summary>
    public string Name { get; init; } = "";

    public string Zone { get; init; } = "";

    /// <summary>Groups zones. All nodes of a zone have the same region, which is empty if none is configured.</summary>
    public string Region { get; init; } = "";

    public ResourceFractions Utilization { get; init; }
    public ResourceAmounts Used { get; init; }

    /// <summary>What it has beside <see cref="CapacityCores"/>; 0: no limit is known, and none is planned.</summary>
    public ResourceAmounts Capacity { get; init; }

    /// <summary>The maxmemory of a node that evicts keys, or 0. It is no capacity, because a cache is meant to be full.
    /// </summary>
    public double CacheBytes { get; init; }

    /// <summary>See <see cref="SlowDisks"/>.</summary>
    public bool HasSlowDisk { get; init; }

    /// <summary>It is unreachable, or has failed repeatedly and has not worked for long enough since.</summary>
    public bool IsUnstable { get; init; }

    /// <summary>What its used memory and disk space have grown by each second in the last minute.</summary>
    public ResourceAmounts Growth { get; init; }

    /// <summary>Its stores reach their budget before its memory is full, and grow only on disk from there.</summary>
    public bool HasBoundedMemory { get; init; }

    /// <summary>Cores that no shard explains, where <see cref="LoadCalibration"/> knows them; may be negative where the
    /// shards' costs explain too much. The planner takes it while the node settles after a move; else, and where it is
    /// null, what this snapshot's own numbers leave.</summary>
    public double? BackgroundCores { get; init; }

    /// <summary>The same of the last seconds alone, each held against the demand of its own second: it knows what an op
    /// costs now, and no rise of demand makes it late. Null where only smoothed CPU is known; then that is held against
    /// the demand of now.</summary>
    public double? LatelyUnexplainedCores { get; init; }

    /// <summary>Sigma by which that changes from second to second; 0 where it is not known.</summary>
    public double NoiseCores { get; init; }

    /// <summary>CPU fractions of the last samples, oldest first, each already smoothed by the sampler. A reactive
    /// decision asks that all of them agree. Give twice the policy's agreeing
    /// samples. Empty where the node has just joined.</summary>
    public ImmutableArray<double> RecentCpu { get; init; } = [];

    /// <summary>The requests that pile up on it, as a share of those that it serves. It is 0 unless the node is
    /// saturated. See <see cref="UnservedDemand"/>.</summary>
    public double UnservedShare { get; init; }

    /// <summary>Its mean CPU fraction over the last half minute, or since its last move. Null if that is too short.
    /// </summary>
    public double? UsualCpu { get; init; }

    /// <summary>By how much its present CPU fraction is above the usual one, which may be chance.</summary>
    internal double CpuSurge => UnservedShare > 0 ? 0 : Utilization.Cpu - UsualCpu ?? 0;

    /// <summary>Whether its CPU shows what its requests cost.</summary>
    internal bool IsSteady => State != NodeState.Down && !IsStarting;

    /// <summary>The part of the cores that no request explains which will last. The work of a start does not.</summary>
    internal double Lasting(double unexplainedCores, CostModel costs) =>
        IsStarting ? Math.Min(unexplainedCores, costs.IdleCores) : unexplainedCores;
}
