using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>The state of one replica, as its node reports it to another.</summary>
internal sealed record ReplicaReport(int Shard, ulong Replica, ulong Term, ulong First, ulong Applied, ulong Last)
{
    public bool IsLeader { get; init; }

    public bool IsSealed { get; init; }

    public ulong[] Voters { get; init; } = [];

    /// <summary>The previous voters, during a membership change.</summary>
    public ulong[] Outgoing { get; init; } = [];

    public long ClockMs { get; init; }

    /// <summary>No entry in the replica's log assigns a higher key version.</summary>
    public ulong Version { get; init; }

    public long Bytes { get; init; }

    /// <summary>A random number that changes when the node restarts.</summary>
    public long Process { get; init; }

    /// <summary>The node's time when it reported.</summary>
    public long WallMs { get; init; }

    public int Node => ReplicaHost.NodeOf(new ReplicaId(Replica));

    /// <summary>Must be called on the group's loop.</summary>
    public static ReplicaReport Of(ReplicaGroup group)
    {
        var raft = group.Raft;
        return new(
            (int)group.Id, raft.Self.Value, raft.Term.Value, raft.FirstIndex.Value, raft.AppliedIndex.Value,
            raft.LastIndex.Value)
        {
            IsLeader = raft.Role == RaftRole.Leader,
            IsSealed = group.Shard is { Commands.Lifecycle.IsSealed: true },
            Voters = [.. raft.Configuration.Voters.Select(id => id.Value)],
            Outgoing = [.. raft.Configuration.VotersOutgoing.Select(id => id.Value)],
            ClockMs = group.Machine.ClockMs,
            Version = group.Shard?.Commands.VersionAt(raft.LastIndex.Value + 1) ?? 0,
            Bytes = group.Machine.Store.LiveBytes,
        };
    }

    /// <summary>Reports the intact shard replicas of a loop, without waking those that hibernate.</summary>
    public static IEnumerable<ReplicaReport> AllOf(ReplicaHost host) =>
        host.Groups.Where(group => group is { Shard: not null, IsBroken: false }).Select(Of);

    /// <summary>Returns the leader if a majority has reported its term. No later leader can then have been elected
    /// before the reports were requested, so its log contains everything that was committed by that time.</summary>
    public static ReplicaReport? ConfirmedLeader(IEnumerable<ReplicaReport> replicas) => replicas.FirstOrDefault(
        leader => leader.IsLeader && leader.IsMajority(replicas.Where(replica => replica.Term == leader.Term)));

    /// <summary>Whether those replicas form a majority of the voters that this one knows.</summary>
    public bool IsMajority(IEnumerable<ReplicaReport> replicas)
    {
        return IsMajorityOf(Voters) && (Outgoing.Length == 0 || IsMajorityOf(Outgoing));

        bool IsMajorityOf(ulong[] voters) => 2 * replicas.Count(each => voters.Contains(each.Replica)) > voters.Length;
    }
}
