using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The numbers are stored and never reused.</summary>
public enum ScaleStage : byte
{
    /// <summary>The provider starts nodes, and the controller waits for them to join.</summary>
    Starting = 1,

    /// <summary>The balancer moves shards to the new nodes.</summary>
    Filling = 2,

    Draining = 3,

    /// <summary>The provider stops a removed node, or nodes that never joined.</summary>
    Stopping = 4,
}

/// <summary>A change of the cluster's size to <paramref name="Nodes"/> members.</summary>
public sealed record ScaleOperation(long Id, ScaleStage Stage, int Nodes, string Reason, long StageSinceMs)
{
    /// <summary>The node that leaves, or the number above which nodes are new.</summary>
    public int Node { get; init; }

    /// <summary>The name of the node that leaves.</summary>
    public string? NodeName { get; init; }

    /// <summary>The provider has accepted the request for new nodes.</summary>
    public bool IsRequested { get; init; }

    /// <summary>The replicas on the nodes that are filled or drained. A change counts as progress.</summary>
    public int Replicas { get; init; }

    public long ProgressMs { get; init; }

    /// <summary>The estimate at the start, which the measured time to fill the nodes is compared with.</summary>
    public double FillSeconds { get; init; }

    /// <summary>No node may join before this time, because the provider may be about to stop it.</summary>
    public long ClosedUntilMs { get; init; }
}

public sealed record ClusterSize(long SinceMs, int Nodes);

/// <summary>All that a new controller needs to continue the automatic scaling.</summary>
public sealed record ScalingRecord(long Version, ImmutableList<ClusterSize> Sizes)
{
    public static ScalingRecord Empty { get; } = new(0, []);

    public ScaleOperation? Operation { get; init; }

    /// <summary>The measured time from a request until the nodes have joined.</summary>
    public double? StartupSeconds { get; init; }

    /// <summary>The measured time to fill a node, as a multiple of the estimate from its share of the data.</summary>
    public double? FillFactor { get; init; }

    /// <summary>The last failure, until an operation succeeds or none is needed anymore.</summary>
    public string? Problem { get; init; }

    public int Failures { get; init; }

    /// <summary>The provider is not called before this time.</summary>
    public long RetryAtMs { get; init; }

    /// <summary>No node is drained before this time.</summary>
    public long KeepUntilMs { get; init; }
}

/// <summary>Replaces the scaling record, unless another controller has changed it meanwhile.</summary>
public sealed record SetScaling(long Replaces, ScalingRecord Record, EventFields? Event = null) : MetaCommand;
