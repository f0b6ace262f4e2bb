using System.Text.Json.Serialization;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Recovery;

/// <summary>What one node has of the cluster. It counts every entry in the node's log, because any of them may have
/// been acknowledged.</summary>
internal sealed record SurvivorReport(int Node, ClusterLayout? Layout, SurvivingReplica[] Replicas);

/// <summary>A replica of a shard or of the metadata. It has every write that was acknowledged before
/// <paramref name="LastMs"/>.</summary>
internal sealed record SurvivingReplica(ReplicaReport State, ulong LastTerm, long LastMs)
{
    public bool HasSeal { get; init; }

    /// <summary>The replica needs its parents' records, which a split or merge has not finished copying.</summary>
    public bool IsClosed { get; init; }

    /// <summary>The shards that its intents and decisions wait for.</summary>
    public int[] NamedShards { get; init; } = [];
}

/// <summary>The part of the cluster metadata that a recovery is planned from.</summary>
internal sealed record ClusterLayout(
    ClusterRecord Cluster, NodeRecord[] Nodes, NodeRecord[] Removed, ShardRecord[] Shards, ReshardRecord? Reshard,
    int[] Retired)
{
    public static ClusterLayout? Of(MetaState state) => state.Cluster is not { } cluster ? null : new(
        cluster, [.. state.Nodes.Values], [.. state.Removed.Values],
        [.. state.Shards.Values, .. state.Reshards.Unmapped.Values], state.Reshards.Active,
        [.. state.Reshards.Retired.Keys]);
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, IgnoreReadOnlyProperties = true)]
[JsonSerializable(typeof(SurvivorReport))]
[JsonSerializable(typeof(RecoveryOrder))]
[JsonSerializable(typeof(TraceQuery))]
[JsonSerializable(typeof(TraceReport))]
internal sealed partial class RecoveryJson : JsonSerializerContext;
