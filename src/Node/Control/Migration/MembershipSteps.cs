using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Migration;

/// <summary>Decides the next change of a group's voters or leader that a migration needs, from what the shard's leader
/// reports. It keeps no state, so a new controller decides the same.</summary>
/// <param name="isConnected">Whether the controller reaches a node.</param>
internal sealed class MembershipSteps(
    MigrationRecord migration, ShardStatus status, MigrationTiming pace, Func<int, bool> isConnected)
{
    private readonly ulong _from = migration.FromReplica;
    private readonly ulong _to = migration.ToReplica;

    /// <summary>Whether the voters are those that the migration set out to reach. From then on it is not given up.
    /// </summary>
    public bool HasNewVoters => status.Outgoing.IsEmpty && migration.Kind switch
    {
        MoveKind.ReplicaMove => Votes(_to) && !Votes(_from),
        MoveKind.AddReplica => Votes(_to),
        MoveKind.RemoveReplica => !Votes(_from),
        _ => false,
    };

    public MigrationStep SwitchOver()
    {
        if (migration.Kind == MoveKind.LeaderTransfer)
            return status.Leader == _to ? MigrationStep.To(MigrationStage.Done) : Transfer(_to);
        if (!status.Outgoing.IsEmpty)
            return MigrationStep.Wait;
        if (HasNewVoters)
        {
            return MigrationStep.To(
                migration.Kind == MoveKind.AddReplica ? MigrationStage.Done : MigrationStage.Retiring);
        }
        if (migration.Kind == MoveKind.AddReplica)
            return Change(add: _to, remove: 0);
        // The destination first votes, then leads; the source leaves afterwards, so that clients are redirected once.
        if (status.Leader == _from)
            return Votes(_to) ? Transfer(_to) : Change(add: _to, remove: 0);
        return CanSpareSource() ? Change(add: Votes(_to) ? 0 : _to, remove: _from) : MigrationStep.Wait;
    }

    /// <summary>Back to the replicas of before. The source may have left the group already when this begins; then it
    /// comes back no later than the destination leaves, so that the group never has fewer voters.</summary>
    public MigrationStep RollBack()
    {
        if (!status.Outgoing.IsEmpty)
            return MigrationStep.Wait;
        if (!Votes(_from))
            return Change(add: _from, remove: status.Leader == _to ? 0 : _to);
        // The source may be the dead node that the move was to replace.
        if (status.Leader == _to)
            return Transfer(CanLead(_from) ? _from : status.Voters.FirstOrDefault(id => id != _to && CanLead(id)));
        return status.Learners.Contains(_to) || Votes(_to)
            ? Change(add: 0, remove: _to)
            : MigrationStep.To(MigrationStage.Failed);
    }

    private bool Votes(ulong replica) => status.Voters.Contains(replica);

    /// <summary>A leader accepts no writes while it hands over, so it is not asked to wait for a replica that is down
    /// or far behind.</summary>
    private MigrationStep Transfer(ulong replica) => CanLead(replica) ? new(Successor: replica) : MigrationStep.Wait;

    /// <summary>A change waits while too few of the voters after it are up: the shard would stop until they return.
    /// </summary>
    private MigrationStep Change(ulong add, ulong remove)
    {
        ulong[] voters = [.. status.Voters.Union([add]).Where(id => id != 0 && id != remove)];
        return voters.Count(IsUp) > voters.Length / 2
            ? new MigrationStep(Change: new(migration.Shard, AddVoter: add, Remove: remove))
            : MigrationStep.Wait;
    }

    /// <summary>A voter that is up but far behind commits nothing until it has caught up, and it may never do so if the
    /// leader's checkpoint is corrupt and the source held the only other current replica.</summary>
    private bool CanSpareSource()
    {
        ulong[] voters = [.. status.Voters.Union([_to]).Where(id => id != 0 && id != _from)];
        return voters.Count(id => id == status.Leader || CanLead(id)) > voters.Length / 2;
    }

    private bool CanLead(ulong replica) => replica != 0 && IsUp(replica)
        && Progress(replica) is { Replicating: true } peer && peer.Match + pace.LagEntriesMax >= status.Last;

    /// <summary>The leader knows nothing about a source that has left the group, so the connection alone counts.
    /// </summary>
    private bool IsUp(ulong replica) => replica == status.Leader
        || (Progress(replica) is not { IsSilent: true } && isConnected(ReplicaHost.NodeOf(new(replica))));

    private PeerStatus? Progress(ulong replica) => status.Peers.FirstOrDefault(peer => peer.Replica == replica);
}

/// <summary>A request for the shard's leader, or the next stage, or neither while there is nothing to do.</summary>
internal readonly record struct MigrationStep(
    MemberChange? Change = null, ulong? Successor = null, MigrationStage? Stage = null)
{
    public bool IsRequest => Change is not null || Successor is not null;

    public static MigrationStep Wait => default;

    public static MigrationStep To(MigrationStage stage) => new(Stage: stage);
}
