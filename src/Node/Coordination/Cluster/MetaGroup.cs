using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>The cluster's own state on this node, and the way any node changes it.</summary>
public sealed class MetaGroup(
    int node, IMetaConsensus consensus, MetaStateMachine machine, QuestionExchange questions)
{
    private const int EndedShown = 100;

    public IMetaConsensus Consensus => consensus;

    public MetaStateMachine Machine => machine;

    public MetaState State => machine.State;

    /// <summary>True when this node leads and has applied everything before its own term.</summary>
    public bool IsLeader => consensus.IsLeader;

    public int LeaderNode => consensus.LeaderNode;

    /// <summary>Supplies <see cref="MetaView.Tenants"/>.</summary>
    public Func<TenantUse> ReadTenants { get; set; } = () => TenantUse.None;

    /// <summary>Supplies <see cref="MetaView.Links"/> and <see cref="MetaView.ReportedVoters"/>.</summary>
    public Func<LinkSummary> ReadLinks { get; set; } = () => new([], []);

    /// <summary>Proposes here or at the leader. <paramref name="done"/> is called on the loop, exactly once.</summary>
    public void Propose(MetaCommand command, Action<MetaResult> done)
    {
        if (command.RequiredFeature() is { } feature && !feature.IsEnabledAt(State.FinalizedLevel))
            done(MetaResult.Refused($"this change {CommandLevel.Requirement(feature.Level)}"));
        else if (IsLeader)
            consensus.Propose(command, done);
        else if (LeaderNode == 0 || LeaderNode == node)
            done(MetaResult.NotProposed($"the metadata group currently has no leader; try again. {OutageAdvice.Text}"));
        else
            ProposeThere(command, done);
    }

    public MetaView View(ShardMap map) => View(map, State);

    public MetaView View(ShardMap map, MetaState state) => new()
    {
        IsLeader = IsLeader,
        LeaderNode = LeaderNode,
        Voters = consensus.Members.Voters,
        Map = map,
        Nodes = [.. state.Nodes.Values],
        Shards = [.. state.Shards.Values],
        Migrations = [.. state.Migrations.Values.Where(
            (migration, at) => !migration.IsOver || at >= state.Migrations.Count - EndedShown)],
        RecordedMigrations = [.. state.Migrations.Values],
        Reshards = state.Reshards,
        FoundingShards = state.FoundingShards,
        SplitsByDefault = state.Cluster?.SplitsByDefault ?? false,
        ReplicaCount = state.ReplicaCount,
        InitialNodes = state.Cluster?.FoundingNodes ?? 0,
        Removed = state.Removed,
        Role = RoleRecord.Of(state.Cluster),
        Scaling = state.Cluster?.Scaling ?? ScalingRecord.Empty,
        Changes = ChangeStreamLedger.CatalogOf(state.Cluster),
        Level = state.Level,
        FinalizedLevel = state.FinalizedLevel,
        LastPurge = state.Cluster?.LastPurge ?? 0,
        HasAllInitialNodes = state.HasAllInitialNodes,
        Events = [.. state.Events.Values],
        Parameters = state.Cluster?.Parameters ?? [],
        Policy = state.Policy,
        Policies = [.. state.Policies.Values],
        Learning = state.Learning,
        Tenants = ReadTenants(),
        Links = ReadLinks().Links,
        ReportedVoters = ReadLinks().Voters,
        Models = state.Models,
        Recommendations = [.. state.Recommendations.Values],
        ModelBytes = state.ModelBytes,
    };

    private void ProposeThere(MetaCommand command, Action<MetaResult> done) =>
        questions.Ask(LeaderNode, NodeQuestions.Propose, command, reply => done(reply.Value
            ?? (reply.MayBeDone ? MetaResult.Undecided(reply.Error) : MetaResult.NotProposed(reply.Error))));
}

/// <summary>What a part needs to read and change the metadata. Only <paramref name="Routing"/> and posting to
/// <paramref name="Host"/> are safe outside the first loop.</summary>
public sealed record MetadataAccess(ReplicaHost Host, MetaGroup Meta, QuestionExchange Questions, IClusterView Routing);
