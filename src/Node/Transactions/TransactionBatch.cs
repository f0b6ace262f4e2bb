using System.Diagnostics;
using System.Runtime.ExceptionServices;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Transactions;

/// <summary>Takes a batch of requests through two-phase commit: it fetches their records, executes them, prepares every
/// shard that they used, commits at one of those (the home) and then at the others. A batch that only reads checks its
/// records a second time instead. A conflict starts a new attempt. Nothing here is durable, because the clients'
/// connections end with this node, and <see cref="IntentRecovery"/> does the rest. Owned by the loop.</summary>
internal sealed class TransactionBatch(
    TransactionCoordinator coordinator, BatchMembers members, Action<TransactionBatch> done)
{
    private const long PatienceMicros = 30_000_000;
    private const long SlowRoundMicros = 50_000;
    private const long SlowBatchMicros = 250_000;
    private const int HoldDoublingsMax = 3;

    /// <summary>A read reserves its keys after one conflict, and locks them after this many.</summary>
    private const int CheckedAttemptsMax = 2;

    /// <summary>The changes exist as records, as steps and as messages.</summary>
    private const int CopiesOfChanges = 3;

    private readonly IShardLoop _loop = coordinator.Loop;
    private readonly long _startMicros = coordinator.Loop.NowMicros;
    private readonly long _owner = (coordinator.Loop.Clock.WallMs << 20) | (long)(coordinator.Loop.NextSeed() >> 44);
    private readonly List<ClientRequest> _requests = members.Requests;
    private readonly List<ClientRequest> _fetches = [];
    private readonly HashSet<int> _reserved = [];
    private FetchedRecords _records = null!;
    private ScriptBudget _budget = ScriptBudget.Short;
    private Claim _claim;
    private long _id;
    private long _chargedBytes;
    private long _roundMicros;
    private int _conflicts;

    /// <summary>The batch probably waits for a lock or a leader, and must not hold up the next one. Until then, the
    /// next one collects more requests, and does not compete for the same keys.</summary>
    public bool IsSlow => _loop.NowMicros > Math.Min(_roundMicros + SlowRoundMicros, _startMicros + SlowBatchMicros);

    private long Writer => _requests.TrueForAll(each => each.Writer == _requests[0].Writer) ? _requests[0].Writer : 0;

    public void Start()
    {
        var (map, earlier) = (coordinator.Forwarder.Map, _records);
        _records = new FetchedRecords(slot => map.ShardOfSlot(slot)!.Range);
        foreach (var request in _requests)
        {
            request.MemoryBytesMax = _loop.Admission.SmallestHeap.WriteBytesMax;
            request.Level = Math.Max(request.Level, Features.Transactions.Level);
            _records.Want(request);
        }
        if (earlier is not null)
            _records.Want(earlier);
        _id = (long)(_loop.NextSeed() >> 1);
        var reserves = _conflicts > 0 || _requests.Exists(static request => request.IsWrite);
        var holdMs = Claim.FirstHoldMs << Math.Min(_conflicts, HoldDoublingsMax);
        _claim = new Claim { Owner = reserves ? _owner : 0, HoldMs = holdMs };
        Fetch();
    }

    private void Fetch()
    {
        if (_loop.NowMicros - _startMicros > PatienceMicros)
        {
            Refuse($"TRYAGAIN a request across shards could not get its keys within {PatienceMicros / 1_000_000} s; "
                + "no changes were made");
            return;
        }
        if (_records.HasAllKeys)
            _claim = _claim with { Owner = _owner };
        var round = new StepRound(coordinator.Forwarder, StepKind.Fetch);
        var watchesKeys = _requests.Exists(static request => request.WatchesKeys);
        var isNoTouch = _requests.TrueForAll(static request => request.IsNoTouch || request.Spec.Name == "exists");
        foreach (var participant in _records.Participants.Where(static each => each.NeedsFetch))
        {
            var step = round.Add(participant.ShardId);
            (step.WatchesKeys, step.IsNoTouch) = (watchesKeys, isNoTouch);
            participant.WriteFetch(step.Arguments, _claim);
            if (_claim.Owner != 0)
                _reserved.Add(participant.ShardId);
        }
        _fetches.AddRange(round.Steps);
        Send(round, OnFetched);
    }

    private void OnFetched(StepRound round)
    {
        var bytesMax = _loop.Options.Heap.Replies.ReplyBytesMax;
        if (round.Failed is { } failed)
            Refuse(failed);
        else if (_fetches.Sum(static step => (long)step.Reply.Length) > bytesMax)
            Refuse(TransactionRun.Exceeded($"read at most {bytesMax >> 20} MiB on this node"));
        else if (!round.IsAnyGone
            && round.Steps.TrueForAll(step => _records.TryAdd(step.ShardId, step.Reply.WrittenMemory)))
            Execute();
        else
            Retry(round);
    }

    private void Execute()
    {
        if (_claim.TimeMs == 0)
        {
            var times = _records.Participants.Select(static each => each.TimeMs).DefaultIfEmpty(_loop.Clock.WallMs);
            _claim = _claim with { TimeMs = times.Max() };
        }
        var run = new TransactionRun(_records, _id, coordinator.Events.Kinds);
        if (_budget == ScriptBudget.Short)
        {
            OnExecuted(run, Run(run));
            return;
        }
        var (status, longCall) = (RunStatus.Complete, _budget == ScriptBudget.Full ? _requests[0].Script : null);
        BackgroundRunner runner = longCall is null ? _loop.Background.RunLargeRead : _loop.Background.RunLong;
        longCall?.SetRunning(true);
        runner(() => status = Run(run), failure =>
        {
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
            longCall?.SetRunning(false);
            OnExecuted(run, status);
        });
    }

    /// <summary>May run in the background.</summary>
    private RunStatus Run(TransactionRun run)
    {
        var started = Stopwatch.GetTimestamp();
        var status = run.Run(_requests, new ScriptAttempt
        {
            Index = 0,
            TimeMs = _claim.TimeMs,
            Budget = _budget,
            NowMicros = () => _loop.NowMicros,
            EntryBytesMax = ClientRequest.BytesMax,
        });
        var ticks = (Stopwatch.GetTimestamp() - started) / _requests.Count;
        _requests.ForEach(request => request.CpuTicks += ticks);
        return status;
    }

    private void OnExecuted(TransactionRun run, RunStatus status)
    {
        var isQuick = status is RunStatus.NeedsRecords or RunStatus.Complete && _budget == ScriptBudget.Short;
        if (isQuick && _conflicts == 0 && _loop.NowMicros - _startMicros < SlowRoundMicros && members.TryGrow())
            StartWithNewcomers();
        else if (status == RunStatus.NeedsRecords)
            Fetch();
        else if (status == RunStatus.Complete && (run.NeedsLog || _conflicts >= CheckedAttemptsMax))
            Prepare(run);
        else if (status == RunStatus.Complete)
            Check();
        else if (run.Refusal is { } refusal)
            Refuse(_requests[0].Spec.Name == ExecCommand.Name ? RespErrorText.ExecAbortedBy(refusal) : refusal);
        else if (_budget != ScriptBudget.Short && _requests.Count > 1)
            End(RequestOutcome.Skipped);
        else
            ExecuteWith(_budget == ScriptBudget.Short ? ScriptBudget.Medium : ScriptBudget.Full);
    }

    /// <summary>A new attempt gives the new requests a time that is not before their arrival.</summary>
    private void StartWithNewcomers()
    {
        coordinator.GrowthCount++;
        FreeRecords();
        Start();
    }

    private void ExecuteWith(ScriptBudget budget)
    {
        _budget = budget;
        Execute();
    }

    /// <summary>Records that were unchanged from their fetch to their check all existed together between the rounds.
    /// </summary>
    private void Check()
    {
        var round = new StepRound(coordinator.Forwarder, StepKind.Check);
        foreach (var participant in _records.Participants.Where(static each => each.IsUsed))
        {
            participant.WriteValidation(round.Add(participant.ShardId).Arguments, _claim, intent: null);
            _reserved.Remove(participant.ShardId);
        }
        Send(round, _ =>
        {
            if (round.AreAllYes)
                End(RequestOutcome.Answered);
            else
                Retry(round);
        });
    }

    /// <summary>Shards that were only read prepare too. Otherwise, a client could see a later write there, and still
    /// miss the writes of this transaction.</summary>
    private void Prepare(TransactionRun run)
    {
        var used = _records.Participants.Where(static each => each.IsUsed).ToList();
        if (used.MaxBy(static each => each.ChangedBytes) is not { } home)
        {
            End(RequestOutcome.Answered);
            return;
        }
        var bytes = CopiesOfChanges * used.Sum(static each => (long)each.ChangedBytes);
        if (!_loop.Options.Heap.Replies.TryTake(bytes, bytes))
        {
            Refuse($"SHARDSTORE.OVERLOADED this node has no memory for {bytes / CopiesOfChanges} bytes of changes "
                + "across shards; retry later, or use smaller requests");
            return;
        }
        _chargedBytes = bytes;
        var intent = new Intent(
            _id, home.ShardId, home.Epoch, [.. used.Where(each => each != home).Select(static each => each.ShardId)]);
        var round = new StepRound(coordinator.Forwarder, StepKind.Prepare);
        foreach (var participant in used)
        {
            participant.WriteValidation(
                round.Add(participant.ShardId).Arguments, _claim with { Owner = _owner, MayGrow = run.MayGrow },
                participant == home ? intent : new Intent(_id, home.ShardId, HomeEpoch: 0, []));
        }
        Send(round, _ => OnPrepared(round, intent));
    }

    private void OnPrepared(StepRound round, Intent intent)
    {
        if (!round.AreAllYes)
        {
            var prepared = round.Steps.Where(static step => step.MayHaveRun || StepRound.IsYes(step));
            Abort([.. prepared.Select(static step => step.ShardId)]);
            Retry(round);
            return;
        }
        _reserved.ExceptWith(round.Steps.Select(static step => step.ShardId));
        Release();
        _roundMicros = _loop.NowMicros;
        new StepRound(coordinator.Forwarder, StepKind.Commit, Writer).Send((_id, round.TimeMs), [intent.Home],
            home => OnDecided(home, intent));
    }

    private void Abort(int[] shards) =>
        StepRound.Send(coordinator.Forwarder, StepKind.Abort, (_id, _claim.TimeMs), shards);

    /// <summary>Clients are answered only when all shards have the changes, so that SCAN, keyspace events and backups
    /// need not know about intents.</summary>
    private void OnDecided(StepRound home, Intent intent)
    {
        if (home.AreAllYes)
        {
            StepRound.Finish(coordinator.Forwarder, intent, home.TimeMs,
                isDone => End(isDone ? RequestOutcome.Answered : RequestOutcome.Unknown), Writer);
        }
        else if (home.Failed is not null || (home.IsAnyGone && home.Steps[0].MayHaveRun))
        {
            End(RequestOutcome.Unknown);
        }
        else
        {
            Abort(intent.Participants);
            Retry(home);
        }
    }

    private void Send(StepRound round, Action<StepRound> then)
    {
        _roundMicros = _loop.NowMicros;
        if (round.Steps.Exists(static step => step.PayloadBytes > ClientRequest.BytesMax))
            Refuse(TransactionRun.Exceeded($"change at most {ClientRequest.BytesMax >> 20} MiB in each shard"));
        else
            round.Send(then);
    }

    private void Retry(StepRound round)
    {
        if (round.Failed is { } failed)
        {
            Refuse(failed);
            return;
        }
        FreeRecords();
        if (!round.IsAnyGone)
            (_conflicts, coordinator.RetryCount) = (_conflicts + 1, coordinator.RetryCount + _requests.Count);
        // The successors of a sealed shard appear in the map a little later.
        if (round.IsAnyGone || _conflicts > HoldDoublingsMax)
            coordinator.AfterPause(Start);
        else
            Start();
    }

    private void Refuse(ClientRequest step) => Refuse(
        step.Outcome == RequestOutcome.Answered ? Encoding.UTF8.GetString(step.Reply.Written[1..^2])
        : step.Outcome.IsFinal ? step.Outcome : RequestOutcome.Unavailable);

    /// <summary>The reason may apply to only one of several requests, so they are repeated separately.</summary>
    private void Refuse(RequestOutcome outcome) => End(_requests.Count > 1 ? RequestOutcome.Skipped : outcome);

    private void End(RequestOutcome outcome)
    {
        Release();
        FreeRecords();
        coordinator.CompletedCount += outcome == RequestOutcome.Answered ? _requests.Count : 0;
        foreach (var request in _requests)
        {
            request.Outcome = outcome;
            if (outcome != RequestOutcome.Answered)
                request.Reply.Clear();
        }
        done(this);
    }

    /// <summary>A check of no keys only ends the reservation.</summary>
    private void Release()
    {
        if (_reserved.Count == 0)
            return;
        var round = new StepRound(coordinator.Forwarder, StepKind.Check);
        foreach (var shard in _reserved)
            new Participant(shard).WriteValidation(round.Add(shard).Arguments, new Claim { Owner = _owner }, null);
        _reserved.Clear();
        round.Send();
    }

    private void FreeRecords()
    {
        _fetches.ForEach(static step => step.Reply.Clear());
        _fetches.Clear();
        _loop.Options.Heap.Replies.Return(_chargedBytes);
        _chargedBytes = 0;
    }
}
