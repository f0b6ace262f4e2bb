using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>One copy of a shard. A learner (not a voter) receives writes but does not count for the quorum.</summary>
public readonly record struct ShardReplica(NodeId Node, bool IsVoter);

/// <summary>What clients ask of a shard now, smoothed over the sampling window. Bytes count both directions.</summary>
public readonly record struct ShardDemand(double ReadsPerSecond, double WritesPerSecond, double BytesPerSecond)
{
    public double OpsPerSecond => ReadsPerSecond + WritesPerSecond;

    /// <summary>The part of the reads that followers serve for the clients of their own nodes.</summary>
    public double FollowerReadShare { get; init; }

    public double LeaderReadsPerSecond => ReadsPerSecond * (1 - FollowerReadShare);
}

/// <summary>How far demand is above that of the last decision, and above the mean of the last few.</summary>
public readonly record struct DemandDrift(double SinceLast, double SinceMean);

/// <summary>What is known of one shard, as of the snapshot.</summary>
public sealed record ShardLoad
{
    public required ShardId Id { get; init; }
    public required ImmutableArray<ShardReplica> Replicas { get; init; }

    /// <summary>The leader's node, or <see cref="NodeId.None"/> while nobody leads.</summary>
    public required NodeId Leader { get; init; }

    public long SizeBytes { get; init; }
    public ShardDemand Demand { get; init; }

    /// <summary>Ops/s over so long a time that a forecast may be held against them; null: as <see cref="Demand"/> has
    /// them. The few seconds of that belong to the CPU of the same moment, and say little of the next hour.</summary>
    public double? LatelyOpsPerSecond { get; init; }

    /// <summary>CPU seconds a second that the leader could attribute to this shard; null where it could not.</summary>
    public double? AttributedCpuCores { get; init; }

    /// <summary>What the leader has measured for executing one request, without its connection, its parsing and its
    /// reply. Null if that is not known.</summary>
    public double? ExecutionCpuSeconds { get; init; }

    /// <summary>Demand to come, in ops/s (reads and writes together); null where no series exists yet.</summary>
    public QuantileForecast? Forecast { get; init; }

    /// <summary>Of <see cref="ShardDemand.BytesPerSecond"/>, what every replica receives and stores.</summary>
    public double WrittenBytesPerSecond { get; init; }

    /// <summary>Its part of the <see cref="NodeLoad.Growth"/> of each node that holds it.</summary>
    public double GrowthBytesPerSecond { get; init; }

    /// <summary>How long that growth has lasted; see <see cref="RecentGrowth"/>.</summary>
    public double GrowthSeconds { get; init; } = double.PositiveInfinity;

    /// <summary>What profiles add to the forecast of its size; see <see cref="DeclaredGrowth"/>.</summary>
    public double DeclaredGrowthBytesPerSecond { get; init; }

    public ShardLevels Levels { get; init; } = ShardLevels.None;

    /// <summary>The keys per second that its leader reads from disk.</summary>
    public double DiskReadsPerSecond { get; init; }

    /// <summary>Averaged over several minutes.</summary>
    public double EvictedBytesPerSecond { get; init; }

    /// <summary>Where <see cref="DemandCalibration"/> knows it. Unit: ops/s.</summary>
    public DemandDrift Drift { get; init; }

    /// <summary>The moves that evening out must not undo; see <see cref="DeliberateMove"/>.</summary>
    public ImmutableArray<DeliberateMove> DeliberateMoves { get; init; } = [];

    public EntryNode Entry { get; init; }

    public TenantMix Tenants { get; init; } = TenantMix.None;

    /// <summary>Null if the shard must never be split or merged, nor its reads spread.</summary>
    public ShardLayout? Layout { get; init; }

    internal int VotingFollowers => Replicas.Count(replica => replica.IsVoter) - 1;

    public RequestMix Mix => RequestMix.Of(Demand, WrittenBytesPerSecond);

    internal double PresentOps => LatelyOpsPerSecond ?? Demand.OpsPerSecond;
}
