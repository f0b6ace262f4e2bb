using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Runs a shard's scripts on its leader. A script's writes are valid only at the log position whose state it
/// has read. So a script waits until the whole log is applied, all requests for the log wait behind it, and they then
/// run as one <see cref="ScriptBatch"/>. The result is discarded if the log has grown meanwhile. A batch starts on the
/// loop, and is repeated in the background if it takes too long. If it has only read, a majority confirms the leader
/// instead of committing an entry. Owned by the loop.</summary>
internal sealed class ShardScripts(
    IShardLoop loop, ReplicaGroup group, ShardRequests requests, ShardProposals proposals, ScriptRunner runner)
{
    private readonly LinkedList<ShardQueue> _waiting = requests.WaitingFor(WaitReason.Script);
    private (LogIndex Applied, long SinceMicros)? _progress;
    private bool _isRunning;

    /// <summary>Decides whether a request may begin or join an entry that has no scripts yet.</summary>
    public WaitReason Admit(ShardQueue queue, ClientRequest request)
    {
        if (_isRunning || (_waiting.First is { } first && first != queue.Place))
            return WaitReason.Script;
        if (request.Script is null || proposals.IsLogApplied)
            return WaitReason.None;
        if (_progress?.Applied != group.Raft.AppliedIndex || group.Applier.IsBusy)
            _progress = (group.Raft.AppliedIndex, loop.NowMicros);
        var isStuck = loop.NowMicros - _progress.Value.SinceMicros > loop.Options.HoldMsMax * 1000L;
        return isStuck ? WaitReason.Leader : WaitReason.Script;
    }

    public void Run(ClientBatch batch)
    {
        _progress = null;
        // The requests after the last script need not run twice. A read may have occupied the store in this turn.
        var mayRun = proposals.IsLogApplied && (!loop.IsOutOfTime || batch.Requests[0].MayFillTurn);
        Shorten(batch, mayRun ? batch.Requests.FindLastIndex(static request => request.Script is not null) + 1 : 0);
        if (mayRun)
            Start(batch, ScriptBudget.Short);
    }

    private void Start(ClientBatch batch, ScriptBudget budget)
    {
        var round = runner.Begin(batch, budget);
        if (budget == ScriptBudget.Short)
        {
            runner.Execute(round);
            End(round);
            return;
        }
        _isRunning = true;
        var longCall = budget == ScriptBudget.Full ? batch.Requests[0].Script : null;
        longCall?.SetRunning(true);
        group.Applier.RunInBackground(() => runner.Execute(round), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            _isRunning = false;
            longCall?.SetRunning(false);
            End(round);
        }, longCall is null ? null : loop.Background.RunLong);
    }

    private void End(ScriptRound round)
    {
        var (batch, outcome, isOnLoop) = (round.Batch, round.Outcome, round.Attempt.Budget == ScriptBudget.Short);
        if (round.Corruption is { } corruption)
        {
            runner.Abandon(batch, corruption);
        }
        else if (!group.AcceptsWrites || group.Raft.Term != round.Term
            || group.Raft.LastIndex.Value + 1 != round.Attempt.Index)
        {
            Shorten(batch, 0);
        }
        else if (outcome.IsOverBudget && (isOnLoop || outcome.Count == 0))
        {
            Shorten(batch, isOnLoop ? batch.Requests.Count : 1);
            Start(batch, isOnLoop ? ScriptBudget.Medium : ScriptBudget.Full);
        }
        else
        {
            Shorten(batch, outcome.Count);
            if (outcome.Count == 0)
                runner.Answer(batch);
            else if (!outcome.NeedsEntry)
                Confirm(round);
            else
                proposals.Propose(batch, round.Term, round.Parts);
        }
    }

    /// <summary>The batch may have to run again, so the requests behind it keep waiting.</summary>
    private void Confirm(ScriptRound round)
    {
        _isRunning = true;
        requests.Barrier.Confirm(round.Batch.Requests[0], round.Term, isConfirmed =>
        {
            _isRunning = false;
            Shorten(round.Batch, isConfirmed ? round.Batch.Requests.Count : 0);
            runner.Answer(round.Batch);
        });
    }

    /// <summary>Returns the requests beyond <paramref name="count"/> to their queues, which then go first.</summary>
    private void Shorten(ClientBatch batch, int count)
    {
        for (var i = batch.Requests.Count - 1; i >= count; i--)
        {
            var queue = batch.Requests[i].Queued.Queue!;
            batch.TakeBackFrom(i);
            queue.Wait(WaitReason.Script);
            _waiting.AddFirst(queue.Place);
        }
        if (_waiting.Count > 0)
            requests.Activate();
    }
}
