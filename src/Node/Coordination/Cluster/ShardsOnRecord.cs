using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>What the meta group says of the shards, as all loops of a node read it. Empty until the cluster is founded.
/// </summary>
/// <param name="Shards">By id, including those of a split or merge that are not in the slot map.</param>
/// <param name="Moving">Ids of those in a migration.</param>
/// <param name="NextReplica">Replicas with lower numbers have existed.</param>
public sealed record ShardsOnRecord(
    ImmutableSortedDictionary<int, ShardRecord> Shards, ImmutableHashSet<int> Moving, ulong NextReplica)
{
    public static readonly ShardsOnRecord None = new(ImmutableSortedDictionary<int, ShardRecord>.Empty, [], 0);

    /// <summary>This node's name, as people know it.</summary>
    public string NodeName { get; init; } = "";

    /// <summary>The members by number.</summary>
    public ImmutableDictionary<int, NodeRecord> Nodes { get; init; } = ImmutableDictionary<int, NodeRecord>.Empty;

    public NodePlaces Places { get; init; } = new(ImmutableDictionary<int, NodeRecord>.Empty, policy: null);

    /// <summary>At least as new as what this node had seen before it was started. An older state, on its way through
    /// replay, names replicas that are retired.</summary>
    public bool IsCurrent { get; init; }

    /// <summary>The <see cref="CommandLevel"/> that all members have reached.</summary>
    public int Level { get; init; }

    /// <summary>Why each replica that a migration creates is needed.</summary>
    public ImmutableDictionary<ulong, CopyPurpose> Copies { get; init; } = [];

    /// <summary>The split or merge in progress.</summary>
    public ReshardRecord? Reshard { get; init; }

    /// <summary>A shard up to this id that is not on record is gone for good.</summary>
    public int LastShard { get; init; }

    public ChangeCatalog Changes { get; init; } = ChangeCatalog.Empty;

    /// <inheritdoc cref="ClusterRecord.Recoveries"/>
    public int Recoveries { get; init; }

    public static ShardsOnRecord Of(MetaState state, int node) => state.Cluster is not { } cluster
        ? None
        : new ShardsOnRecord(
            state.Shards.SetItems(state.Reshards.Unmapped),
            [.. state.ActiveMigrations.Select(migration => migration.Shard)], cluster.NextReplica)
        {
            NodeName = state.Nodes.GetValueOrDefault(node)?.Name ?? "",
            Nodes = state.Nodes.ToImmutableDictionary(),
            Places = new NodePlaces(state.Nodes.ToImmutableDictionary(), state.Policy),
            Level = state.Level,
            Copies = MoveRecords.Purposes(state),
            Reshard = state.Reshards.Active,
            LastShard = state.LastShard,
            Changes = ChangeStreamLedger.CatalogOf(cluster),
            Recoveries = cluster.Recoveries,
        };
}
