using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Transactions;

/// <summary>Takes a batch of requests through two-phase commit: it fetches their records, executes them, prepares every
/// shard that they used, commits at one of those (the home) and then at the others. A batch that only reads checks its
/// records a second time instead. A conflict starts a new attempt. Keys that keep expiring would fail every one of
/// them, so later attempts lock their keys with empty intents before they fetch them and choose their time. Nothing
/// here is durable, because the clients' connections end with this node, and <see cref="IntentRecovery"/> does the
/// rest. Owned by the loop.</summary>
internal sealed class TransactionBatch(
    TransactionCoordinator coordinator, BatchMembers members, Action<TransactionBatch> done)
{
    private const long PatienceMicros = 30_000_000;
    private const long SlowRoundMicros = 50_000;
    private const long SlowBatchMicros = 250_000;
    private const int HoldDoublingsMax = 3;

    /// <summary>A read reserves its keys after one conflict. Any batch locks them after this many.</summary>
    private const int CheckedAttemptsMax = 2;

    /// <summary>After this many locked attempts have needed other keys and failed, all keys are locked.</summary>
    private const int EscapesMax = 2;

    /// <summary>Long runs do not count toward the patience, unless there have been more conflicts than this.</summary>
    private const int ExcusedConflictsMax = CheckedAttemptsMax + EscapesMax + 1;

    /// <summary>The shards wait this many times longer for a step that carries a whole part.</summary>
    private const int HoldsPerPart = 4;

    private const int HoldMsMax = 60_000;

    /// <summary>The changes also exist as steps and as messages, but only one part at a time.</summary>
    private const int CopiesOfPart = 2;

    /// <summary>The memory of a fetch apart from its reply.</summary>
    private const int FetchOverheadBytes = 512;

    private readonly IShardLoop _loop = coordinator.Loop;
    private readonly long _startMicros = coordinator.Loop.NowMicros;
    private readonly long _owner = (coordinator.Loop.Clock.WallMs << 20) | (long)(coordinator.Loop.NextSeed() >> 44);
    private readonly List<ClientRequest> _requests = members.Requests;
    private readonly List<ClientRequest> _fetches = [];
    private readonly HashSet<int> _reserved = [];

    // The shards that may have an intent of this attempt, until the home is asked to decide.
    private readonly List<int> _prepared = [];
    private FetchedRecords _records = null!;
    private Participant? _lockHome;
    private Claim _claim;
    private long _id;
    private long _openCommit;
    private long _chargedBytes;
    private long _fetchedBytes;
    private long _roundMicros;
    private long _excusedMicros;
    private int _conflicts;
    private int _escapes;
    private bool _mayBeCommitted;

    /// <summary>The batch probably waits for a lock or a leader, and must not hold up the next one. Until then, the
    /// next one collects more requests, and does not compete for the same keys.</summary>
    public bool IsSlow => _loop.NowMicros > Math.Min(_roundMicros + SlowRoundMicros, _startMicros + SlowBatchMicros);

    private long Writer => _requests.TrueForAll(each => each.Writer == _requests[0].Writer) ? _requests[0].Writer : 0;

    private BatchRunner Runner => field ??= new BatchRunner(coordinator, _requests, OnExecuted);

    private bool MustLock => _conflicts >= CheckedAttemptsMax;

    public void Start()
    {
        Invariant.Check(_prepared.Count == 0 && !_mayBeCommitted, "an attempt starts only after an aborted one");
        var (map, earlier) = (coordinator.Forwarder.Map, _records);
        _records = new FetchedRecords(slot => map.ShardOfSlot(slot)!.Range);
        foreach (var request in _requests)
        {
            request.MemoryBytesMax = _loop.Admission.SmallestHeap.WriteBytesMax;
            _records.Want(request);
        }
        if (earlier is not null)
            _records.Want(earlier);
        if (MustLock && (earlier!.HasAllKeys || _escapes >= EscapesMax))
            _records.WantAllKeys();
        (_id, _lockHome) = ((long)(_loop.NextSeed() >> 1), null);
        var reserves = _conflicts > 0 || _requests.Exists(static request => request.IsWrite);
        // This attempt will compute for about as long as the last one.
        var holdMs = (Claim.FirstHoldMs << Math.Min(_conflicts, HoldDoublingsMax))
            + (_conflicts > 0 ? 2 * Runner.BusyMicros / 1000 : 0);
        _claim = new Claim { Owner = reserves ? _owner : 0, HoldMs = (int)Math.Min(HoldMsMax, holdMs) };
        Runner.BeginAttempt(_records);
        Fetch(MustLock ? Lock : Execute);
    }

    private void Fetch(Action then)
    {
        if (!Runner.IsWaiting && _loop.NowMicros - _startMicros - _excusedMicros > PatienceMicros)
        {
            Refuse($"TRYAGAIN a request across shards could not get its keys within {PatienceMicros / 1_000_000} s; "
                + "no changes were made");
            return;
        }
        if (_records.HasAllKeys)
            _claim = _claim with { Owner = _owner };
        var round = new StepRound(coordinator.Forwarder, StepKind.Fetch);
        var watchesKeys = _requests.Exists(static request => request.Options.WatchesKeys);
        var isNoTouch = _requests.TrueForAll(
            static request => request.Options.IsNoTouch || request.Spec.Name == "exists");
        foreach (var participant in _records.Participants.Where(static each => each.NeedsFetch))
        {
            var step = round.Add(participant.ShardId);
            (step.Options.WatchesKeys, step.Options.IsNoTouch) = (watchesKeys, isNoTouch);
            participant.WriteFetch(step.Arguments, _claim);
            if (_claim is { Owner: not 0, HeldId: 0 })
                _reserved.Add(participant.ShardId);
        }
        _fetches.AddRange(round.Steps);
        Send(round, _ => OnFetched(round, then));
    }

    private void OnFetched(StepRound round, Action then)
    {
        var bytesMax = _loop.Options.Heap.Replies.ReplyBytesMax;
        var bytes = round.Steps.Sum(static step => (long)step.Reply.Length + FetchOverheadBytes);
        (_fetchedBytes, coordinator.FetchedBytes) = (_fetchedBytes + bytes, coordinator.FetchedBytes + bytes);
        if (round.Failed is { } failed)
            Refuse(failed);
        else if (_fetchedBytes > bytesMax)
            Refuse(TransactionRun.Exceeded($"read at most {bytesMax >> 20} MiB on this node"));
        else if (round.Steps.Exists(static step => step.Forwarding.HasMetHold))
            RetryWithoutGroups(round);
        else if (!round.IsAnyGone && !round.IsAnyNo
            && round.Steps.TrueForAll(step => _records.TryAdd(step.ShardId, step.Reply.WrittenMemory)))
            then();
        else
            Retry(round);
    }

    /// <summary>The locks may have come between two writes of a pipeline, of which only the later one is applied.
    /// </summary>
    private void RetryWithoutGroups(StepRound round)
    {
        var slots = _records.HasAllKeys ? [] : _fetches.SelectMany(
            static step => Enumerable.Range(0, step.Arguments.Count).Skip(TransactionStep.FirstKey),
            static (step, i) => HashSlot.Of(step.Arguments[i]));
        ContendedSlots.Announce(coordinator.Forwarder, slots.Distinct(), _claim.HoldMs >> CheckedAttemptsMax);
        Retry(round);
    }

    /// <summary>The fetch before this has waited for the keys and reserved them, because preparing never waits.
    /// </summary>
    private void Lock()
    {
        coordinator.LockCount++;
        _lockHome = _records.Participants.FirstOrDefault();
        var round = new StepRound(coordinator.Forwarder, StepKind.Prepare);
        foreach (var participant in _records.Participants)
        {
            var intent = new Intent(_id, _lockHome!.ShardId, participant == _lockHome ? participant.Epoch : 0, []);
            participant.WriteLock(round.Add(participant.ShardId).Arguments, _claim, intent);
        }
        _records.Forget();
        FreeRecords();
        SendPrepare(round, () => Fetch(Execute));
    }

    private void Execute()
    {
        if (_claim.TimeMs == 0)
        {
            var times = _records.Participants.Select(static each => each.TimeMs).DefaultIfEmpty(_loop.Clock.WallMs);
            _claim = _claim with { TimeMs = times.Max() };
        }
        Runner.Execute(_id, _claim.TimeMs);
    }

    private void OnExecuted(TransactionRun run, RunStatus status)
    {
        if (run.TryFetch is not null && _conflicts <= ExcusedConflictsMax)
            (_excusedMicros, _roundMicros) = (_excusedMicros + _loop.NowMicros - _roundMicros, _loop.NowMicros);
        var isQuick = status is RunStatus.NeedsRecords or RunStatus.Complete && Runner.Budget == ScriptBudget.Short;
        if (isQuick && _conflicts == 0 && _loop.NowMicros - _startMicros < SlowRoundMicros && members.TryGrow())
            StartWithNewcomers();
        else if (status == RunStatus.NeedsRecords)
            Fetch(Execute);
        else if (status == RunStatus.Complete && (run.NeedsLog || _conflicts >= CheckedAttemptsMax))
            Prepare(run);
        else if (status == RunStatus.Complete)
            Check();
        else if (run.Refusal is { } refusal)
            Refuse(_requests[0].Spec.Name == ExecCommand.Name ? RespErrorText.ExecAbortedBy(refusal) : refusal);
        else if (Runner.Budget != ScriptBudget.Short && _requests.Count > 1)
            End(RequestOutcome.Skipped);
        else
            ExecuteWithLargerBudget();
    }

    /// <summary>A new attempt gives the new requests a time that is not before their arrival.</summary>
    private void StartWithNewcomers()
    {
        coordinator.GrowthCount++;
        FreeRecords();
        Start();
    }

    private void ExecuteWithLargerBudget()
    {
        Runner.RaiseBudget();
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
        home = _lockHome ?? home;
        var partBytes = _loop.Options.IntentPartBytes;
        var changedBytes = used.Sum(static each => (long)each.ChangedBytes);
        var bytes = changedBytes + (CopiesOfPart * used.Sum(each => (long)Math.Min(each.ChangedBytes, partBytes)));
        if (!_loop.Options.Heap.Replies.TryTake(bytes, bytes))
        {
            Refuse($"SHARDSTORE.OVERLOADED this node has no memory for {changedBytes} bytes of changes "
                + "across shards; retry later, or use smaller requests");
            return;
        }
        _chargedBytes = bytes;
        var holdMs = Math.Min(HoldMsMax, _claim.HoldMs * (changedBytes > partBytes ? HoldsPerPart : 1));
        _claim = _claim with { Owner = _owner, HoldMs = holdMs, MayGrow = run.MayGrow };
        var intent = new Intent(
            _id, home.ShardId, home.Epoch, [.. used.Where(each => each != home).Select(static each => each.ShardId)]);
        _openCommit = coordinator.OpenCommits.Begin();
        PrepareParts(used, intent, partBytes);
    }

    /// <summary>A shard that has all its changes gets empty parts, which show that the coordinator is alive.</summary>
    private void PrepareParts(List<Participant> participants, Intent intent, int partBytes)
    {
        var round = new StepRound(coordinator.Forwarder, StepKind.Prepare);
        var claim = _claim with { HasMoreParts = participants.Exists(each => each.UnsentBytes > partBytes) };
        foreach (var participant in participants)
        {
            var own = participant.ShardId == intent.Home ? intent : new Intent(_id, intent.Home, HomeEpoch: 0, []);
            participant.WriteValidation(round.Add(participant.ShardId).Arguments, claim, own, partBytes);
        }
        SendPrepare(round, () =>
        {
            if (claim.HasMoreParts)
                PrepareParts(participants, intent, partBytes);
            else
                Decide(intent, round.TimeMs);
        });
    }

    private void SendPrepare(StepRound round, Action then) => Send(round, _ =>
    {
        var prepared = round.Steps.Where(static step => step.Forwarding.MayHaveRun || StepRound.IsYes(step));
        _prepared.AddRange([.. prepared.Select(static step => step.ShardId).Except(_prepared)]);
        if (!round.AreAllYes)
        {
            Retry(round);
            return;
        }
        _reserved.ExceptWith(_prepared);
        _claim = _claim with { HeldId = _id };
        then();
    });

    private void Decide(Intent intent, long timeMs)
    {
        Invariant.Check(
            intent.Participants.Append(intent.Home).All(_prepared.Contains), "all shards prepare before a commit");
        _mayBeCommitted = true;
        _prepared.Clear();
        Release();
        _roundMicros = _loop.NowMicros;
        new StepRound(coordinator.Forwarder, StepKind.Commit, Writer).Send((_id, timeMs), [intent.Home],
            home => OnDecided(home, intent));
    }

    private void Abort()
    {
        coordinator.OpenCommits.End(_openCommit);
        if (_prepared.Count > 0)
            StepRound.Send(coordinator.Forwarder, StepKind.Abort, (_id, _claim.TimeMs), [.. _prepared]);
        _prepared.Clear();
    }

    /// <summary>Clients are answered only when all shards have the changes, so that SCAN, keyspace events and backups
    /// need not know about intents.</summary>
    private void OnDecided(StepRound home, Intent intent)
    {
        if (home.AreAllYes)
        {
            StepRound.Finish(coordinator.Forwarder, intent, home.TimeMs,
                isDone => End(isDone ? RequestOutcome.Answered : RequestOutcome.Unknown), Writer);
        }
        else if (home.Failed is not null || (home.IsAnyGone && home.Steps[0].Forwarding.MayHaveRun))
        {
            End(RequestOutcome.Unknown);
        }
        else
        {
            _mayBeCommitted = false;
            _prepared.AddRange(intent.Participants);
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
        if (Runner.IsWaiting)
        {
            Runner.Cancel(() => Retry(round));
            return;
        }
        var isGone = round.IsAnyGone;
        Abort();
        FreeRecords();
        _escapes += !isGone && _lockHome is not null && _records.HasNewKeys ? 1 : 0;
        if (!isGone)
            (_conflicts, coordinator.RetryCount) = (_conflicts + 1, coordinator.RetryCount + _requests.Count);
        // The successors of a sealed shard appear in the map a little later.
        if (isGone || _conflicts > HoldDoublingsMax)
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
        if (Runner.IsWaiting)
        {
            Runner.Cancel(() => End(outcome));
            return;
        }
        Invariant.Check(
            !_mayBeCommitted || outcome == RequestOutcome.Answered || outcome == RequestOutcome.Unknown,
            "a transaction that may have committed is not refused");
        Abort();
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
        _fetchedBytes = 0;
        _loop.Options.Heap.Replies.Return(_chargedBytes);
        _chargedBytes = 0;
    }
}
