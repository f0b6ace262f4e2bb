using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Decides when a follower may serve a read. It must have applied a commit index for which it asked the leader
/// after the read arrived. The reads of a turn share one question, whose id is the turn's number. Owned by the loop.
/// </summary>
internal sealed class FollowerReads(IShardLoop loop, ReplicaGroup group)
{
    private readonly Queue<ReadState> _answers = new();
    private ulong _askedTurn;
    private ulong _readableTurn;
    private bool _mustAsk;
    private bool _hasFailed;

    public WaitReason Admit(ulong arrivalTurn)
    {
        while (_answers.TryPeek(out var answer) && answer.Index <= group.Raft.AppliedIndex)
            _readableTurn = Math.Max(_readableTurn, _answers.Dequeue().ReadId);
        if (arrivalTurn <= _readableTurn)
            return group.Applier.IsBusy ? WaitReason.ReadIndex : WaitReason.None;
        _mustAsk |= arrivalTurn > _askedTurn && !_hasFailed;
        return _hasFailed ? WaitReason.Leader : WaitReason.ReadIndex;
    }

    public void Ask(ulong turn)
    {
        if (_mustAsk)
        {
            group.Raft.ReadIndex(_askedTurn = turn, loop.NowMicros);
            loop.MarkDirty(group);
        }
        _mustAsk = _hasFailed = false;
    }

    public void OnReadState(ReadState state)
    {
        if (state.Served)
            _answers.Enqueue(state);
        else if (state.ReadId > _readableTurn)
            (_askedTurn, _hasFailed) = (0, true);
    }
}
