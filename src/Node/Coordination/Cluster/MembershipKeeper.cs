using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Brings the members of the groups that this node leads back to what is on record. A change of members can be
/// made after its migration was given up: its request was late, or its entry was still on its way to a majority. What
/// it added would stay a member for ever, a voter that never answers among them; what it removed would be missing.
/// Ids are never used again, so a member that this node's state knows of, and no record names, is gone for good,
/// however old that state is. A voter is added only on a record that the controller has confirmed, because an old one
/// may name a replica that has been moved away and deleted since.</summary>
public sealed class MembershipKeeper(ReplicaHost host, MetaLink meta, MigrationTiming pace)
{
    private const long LookMicros = 250_000;
    private readonly Dictionary<ulong, long> _strayingSince = [];
    private readonly HashSet<ulong> _confirming = [];
    private long _nextLookMicros;

    public void Tick(long nowMicros)
    {
        var isDue = nowMicros >= _nextLookMicros;
        if (isDue)
            _nextLookMicros = nowMicros + LookMicros;
        for (var i = 0; i < host.TickedGroups.Count; i++)
        {
            // A group that is asleep may not be ticked when the next look is due.
            var group = host.TickedGroups[i];
            if (group.Id != BootstrapLayout.MetaGroup && (isDue || group.Raft.IsAsleep))
                Look(group, nowMicros);
        }
    }

    private void Look(ReplicaGroup group, long nowMicros)
    {
        var steps = StepsBack(group);
        if (steps.IsEmpty)
        {
            _strayingSince.Remove(group.Id);
            return;
        }
        _strayingSince.TryAdd(group.Id, nowMicros);
        if (nowMicros - _strayingSince[group.Id] < pace.StrayMs * 1000L)
            return;
        if (steps.All(step => step.Kind == MembershipStepKind.Remove))
            Propose(group, steps);
        else if (_confirming.Add(group.Id))
            meta.ConfirmRecord(isCurrent => OnConfirmed(group, isCurrent));
    }

    private void OnConfirmed(ReplicaGroup group, bool isCurrent)
    {
        _confirming.Remove(group.Id);
        if (isCurrent && host.Group(group.Id) == group && StepsBack(group) is { IsEmpty: false } steps)
            Propose(group, steps);
    }

    private void Propose(ReplicaGroup group, ImmutableArray<MembershipStep> steps)
    {
        group.Raft.ProposeMembership(new MembershipChange(steps), out _);
        host.MarkDirty(group);
    }

    private ImmutableArray<MembershipStep> StepsBack(ReplicaGroup group)
    {
        var members = group.Raft.Configuration;
        if (!group.IsReadyLeader || members.IsJoint || !meta.Record.Shards.TryGetValue((int)group.Id, out var shard))
            return [];
        var steps = ImmutableArray.CreateBuilder<MembershipStep>();
        foreach (var member in members.Voters.Concat(members.Learners))
        {
            if (IsGone(member, shard))
                steps.Add(new MembershipStep(MembershipStepKind.Remove, member));
        }
        // In a migration the source leaves the group before it leaves the record.
        if (meta.Record.Moving.Contains(shard.Id))
            return steps.ToImmutable();
        foreach (var replica in shard.Replicas)
        {
            var id = new ReplicaId(replica.ReplicaId);
            if (replica.IsVoter && !members.Voters.Contains(id))
                steps.Add(new MembershipStep(MembershipStepKind.AddVoter, id));
        }
        return steps.ToImmutable();
    }

    private bool IsGone(ReplicaId member, ShardRecord shard) =>
        BootstrapLayout.IncarnationOf(member) < meta.Record.NextReplica
        && !shard.Replicas.Any(replica => replica.ReplicaId == member.Value);
}
