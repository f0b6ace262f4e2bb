using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>A copy of what the controller and the admin API need of the meta group, taken on the loop.</summary>
public sealed record MetaView
{
    public required bool IsLeader { get; init; }
    public required int LeaderNode { get; init; }

    /// <summary>The nodes that vote on the metadata.</summary>
    public IReadOnlyList<int> Voters { get; init; } = [];

    /// <summary>The same as the controller has last reported them, for a node that has no vote itself.</summary>
    public IReadOnlyList<int> ReportedVoters { get; init; } = [];

    public IReadOnlyList<int> KnownVoters => Voters.Count > 0 ? Voters : ReportedVoters;

    public required ShardMap Map { get; init; }
    public required ImmutableArray<NodeRecord> Nodes { get; init; }
    public required ImmutableArray<ShardRecord> Shards { get; init; }

    /// <summary>Those in progress and the newest others, oldest first.</summary>
    public required ImmutableArray<MigrationRecord> Migrations { get; init; }

    /// <summary>All that the metadata still has, oldest first.</summary>
    public ImmutableArray<MigrationRecord> RecordedMigrations { get; init; } = [];

    public ReshardState Reshards { get; init; } = ReshardState.Empty;

    /// <inheritdoc cref="MetaState.FoundingShards"/>
    public int FoundingShards { get; init; }

    /// <inheritdoc cref="ClusterRecord.SplitsByDefault"/>
    public bool SplitsByDefault { get; init; }

    /// <inheritdoc cref="MetaState.ReplicaCount"/>
    public int ReplicaCount { get; init; }

    /// <inheritdoc cref="MetaState.Level"/>
    public int Level { get; init; }

    /// <inheritdoc cref="MetaState.FinalizedLevel"/>
    public int FinalizedLevel { get; init; }

    /// <inheritdoc cref="ClusterRecord.LastPurge"/>
    public long LastPurge { get; init; }

    public bool HasAllInitialNodes { get; init; }

    /// <inheritdoc cref="ClusterRecord.FoundingNodes"/>
    public int InitialNodes { get; init; }

    /// <inheritdoc cref="MetaState.Removed"/>
    public ImmutableSortedDictionary<int, NodeRecord> Removed { get; init; } =
        ImmutableSortedDictionary<int, NodeRecord>.Empty;

    public RoleRecord Role { get; init; } = RoleRecord.Initial;

    public ScalingRecord Scaling { get; init; } = ScalingRecord.Empty;

    public Engine.ChangeCatalog Changes { get; init; } = Engine.ChangeCatalog.Empty;

    public required ImmutableArray<EventRecord> Events { get; init; }
    /// <inheritdoc cref="ClusterRecord.Parameters"/>
    public IReadOnlyList<KeyValuePair<string, string>> Parameters { get; init; } = [];

    public required PolicyRecord? Policy { get; init; }

    /// <summary>The newest versions, oldest first.</summary>
    public required ImmutableArray<PolicyRecord> Policies { get; init; }

    /// <summary>What is known of the agent that turns the policy's knobs.</summary>
    public LearningRecord? Learning { get; init; }

    /// <summary>Measured, and not replicated.</summary>
    public TenantUse Tenants { get; init; } = TenantUse.None;

    /// <summary>Between all zones. Measured, and not replicated.</summary>
    public IReadOnlyList<MeasuredLink> Links { get; init; } = [];

    /// <summary>The nodes that the controller has lost its connection to. Only the balancer's view has them.</summary>
    public ImmutableArray<int> Unreachable { get; init; } = [];

    public required ModelSet Models { get; init; }

    /// <summary>Open ones and the newest that ended, by number.</summary>
    public ImmutableArray<RecommendationRecord> Recommendations { get; init; } = [];

    /// <summary>Bytes of the models, by number.</summary>
    public required ImmutableDictionary<long, ReadOnlyMemory<byte>> ModelBytes { get; init; }

    public IEnumerable<MigrationRecord> Active => Migrations.Where(migration => !migration.IsOver);

    /// <summary>False until all initial members have reported themselves. The planner rejects such a cluster.</summary>
    internal bool KnowsAllHolders()
    {
        var known = Nodes.Select(node => node.Number).ToHashSet();
        return Map.Shards.All(shard => shard.Replicas.All(replica => known.Contains(replica.Node)));
    }

    internal NodeNames Names() => new(Events, Nodes.Select(node => (node.Number, node.Name)));
}
