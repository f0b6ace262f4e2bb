using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>The claim that a replica was up to date when a round's reads used it.</summary>
internal sealed class ReadClaim
{
    private ulong _appliedIndex;
    private bool _hasLeaderAnswered;

    public long RoundId { get; private set; }

    public int ShardId { get; private set; }

    public LeasedReads? Replica { get; set; }

    public ReplicaView View { get; private set; } = null!;

    /// <summary>The replicas that were in the same term after the reads.</summary>
    public List<ReplicaId> Supporters { get; } = [];

    /// <summary>Null while it is undecided.</summary>
    public bool? IsConfirmed { get; set; }

    /// <summary>The first read has seen the least, so it stands for the later ones.</summary>
    public void Begin(long roundId, int shardId, LeasedReads? replica, ReplicaView view, ulong appliedIndex)
    {
        (RoundId, ShardId, Replica, View) = (roundId, shardId, replica, view);
        (_appliedIndex, _hasLeaderAnswered) = (appliedIndex, View.IsLeader);
        IsConfirmed = replica?.View == View ? null : false;
        Supporters.Clear();
        Supporters.Add(View.Self);
    }

    public void OnAnswer(ReplicaId replica, Term term, ulong commitIndex)
    {
        if (IsConfirmed is not null)
            return;
        var isLeader = !_hasLeaderAnswered && ReplicaHost.NodeOf(replica) == ReplicaHost.NodeOf(View.Leader);
        if (term > View.Term || (isLeader && (term != View.Term || commitIndex == 0 || commitIndex > _appliedIndex)))
        {
            IsConfirmed = false;
            return;
        }
        _hasLeaderAnswered |= isLeader;
        if (term == View.Term)
            Supporters.Add(replica);
        if (_hasLeaderAnswered && View.IsQuorum(Supporters))
            IsConfirmed = true;
    }
}
