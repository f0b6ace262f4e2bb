using System.Diagnostics;
using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Runs a shard's scripts on its leader. A script's writes are valid only at the log position whose state it
/// has read. So a script waits until the whole log is applied, all requests for the log wait behind it, and they then
/// run as one <see cref="ScriptBatch"/>. The result is discarded if the log has grown meanwhile. A batch starts on the
/// loop, and is repeated in the background if it takes too long. If it has only read, a majority confirms the leader
/// instead of committing an entry. Owned by the loop.</summary>
internal sealed class ShardScripts(
    IShardLoop loop, ReplicaGroup group, ShardRequests requests, ShardProposals proposals)
{
    private readonly LinkedList<ShardQueue> _waiting = requests.WaitingFor(WaitReason.Script);
    private readonly Func<long> _nowMicros = () => loop.NowMicros;
    private ScriptBatch? _batch;
    private (LogIndex Applied, long SinceMicros)? _progress;
    private bool _isRunning;

    private ShardReplica Shard => requests.Shard;

    private ScriptClock LoopClock => field ??= new ScriptClock(_nowMicros);

    private Func<long> ReadLoopClock => field ??= LoopClock.Read;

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
        if (_batch?.Machine != Shard.Commands)
            _batch = new ScriptBatch(Shard.Commands, (int)loop.NextSeed());
        var round = new Round(batch, group.Raft.Term, new ScriptAttempt
        {
            Index = group.Raft.LastIndex.Value + 1,
            TimeMs = proposals.TimeMs,
            Budget = budget,
            NowMicros = budget == ScriptBudget.Short ? ReadLoopClock : _nowMicros,
            EntryBytesMax = Math.Min(loop.Options.EntryBytesMax, loop.Options.SlowEntryBytes),
            MemoryRefusal = loop.Admission.MemoryRefusal,
            DiskRefusal = loop.Admission.DiskRefusalOf(group),
            Quotas = loop.Admission.Quotas,
        });
        if (budget == ScriptBudget.Short)
        {
            Execute(round);
            End(round);
            return;
        }
        _isRunning = true;
        var longCall = budget == ScriptBudget.Full ? batch.Requests[0].Script : null;
        longCall?.SetRunning(true);
        group.Applier.RunInBackground(() => Execute(round), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            _isRunning = false;
            longCall?.SetRunning(false);
            End(round);
        }, longCall is null ? null : loop.Background.RunLong);
    }

    /// <summary>May run in the background.</summary>
    private void Execute(Round round)
    {
        var (batch, started) = (round.Batch.Requests, Stopwatch.GetTimestamp());
        var clock = round.Attempt.Budget == ScriptBudget.Short ? LoopClock : null;
        clock?.Restart();
        try
        {
            round.Outcome = _batch!.Run(batch, round.Attempt);
            round.Parts = proposals.Encode(batch[..round.Outcome.Count], round.Attempt.TimeMs);
        }
        catch (StorageCorruptException corruption)
        {
            round.Corruption = corruption;
        }
        clock?.Read();
        var pausedTicks = (long)((clock?.PausedMicros ?? 0) * (Stopwatch.Frequency / 1e6));
        var ticks = Math.Max(0, Stopwatch.GetTimestamp() - started - pausedTicks);
        Shard.Meter.AddCpuTicks(ticks);
        foreach (var request in batch)
            request.CpuTicks += ticks / batch.Count;
    }

    private void End(Round round)
    {
        var (batch, outcome, isOnLoop) = (round.Batch, round.Outcome, round.Attempt.Budget == ScriptBudget.Short);
        if (round.Corruption is { } corruption)
        {
            // Another replica will take over. Without one, the requests fail when they have been held too long.
            batch.OnLost();
            loop.Damage.Report(group, corruption);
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
                Answer(batch);
            else if (!outcome.NeedsEntry)
                Confirm(round);
            else
                proposals.Propose(batch, round.Term, round.Parts);
        }
    }

    /// <summary>The batch may have to run again, so the requests behind it keep waiting.</summary>
    private void Confirm(Round round)
    {
        _isRunning = true;
        requests.Barrier.Confirm(round.Batch.Requests[0], round.Term, isConfirmed =>
        {
            _isRunning = false;
            Shorten(round.Batch, isConfirmed ? round.Batch.Requests.Count : 0);
            Answer(round.Batch);
        });
    }

    /// <summary>Returns the requests beyond <paramref name="count"/> to their queues, which then go first.</summary>
    private void Shorten(ClientBatch batch, int count)
    {
        for (var i = batch.Requests.Count - 1; i >= count; i--)
        {
            var (request, queue) = (batch.Requests[i], batch.Requests[i].Queued.Queue!);
            batch.Requests.RemoveAt(i);
            request.Reply.Clear();
            queue.TakeBack(request);
            queue.Wait(WaitReason.Script);
            _waiting.AddFirst(queue.Place);
        }
        if (_waiting.Count > 0)
            requests.Activate();
    }

    private void Answer(ClientBatch batch)
    {
        group.Leased!.NoteRead();
        foreach (var request in batch.Requests)
            Shard.Meter.AddRead(request.PayloadBytes, request.Reply.Length);
        batch.OnOver();
    }

    private sealed record Round(ClientBatch Batch, Term Term, ScriptAttempt Attempt)
    {
        public ScriptOutcome Outcome { get; set; }

        public ReadOnlyMemory<byte>[] Parts { get; set; } = [];

        public StorageCorruptException? Corruption { get; set; }
    }
}
