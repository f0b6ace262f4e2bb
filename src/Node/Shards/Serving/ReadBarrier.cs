using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Decides when the shard's own loop may serve a read without a lease. The replica must have applied a commit
/// index that a majority confirmed after the read arrived. A leader can also read first, and be confirmed afterward.
/// The reads of a turn share one question, whose id is the turn's number. Owned by the loop.</summary>
internal sealed class ReadBarrier(RequestDispatcher dispatcher, ReplicaGroup group, Action activate)
{
    private readonly Queue<ReadState> _answers = new();
    private readonly Queue<(ulong Turn, Term Term, Action<bool> Done)> _confirming = new();
    private ulong _askedTurn;
    private ulong _readableTurn;
    private bool _mustAsk;
    private bool _hasFailed;

    public WaitReason Admit(ulong arrivalTurn)
    {
        TakeApplied();
        if (arrivalTurn <= _readableTurn)
            return group.Applier.IsBusy ? WaitReason.ReadIndex : WaitReason.None;
        _mustAsk |= arrivalTurn > _askedTurn && !_hasFailed;
        return _hasFailed ? WaitReason.Leader : WaitReason.ReadIndex;
    }

    /// <summary>Finds out whether a leader that has just read its store in this term was still the latest one.
    /// The loop's <see cref="ReadRound"/> asks only a majority, with one message for all shards. If that fails, Raft
    /// asks all replicas, and waits until they answer or the leader steps down.</summary>
    public void Confirm(ClientRequest read, Term term, Action<bool> done)
    {
        if (!Leads(term) || group.ReadsAlone)
            done(Leads(term));
        else if (Features.QuorumReads.IsEnabledAt(read.Level) && group.Leased!.View is { IsLeader: true } view
            && view.Term == term && ReferenceEquals(view.Members, group.Raft.Configuration))
            new Confirmation(this, term, done).Join(dispatcher.Confirmer, (int)group.Id, view);
        else
            ConfirmByRaft(term, done);
    }

    /// <summary>Called at the end of a turn.</summary>
    public void Ask()
    {
        if (group.Stopped)
        {
            EndConfirming(dispatcher.TurnNumber, isServed: false);
        }
        else if (_mustAsk)
        {
            group.Raft.ReadIndex(_askedTurn = dispatcher.TurnNumber, dispatcher.Loop.NowMicros);
            dispatcher.Loop.MarkDirty(group);
        }
        _mustAsk = _hasFailed = false;
    }

    public void OnReadState(ReadState state)
    {
        if (state.Served)
            _answers.Enqueue(state);
        else if (state.ReadId > _readableTurn)
            (_askedTurn, _hasFailed) = (0, true);
        TakeApplied();
        EndConfirming(state.ReadId, state.Served);
    }

    private bool Leads(Term term) => !group.Stopped && group.Raft.Role == RaftRole.Leader && group.Raft.Term == term;

    private void OnRoundEnded(bool isConfirmed, Term term, Action<bool> done)
    {
        if (isConfirmed || !Leads(term))
            done(Leads(term));
        else
            ConfirmByRaft(term, done);
    }

    private void ConfirmByRaft(Term term, Action<bool> done)
    {
        _confirming.Enqueue((dispatcher.TurnNumber, term, done));
        _mustAsk = true;
        activate();
    }

    private void TakeApplied()
    {
        while (_answers.TryPeek(out var answer) && answer.Index <= group.Raft.AppliedIndex)
            _readableTurn = Math.Max(_readableTurn, _answers.Dequeue().ReadId);
    }

    private void EndConfirming(ulong turn, bool isServed)
    {
        while (_confirming.TryPeek(out var next) && next.Turn <= turn)
            _confirming.Dequeue().Done(isServed && Leads(next.Term));
    }

    private sealed class Confirmation(ReadBarrier barrier, Term term, Action<bool> done) : IReadWaiter
    {
        private ReadClaim? _claim;

        public void Join(ReadConfirmer confirmer, int shardId, ReplicaView view) =>
            _claim = confirmer.Add(shardId, view, this);

        public void OnReadsEnded() => barrier.OnRoundEnded(_claim!.IsConfirmed == true, term, done);
    }
}
