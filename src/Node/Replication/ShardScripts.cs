using System.Diagnostics;
using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Replication;

/// <summary>Schedules a shard's scripts on its leader. A script's writes are valid only at the log position whose state
/// it has read. So a script waits until the whole log is applied, all requests for the log queue up behind it, and they
/// then run as one <see cref="ScriptBatch"/>. The result is discarded if the log has grown meanwhile. A batch starts on
/// the loop, and is repeated in the background if it takes too long. Owned by the loop.</summary>
internal sealed class ShardScripts(
    ReplicaHost host, ReplicaGroup group, ShardProposals proposals, SlowLanes slow, Action activate)
{
    /// <summary>The first of them contains a script, unless a round is in progress or has just ended.</summary>
    private readonly List<ClientRequest> _queue = [];
    private readonly Func<long> _nowMicros = () => host.Clock.MonotonicMicros;
    private ScriptBatch? _batch;
    private long _waitingSinceMicros;
    private bool _isRunning;
    private bool _hasRoundEnded;

    public bool AnyWaits => _isRunning || _queue.Count > 0;

    public bool CanContinue => _queue.Count > 0 && !_isRunning && (_hasRoundEnded || IsLogApplied || MustGiveUp);

    private ShardReplica Shard => group.Shard!;

    private bool CanLead => !group.Stopped && group.Raft.Role == RaftRole.Leader && !group.Raft.IsTransferring
        && !group.IsBroken && group.IsServing;

    private bool IsLogApplied =>
        group.Raft.AppliedIndex == group.Raft.LastIndex && !group.Applier.IsBehind && !slow.Writes.IsUnderWay;

    private bool MustGiveUp => !CanLead || (!IsLogApplied && !group.Applier.IsBusy
        && host.NowMicros - _waitingSinceMicros > host.Options.HoldMsMax * 1000L);

    public void Add(ClientRequest request)
    {
        if (_queue.Count == 0)
            _waitingSinceMicros = host.NowMicros;
        _queue.Add(request);
    }

    public ClientRequest[] TakeAll()
    {
        ClientRequest[] taken = [.. _queue];
        _queue.Clear();
        _hasRoundEnded = false;
        return taken;
    }

    /// <summary>Returns the requests that a round has left over, which must be sorted again.</summary>
    public ClientRequest[] Continue()
    {
        if (!CanContinue)
            return [];
        if (MustGiveUp)
            Array.ForEach(TakeAll(), host.Requests.Hold);
        else if (!_hasRoundEnded && !host.IsOutOfTime)
            Start(ScriptBudget.Short);
        return _hasRoundEnded ? TakeAll() : [];
    }

    private void Start(ScriptBudget budget)
    {
        if (_batch?.Machine != Shard.Commands)
            _batch = new ScriptBatch(Shard.Commands, (int)host.NextSeed());
        var round = new Round(TakeBatch(budget), group.Raft.Term, new ScriptAttempt
        {
            Index = group.Raft.LastIndex.Value + 1,
            TimeMs = Shard.Commands.TimeAt(host.Clock.WallMs),
            Budget = budget,
            NowMicros = _nowMicros,
            EntryBytesMax = Math.Min(host.Options.EntryBytesMax, host.Options.SlowEntryBytes),
            MemoryRefusal = host.Admission.MemoryRefusal,
            DiskRefusal = host.Admission.DiskRefusalOf(group),
        });
        if (budget == ScriptBudget.Short)
        {
            Run(round);
            End(round);
            return;
        }
        _isRunning = true;
        var longCall = budget == ScriptBudget.Full ? round.Batch.Requests[0].Script : null;
        longCall?.SetRunning(true);
        group.Applier.RunInBackground(() => Run(round), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            _isRunning = false;
            longCall?.SetRunning(false);
            End(round);
            activate();
        }, longCall is null ? null : host.Background.RunLong);
    }

    /// <summary>The requests after the last script need not run twice, and a large write has its own entry.</summary>
    private ClientBatch TakeBatch(ScriptBudget budget)
    {
        var (count, countMax) = (1, budget == ScriptBudget.Full ? 1 : host.Options.EntryCommandsMax);
        for (var i = 1; i < Math.Min(_queue.Count, countMax); i++)
        {
            if (_queue[i].Script is not null)
                count = i + 1;
            else if (proposals.IsSlow(_queue[i]))
                break;
        }
        var batch = host.Requests.NewBatch();
        batch.Requests.AddRange(_queue.Take(count));
        _queue.RemoveRange(0, count);
        return batch;
    }

    /// <summary>May run in the background.</summary>
    private void Run(Round round)
    {
        var (requests, started) = (round.Batch.Requests, Stopwatch.GetTimestamp());
        try
        {
            round.Outcome = _batch!.Run(requests, round.Attempt);
            round.Parts = proposals.Encode(requests[..round.Outcome.Count], round.Attempt.TimeMs);
        }
        catch (StorageCorruptException damage)
        {
            round.Damage = damage;
        }
        var ticks = Stopwatch.GetTimestamp() - started;
        Shard.Meter.AddCpuTicks(ticks);
        foreach (var request in requests)
            request.CpuTicks += ticks / requests.Count;
    }

    private void End(Round round)
    {
        var (batch, outcome, isOnLoop) = (round.Batch, round.Outcome, round.Attempt.Budget == ScriptBudget.Short);
        var isValid = CanLead && group.Raft.Term == round.Term && group.Raft.LastIndex.Value + 1 == round.Attempt.Index;
        var isRepeated = isValid && outcome.IsOverBudget && (isOnLoop || outcome.Count == 0);
        var count = isValid && !isRepeated ? outcome.Count : 0;
        _queue.InsertRange(0, batch.Requests.Skip(count));
        batch.Requests.RemoveRange(count, batch.Requests.Count - count);
        _waitingSinceMicros = host.NowMicros;
        _hasRoundEnded = !isRepeated && _queue.Count > 0;
        if (count == 0)
            batch.OnOver();
        else if (!outcome.NeedsEntry && group.Raft.HoldsLease(host.NowMicros))
            Answer(batch);
        else if (proposals.Propose(batch, round.Parts) == default)
            Array.ForEach(TakeAll(), host.Requests.Hold);
        if (round.Damage is { } damage)
            OnDamage(damage);
        else if (isRepeated)
            Start(isOnLoop ? ScriptBudget.Medium : ScriptBudget.Full);
    }

    private void Answer(ClientBatch batch)
    {
        group.Leased?.NoteRead();
        foreach (var request in batch.Requests)
            Shard.Meter.AddRead(request.PayloadBytes, request.Reply.Length);
        batch.CompleteAll(Shard.Meter);
        batch.OnOver();
    }

    /// <summary>Another replica will take over. Without one, the requests fail when they have been held too long.
    /// </summary>
    private void OnDamage(StorageCorruptException damage)
    {
        Array.ForEach(TakeAll(), host.Requests.Hold);
        host.Damage.Report(group, damage);
    }

    private sealed record Round(ClientBatch Batch, Term Term, ScriptAttempt Attempt)
    {
        public ScriptOutcome Outcome { get; set; }
        public ReadOnlyMemory<byte>[] Parts { get; set; } = [];
        public StorageCorruptException? Damage { get; set; }
    }
}
