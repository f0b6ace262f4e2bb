using System.Collections.Immutable;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Requests;

/// <summary>What a replica knows of its group. Its loop publishes a new one before a message of a later term leaves, so
/// any thread can use it to confirm a read.</summary>
public sealed class ReplicaView(ReplicaId self, Term term, ReplicaId leader, Configuration members)
{
    public ReplicaId Self => self;

    public Term Term => term;

    public ReplicaId Leader => leader;

    public Configuration Members => members;

    public bool IsLeader => self == leader;

    /// <summary>No other leader can be elected without one of these replicas.</summary>
    public bool IsQuorum(List<ReplicaId> replicas) => IsMajority(members.Voters, replicas)
        && (!members.IsJoint || IsMajority(members.VotersOutgoing, replicas));

    public static bool IsMajority(ImmutableArray<ReplicaId> voters, List<ReplicaId> replicas)
    {
        var count = 0;
        foreach (var voter in voters)
            count += replicas.Contains(voter) ? 1 : 0;
        return count > voters.Length / 2;
    }
}
