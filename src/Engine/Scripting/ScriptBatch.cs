using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The outcome of an attempt.</summary>
/// <param name="Count">The number of requests, from the first on, that are ready to be encoded into the entry.</param>
/// <param name="IsOverBudget">The next request needs a larger budget.</param>
/// <param name="NeedsEntry">If false, the replies are valid without an entry while the leader has its lease.</param>
public readonly record struct ScriptOutcome(int Count, bool IsOverBudget, bool NeedsEntry);

/// <summary>Prepares a log entry that contains scripts, on the leader. It executes the requests in order on a write
/// buffer that is then discarded. A request with scripts gets its reply and its <see cref="EffectsCommand"/> here.
/// Other writes run only so that later scripts see them, and get their replies when the entry is applied, as reads do.
/// Nothing else may use the store meanwhile.</summary>
public sealed class ScriptBatch
{
    private readonly ShardContext _context;
    private readonly ScriptRun _run;
    private readonly RoundLedger _ledger;
    private readonly RespWriter _unseen = new();
    private bool _needsEntry;

    public ScriptBatch(ShardStateMachine machine, int seed)
    {
        Machine = machine;
        _context = new ShardContext(new Keyspace(machine.Store), seed, ShardStateMachine.ValueBytesMax)
        {
            Intents = machine.Intents,
            Outboxes = machine.Outboxes,
            NodeEvents = machine.Events,
        };
        _run = new ScriptRun(_context);
        _ledger = new RoundLedger(_context);
    }

    public ShardStateMachine Machine { get; }

    private Keyspace Keys => _context.Keys;

    public ScriptOutcome Run(IReadOnlyList<Invocation> requests, ScriptAttempt attempt)
    {
        try
        {
            return RunAll(requests, attempt);
        }
        finally
        {
            Keys.Buffer.Discard();
            _context.ReleaseBuffers();
            _run.Release();
            _ledger.Discard();
            _unseen.Clear();
        }
    }

    /// <summary>An upper bound for the size of a command in an entry, including the entry's header.</summary>
    internal static long EncodedBytes(RespArguments command) => 64L + command.ByteCount + (4L * command.Count);

    private ScriptOutcome RunAll(IReadOnlyList<Invocation> requests, ScriptAttempt attempt)
    {
        var (version, startMicros) = (Machine.VersionAt(attempt.Index), attempt.NowMicros());
        var (count, bytes) = (0, 0L);
        _needsEntry = false;
        _context.Quotas = QuotaCheck.Of(attempt.Quotas, Keys);
        for (; count < requests.Count; count++)
        {
            var request = requests[count];
            // Only an entry with a single request is split into parts, so not even a read may join a large one.
            if (bytes >= attempt.EntryBytesMax
                || (count > 0 && attempt.NowMicros() - startMicros > attempt.Budget.MicrosMax / 2))
                break;
            // The buffer does not simulate what a flush or a swap does to unconfirmed deliveries.
            if (Keys.Buffer.HasSimulated)
                break;
            // Nor does it record deletions.
            if (count > 0 && WatchCommand.NeedsHistory(request))
                break;
            _needsEntry |= request.Script is null || !request.Ticket.IsNone;
            if (!request.IsWrite)
                continue;
            (Keys.Version, Keys.NowMs, Keys.Database) = (version++, attempt.TimeMs, request.Database);
            (_context.Level, _context.Failure) = (request.Level, null);
            _context.MemoryBytesMax = request.Script is null ? request.LoggedMemoryBytesMax : request.MemoryBytesMax;
            if (request.Script is { } call)
                _run.Begin(call, attempt, startMicros);
            if (IsAdmitted(request.Ticket) && !TryRun(request, attempt.Budget))
                return new ScriptOutcome(count, IsOverBudget: request.Script is { AwaitedIntent: null }, _needsEntry);
            bytes += EncodedBytes(request.Logged);
            if (count > 0 && bytes >= attempt.EntryBytesMax)
                break;
        }
        return new ScriptOutcome(count, IsOverBudget: false, _needsEntry);
    }

    /// <summary>The entry reaches the same decision when it is applied, and supplies the recorded reply.</summary>
    private bool IsAdmitted(WriteTicket ticket)
    {
        Keys.Budget.Reset(isLimited: false);
        Keys.Buffer.Begin();
        return ticket.IsNone || _ledger.Admit(ticket, _unseen);
    }

    private bool TryRun(Invocation request, ScriptBudget budget)
    {
        // Another write could fill the buffer without bound. If it is large, it gets an entry of its own.
        Keys.Budget.Reset(isLimited: budget == ScriptBudget.Short || request.Script is null);
        if (!(request.Script is null ? TryWrite(request) : TryRunScripts(request)))
            return false;
        if (request.Ticket.IsNone)
            return true;
        _ledger.Record(request.Ticket, request.Script is not null && _run.IsPromoted ? TransactionStep.Promoted : []);
        if (request.Script is { } call)
            EffectsCommand.EndWithReply(call.Effects, request.Reply.Written);
        return true;
    }

    private bool TryWrite(Invocation request)
    {
        _unseen.Clear();
        _unseen.Protocol = request.Reply.Protocol;
        _context.Reply = _unseen;
        return TryExecute(request);
    }

    private bool TryRunScripts(Invocation request)
    {
        var (call, savepoint) = (_run.Call, Keys.Buffer.Begin());
        request.Reply.Clear();
        (_context.Reply, _context.ScriptRun, Keys.Buffer.OnBuffered) = (request.Reply, _run, _run.Writes.OnBuffered);
        Keys.BeginRead(request, Keys.NowMs, Machine.ClockMs);
        // Only the standalone port gives scripts a ticket.
        _run.MayPromote = !request.Ticket.IsNone && request.Spec.InnerAt == 0;
        _context.Quotas?.Begin(request);
        Keys.Budget.Caused = default;
        var isComplete = TryExecute(request);
        request.CausedUnits = Keys.Budget.Caused.Take(request.Arguments);
        _needsEntry |= !Keys.EndRead(request);
        request.Failure = _context.Failure;
        var error = request.Failure is { } failure ? CommandExecutor.ErrorFor(failure)
            : _run.Error ?? _run.Writes.CheckEntry(EffectsCommand.LoggedReplyBytes(request))
                ?? (isComplete ? _context.Quotas?.End(request) : null);
        if (error is not null)
        {
            Keys.Buffer.RollBack(savepoint);
            call.BeginRun(Keys.Version);
            request.Reply.Clear();
            var isTransaction = request.Spec.Name == ExecCommand.Name;
            if (_run.IsPromoted)
                request.Reply.WriteRaw(TransactionStep.Promoted);
            else
                request.Reply.WriteError(isTransaction ? RespErrorText.ExecAbortedBy(error) : error);
            return true;
        }
        if (Keys.Buffer.Begin() == savepoint)
            EffectsCommand.Begin(call.Effects, Keys.Version);
        else if (request.Spec.InnerAt is > 0 and var innerAt)
            EffectsCommand.AddReply(call.Effects, request.Arguments.List.Slice(0, innerAt), request.Reply.Written);
        _needsEntry |= call.HasWrites;
        return isComplete;
    }

    private bool TryExecute(Invocation request)
    {
        try
        {
            CommandExecutor.Execute(request.Spec, _context, request.Arguments.List);
            return true;
        }
        catch (BudgetExceededException)
        {
            return false;
        }
        finally
        {
            (_context.ScriptRun, Keys.Buffer.OnBuffered) = (null, null);
        }
    }
}
