using ShardStore.Lua;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

public enum RunStatus
{
    /// <summary>The requests have their replies, and the participants their changes.</summary>
    Complete,
    NeedsRecords,
    NeedsBudget,

    /// <summary>A request has exceeded a limit that Redis does not have.</summary>
    Refused,
}

/// <summary>Executes a batch of requests once on fetched records, with the handlers that a shard would use. All runs
/// of an attempt have the same time and random numbers, or they could need new keys forever.</summary>
public sealed class TransactionRun : IKeyEvents, ILuaSpeculation
{
    /// <summary>The versions of a run appear only in the ids of new collections. No shard's version gets this high.
    /// </summary>
    internal const ulong FirstVersion = 1UL << 55;

    /// <summary>A batch may change this much even if <see cref="Invocation.MemoryBytesMax"/> is lower.</summary>
    private const int ChangedBytesMin = 64 << 20;

    /// <summary>A script may never end if a key is missing that should not be.</summary>
    private const long IncompleteMicrosMax = 100_000;

    /// <summary>A miss usually raises an error, which takes long to unwind.</summary>
    private const long MicrosPerMiss = 200;

    /// <summary>A loop may really have ended at its first miss, so the misses that a script skips are limited to a
    /// multiple of what it has read before them.</summary>
    private const int SkippedMissesPerRead = 8;

    private readonly FetchedRecords _records;
    private readonly ShardContext _context;
    private readonly Dictionary<CollectionId, long> _abandonedBytes = [];
    private readonly List<(int Database, KeyEventKinds Kind, byte[] Name, byte[] Key)> _events = [];
    private readonly KeyEventKinds _wantedEvents;
    private ScriptRun? _scripts;
    private long _incompleteSinceMicros;

    public TransactionRun(FetchedRecords records, long id, KeyEventKinds wantedEvents)
    {
        (_records, _wantedEvents) = (records, wantedEvents);
        var keys = new Keyspace(records) { Transaction = this, Events = this };
        keys.Version = FirstVersion + 1 + ((ulong)id % (FirstVersion / 2));
        _context = new ShardContext(keys, (int)id, ShardStateMachine.ValueBytesMax) { IsTrial = true };
    }

    /// <summary>Blocks the run until the participants have fetched what they want, or returns false. It may end the
    /// run with a <see cref="BudgetExceededException"/>.</summary>
    public Func<bool>? TryFetch { get; init; }

    /// <summary>The run has used up its budget before it could find out all that it lacks.</summary>
    public bool IsCutShort { get; private set; }

    public string? Refusal { get; private set; }

    /// <summary>The batch has written something, used all keys, or found a key expired before its shard's log did.
    /// </summary>
    public bool NeedsLog { get; private set; }

    /// <inheritdoc cref="Claim.MayGrow"/>
    public bool MayGrow { get; private set; }

    internal FetchedRecords Records => _records;

    int ILuaSpeculation.GuessCount => Math.Min(_records.MissCount, SkippedMissesPerRead * _records.ReadCount);

    private Keyspace Keys => _context.Keys;

    private int ChangedBytesMax => Math.Max(ChangedBytesMin, _context.MemoryBytesMax);

    private string ChangeLimit => $"change at most {ChangedBytesMax >> 20} MiB with the memory of the smallest node";

    public static string Exceeded(string limit) =>
        $"ERR a request across shards may {limit}; no changes were made. Use smaller requests, or one hash tag";

    public RunStatus Run(IReadOnlyList<Invocation> requests, ScriptAttempt attempt)
    {
        var (clock, startMicros) = (attempt.NowMicros, attempt.NowMicros());
        attempt = attempt with { NowMicros = () => IsPointless(clock()) ? long.MaxValue : clock() };
        var agreedMs = _records.Participants.Select(static each => each.AgreedMs).DefaultIfEmpty().Min();
        _records.BeginRun(TryFetch);
        Keys.Buffer.Begin();
        _context.Quotas = QuotaCheck.Of(attempt.Quotas, Keys);
        try
        {
            foreach (var request in requests)
            {
                Keys.BeginRead(request, attempt.TimeMs, agreedMs);
                var isLate = request != requests[0] && clock() - startMicros > attempt.Budget.MicrosMax;
                if (IsCutShort = isLate || !TryExecute(request, attempt, startMicros))
                    return _records.IsIncomplete ? RunStatus.NeedsRecords
                        : Refusal is null ? RunStatus.NeedsBudget : RunStatus.Refused;
                NeedsLog |= !Keys.EndRead(request);
                if (request is { IsWrite: true, Script: null })
                    request.KeysFound = request.KeysMissed = 0;
            }
            if (_records.IsIncomplete)
                return RunStatus.NeedsRecords;
            DistributeChanges();
            return RunStatus.Complete;
        }
        finally
        {
            Keys.Buffer.Discard();
            _context.ReleaseBuffers();
            _scripts?.Release();
        }
    }

    bool IKeyEvents.Wants(KeyEventKinds kinds) => (_wantedEvents & kinds) != 0;

    public void Notify(int database, KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if ((_wantedEvents & kind) != 0)
            _events.Add((database, kind, name.ToArray(), key.ToArray()));
    }

    void IKeyEvents.NotifyExpired(int database, ReadOnlySpan<byte> key) =>
        Notify(database, KeyEventKinds.Expired, "expired"u8, key);

    /// <summary>Rounds up, so that a size above a limit never looks equal to it.</summary>
    internal static long MebibytesOf(long bytes) => (bytes + (1 << 20) - 1) >> 20;

    /// <summary>Rejects the copy of a value that is too large, before any of its pages is fetched.</summary>
    internal void CheckCopy(long bytes)
    {
        if (bytes > ChangedBytesMax)
            _context.Refuse(Exceeded($"{ChangeLimit}, but the value has {MebibytesOf(bytes)} MiB"));
    }

    internal void OnAbandoned(CollectionId id, long bytes) => _abandonedBytes[id] = bytes;

    /// <summary>Returns false, after writing an error reply, if the command must not run.</summary>
    internal bool TryBeginCommand(CommandSpec spec, ArgumentList arguments)
    {
        // The shards assign the versions later.
        if (spec.Name is "shardstore.cas" or "shardstore.getv" or "shardstore.hash")
            _context.Refuse($"CROSSSLOT '{spec.Name}' cannot be combined with keys of other shards; use one hash tag");
        MayGrow |= spec.Has(CommandFlags.DenyOutOfMemory);
        // This locks all shards without depending on what they hold.
        if (spec is { Scope: CommandScope.Node, IsWrite: true })
            _records.CountKeys(DatabaseChange.None);
        if (_records.TryBeginCommand(Keys.Buffer.SourceOf(Keys.Database), spec, arguments))
            return true;
        _context.Reply.WriteError(FetchedRecords.NotFetched);
        return false;
    }

    private bool IsPointless(long nowMicros)
    {
        if (!_records.IsIncomplete || _incompleteSinceMicros == 0)
            _incompleteSinceMicros = nowMicros;
        var skippedMicros = MicrosPerMiss * ((ILuaSpeculation)this).GuessCount;
        return nowMicros - _incompleteSinceMicros > IncompleteMicrosMax + skippedMicros;
    }

    private bool TryExecute(Invocation request, ScriptAttempt attempt, long startMicros)
    {
        request.Reply.Clear();
        Keys.Version++;
        Keys.Budget.Reset(isLimited: attempt.Budget == ScriptBudget.Short);
        (_context.Reply, _context.Level, _context.Failure) = (request.Reply, request.Level, null);
        (_context.MemoryBytesMax, _context.IsRead) = (request.MemoryBytesMax, !request.IsWrite);
        _context.ScriptRun = request.Script is null ? null : _scripts ??= new ScriptRun(_context);
        _context.ScriptRun?.Begin(request.Script!, attempt, startMicros);
        request.Script?.Range = new ShardRange(0, 0, HashSlot.Count - 1);
        Keys.Buffer.OnBuffered ??= CheckWrite;
        // Unlike a refusal of the batch, this costs the requests of other tenants nothing.
        if (attempt.Quotas.RefusalOf(request) is { } refusal)
        {
            request.Reply.WriteError(refusal);
            return true;
        }
        _context.Quotas?.Begin(request);
        try
        {
            CommandExecutor.Execute(request.Spec, _context, request.Arguments.List);
            if (_context.Failure is null)
                return KeepsToQuotas(request);
        }
        catch (BudgetExceededException)
        {
            Refusal = _context.ScriptRun?.Error ?? _context.Refusal;
            return false;
        }
        // Nothing has been stored, so a bug or a corrupt page fails only this request.
        catch (Exception failure) when (failure is not InvariantException)
        {
            _context.Failure = failure;
        }
        finally
        {
            request.CausedUnits = Keys.Budget.Caused.Take(request.Arguments);
        }
        request.Failure = _records.IsIncomplete ? null : _context.Failure;
        Refusal = CommandExecutor.ErrorFor(_context.Failure);
        return false;
    }

    /// <summary>The large strings that a request deletes are fetched only if it does not free enough without them.
    /// </summary>
    private bool KeepsToQuotas(Invocation request)
    {
        if (_context.Quotas is not { } quotas || _records.IsIncomplete)
            return true;
        _records.SetNeedsValues(false);
        if (quotas.End(request) is null)
            return true;
        _records.SetNeedsValues(true);
        var refusal = quotas.End(request);
        return _records.IsIncomplete || (Refusal = refusal) is null;
    }

    private void CheckWrite(int bytes)
    {
        _context.ScriptRun?.Writes.OnBuffered(bytes);
        if (Keys.Buffer.PendingBytes > ChangedBytesMax)
            _context.Refuse(Exceeded(ChangeLimit));
    }

    private void Broadcast(DatabaseChange change)
    {
        foreach (var participant in _records.Participants)
        {
            participant.Changes.Number((long)Intent.Change.Databases);
            participant.Changes.Number(change.Database);
            participant.Changes.Number(change.Other);
        }
    }

    private void DistributeChanges()
    {
        foreach (var participant in Keys.Buffer.IsCleared ? _records.Participants : [])
            participant.Changes.Number((long)Intent.Change.Clear);
        foreach (var write in Keys.Buffer.Changes())
        {
            if (write.Space == WriteBuffer.Simulated)
            {
                Broadcast(new DatabaseChange(write.Value[0], write.Value[1]));
                continue;
            }
            var isStack = write is { Space: KeySpace.Page, Change.ExpireAtMs: PageReclaimer.AlreadyExpiredMs };
            _records.ParticipantOf(RecordSlots.Of(write.Space, write.Key))
                .AddChange(write, isStack ? _abandonedBytes[CollectionId.OfKey(write.Key)] : 0);
        }
        foreach (var (database, kind, name, key) in _events)
        {
            var changes = _records.ParticipantOf(HashSlot.Of(key)).Changes;
            changes.Number((long)Intent.Change.Event);
            changes.Number(database);
            changes.Number((long)kind);
            changes.Bytes(name);
            changes.Bytes(key);
        }
        foreach (var participant in _records.Participants)
        {
            Invariant.Check(participant.IsUsed || participant.ChangedBytes == 0, "a transaction locks what it writes");
            NeedsLog |= participant.HasAllKeys || participant.ChangedBytes > 0;
        }
    }
}
