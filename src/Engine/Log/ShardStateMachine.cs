using System.Buffers;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The state behind one shard replica. Deterministic: the same entries in the same order give the same
/// records, replies and clock on every replica. It reads no clock; time comes in with the leader's entries, and only
/// grows. Used by the group's thread only.</summary>
public sealed class ShardStateMachine
{
    /// <summary>Commands in one entry, at most: the place of a command in its entry is part of the version it
    /// writes.</summary>
    public const int CommandsPerEntryMax = 1 << OrdinalBits;

    /// <summary>The limit of Redis. Unit: bytes.</summary>
    internal const int ValueBytesMax = 512 * 1024 * 1024;

    private const int OrdinalBits = 12;

    private readonly ShardContext _context;
    private readonly BoundedSteps _steps;
    private readonly DeletionHistory _deletions;
    private readonly RespWriter _unseen = new() { Budget = ReplyBudget.None };
    private readonly EntryTime _time = new();
    private RoundLedger? _ledger;
    private ChangeCapture? _capture;
    private int[] _ends = new int[16];
    // Of an entry that is applied in several calls: its commands that are done, and up to where the reads among the
    // requests are served.
    private int _doneOfEntry;
    private int _servedOfEntry;
    private long _writer;

    /// <param name="store">The replica's records.</param>
    /// <param name="clockMs">Of the checkpoint the store was opened from; 0 for a new one.</param>
    /// <param name="seed">Should differ for each replica and start, so that their SCAN cursors differ.</param>
    /// <param name="startsClosed">A split or merge created the shard, so its log alone does not give its content.
    /// </param>
    public ShardStateMachine(IKeyValueStore store, long clockMs = 0, int seed = 0, bool startsClosed = false)
    {
        Lifecycle = new ShardLifecycle(store, startsClosed);
        Store = store;
        ClockMs = clockMs;
        Intents = new ShardIntents(store);
        Outboxes = new Outboxes(store);
        Abandoned = new AbandonedPages(store, Outboxes);
        _context = new(new Keyspace(store) { Abandoned = Abandoned }, seed, ValueBytesMax)
        {
            Intents = Intents,
            Outboxes = Outboxes,
        };
        _context.Keys.Recorder = new DeletionRecorder(store, _context.Keys.Budget);
        _deletions = store.Deletions;
        _steps = new BoundedSteps(_context);
    }

    public IKeyValueStore Store { get; }

    public ShardLifecycle Lifecycle { get; }

    /// <inheritdoc cref="Keyspace.Mirror"/>
    public IRecordMirror? Mirror { get => _context.Keys.Mirror; set => _context.Keys.Mirror = value; }

    public AbandonedPages Abandoned { get; }

    public ShardIntents Intents { get; }

    public Outboxes Outboxes { get; }

    /// <summary>Receives the keyspace notifications of the entries that this replica proposed.</summary>
    public IKeyEvents? Events { get => _context.NodeEvents; set => _context.NodeEvents = value; }

    public IKeyHolds? Holds { get; set; }

    /// <inheritdoc cref="BoundedSteps.Pages"/>
    public PageCache? Pages { get => _steps.Pages; set => _steps.Pages = value; }

    /// <summary>A clock that never jumps. Only <see cref="TimeAt"/> reads it.</summary>
    public Func<long>? MonotonicMs { get; set; }

    /// <summary>Highest leader time applied; part of every checkpoint. Unit: Unix milliseconds.</summary>
    public long ClockMs { get; private set; }

    internal Keyspace Keys => _context.Keys;

    /// <summary>By how much the shard's time is ahead of the clock, because clocks were wrong.</summary>
    public long AheadMs => _time.AheadMs;

    /// <summary>The shard's time on its leader, whose clock shows <paramref name="nowMs"/>.</summary>
    public long TimeAt(long nowMs) => _time.At(nowMs, ClockMs, MonotonicMs);

    /// <summary>Executes a read into its reply. See <see cref="CommandExecutor.Read"/> for the result, which is also
    /// false if the read takes too long for an event loop.</summary>
    public bool Read(Invocation read, long nowMs, bool isOnLoop = false)
    {
        _context.Keys.Budget.Reset(isOnLoop);
        _context.Keys.Budget.Caused = default;
        try
        {
            return CommandExecutor.Read(read, _context, TimeAt(nowMs), ClockMs);
        }
        catch (BudgetExceededException)
        {
            return false;
        }
        finally
        {
            _context.Keys.Budget.Reset(isLimited: false);
            TakeCausedWork(read);
        }
    }

    /// <summary>Many requests become one entry, at most <see cref="CommandsPerEntryMax"/>. Reads among them are not in
    /// its bytes: <see cref="Apply"/> serves them at their place. <paramref name="timeMs"/>: see <see cref="TimeAt"/>.
    /// </summary>
    public static void Encode(IReadOnlyList<Invocation> requests, long timeMs, IBufferWriter<byte> into)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(requests.Count, CommandsPerEntryMax);
        EntryCodec.WriteCommands(requests, timeMs, into);
    }

    /// <summary>Executes an entry's commands in order. On the leader that proposed it <paramref name="waiting"/> holds
    /// the requests it was encoded from, reads included, and gets the replies; the caller completes them. False when
    /// <paramref name="isOutOfTime"/> was true after one of them, or is given and one of them exceeded its
    /// <see cref="WorkBudget"/>: the next call, with the same entry, continues. A shard that is not serving ignores
    /// commands, and gives them no replies.</summary>
    public bool Apply(
        ulong index, ReadOnlySpan<byte> payload, IReadOnlyList<Invocation>? waiting, Func<bool>? isOutOfTime = null)
    {
        var kind = EntryCodec.KindOf(payload);
        if (kind == ShardEntryKind.Open)
        {
            ClockMs = Math.Max(ClockMs, Lifecycle.Open(index, payload));
            Outboxes.Load();
            Abandoned.Reset();
        }
        if (kind == ShardEntryKind.Seal)
            Lifecycle.Seal(index, payload, VersionAt(index));
        if (kind == ShardEntryKind.VersionFloor)
            RaiseVersions(index, payload);
        if (kind is ShardEntryKind.Open or ShardEntryKind.VersionFloor || !Lifecycle.IsServing)
            return true;
        var reader = new EntryReader(index, payload);
        ClockMs = Math.Max(ClockMs, reader.ClockMs);
        _context.Keys.NowMs = ClockMs;
        _context.Keys.Version = VersionAt(index);
        Outboxes.Entry = new OutboxEntry(_context.Keys.Buffer, VersionAt(index), ClockMs);
        // Only the node that proposed it tells: once, and after a majority has it.
        _context.Keys.Events = waiting is null ? null : Events;
        (_context.Keys.Buffer.Watcher, _writer) = (Events?.Watcher, 0);
        var isWhole = reader.Kind == ShardEntryKind.Expiry
            ? ApplyExpiry(ref reader, index, isOutOfTime)
            : ApplyCommands(ref reader, index, waiting, isOutOfTime);
        _context.Keys.Buffer.Commit();
        _ledger?.Close();
        Abandoned.Settle();
        if (!isWhole)
            return false;
        reader.ExpectEnd();
        Outboxes.CloseChunks();
        _context.ReleaseBuffers();
        _unseen.Clear();
        return true;
    }

    public ulong VersionAt(ulong index) => Lifecycle.VersionBase + (index << OrdinalBits);

    /// <summary>A forced recovery ends with this entry, and may have undone changes that a stream already has.
    /// </summary>
    private void RaiseVersions(ulong index, ReadOnlySpan<byte> payload)
    {
        Lifecycle.RaiseVersions(index, payload, VersionAt(index));
        Outboxes.Entry = new OutboxEntry(_context.Keys.Buffer, VersionAt(index), ClockMs);
        if (Lifecycle.IsServing)
            Outboxes.DropAll();
    }

    private bool ApplyCommands(
        ref EntryReader reader, ulong index, IReadOnlyList<Invocation>? waiting, Func<bool>? isOutOfTime)
    {
        if (reader.Count > CommandsPerEntryMax)
            reader.Throw($"holds {reader.Count} commands; at most {CommandsPerEntryMax} are allowed");
        var next = 0;
        _context.Keys.Budget.Caused = default;
        for (var i = 0; i < reader.Count; i++)
        {
            if (!ServeReads(waiting, ref next, isOutOfTime))
            {
                _doneOfEntry = i;
                return false;
            }
            if (i % EntryPrefetch.GroupCommands == 0 && i >= _doneOfEntry)
                EntryPrefetch.Run(reader, reader.Count - i, Store, ref _ends);
            var arguments = reader.ReadCommand(ref _ends, out var protocol);
            if (i < _doneOfEntry)
            {
                next++;
                continue;
            }
            // The name is looked up anew: an entry outlives the process and the version that wrote it.
            var spec = ShardCommands.Table.Resolve(arguments);
            if (spec is not { RunsOnShard: true } || !spec.TakesCount(arguments.Count))
                reader.Throw($"contains a command that this node does not know: {RespErrorText.Show(arguments[0])}");
            BeginCommand(reader, VersionAt(index) + (uint)i);
            if (reader.Ticket.Group != 0 && Holds is not null)
                EffectsCommand.VisitLoggedKeys(spec, arguments, (Holds, reader.Ticket),
                    static (write, _, key) => write.Holds.Hold(write.Ticket, key));
            var request = waiting?[next++];
            if (next < waiting?.Count)
                waiting[next].Prefetch();
            if (request is not null && request.Writer != _writer)
                ChangeWriter(request.Writer);
            _context.Reply = ReplyFor(request, protocol);
            _context.Failure = null;
            if (!TryExecute(new CommandStep(spec, arguments), reader.Ticket, isOnLoop: isOutOfTime is not null))
            {
                _doneOfEntry = i;
                return false;
            }
            _deletions.Advance(VersionAt(index) + (uint)i, ClockMs);
            request?.Failure = _context.Failure;
            TakeCausedWork(request);
            _context.Reply.DropIfOverdrawn();
            if (i == reader.Count - 1 || isOutOfTime?.Invoke() != true)
                continue;
            _doneOfEntry = i + 1;
            return false;
        }
        if (!ServeReads(waiting, ref next, isOutOfTime))
        {
            _doneOfEntry = reader.Count;
            return false;
        }
        Invariant.Check(waiting is null || next == waiting.Count, "an entry answers each of its requests");
        _doneOfEntry = _servedOfEntry = 0;
        return true;
    }

    private void BeginCommand(in EntryReader reader, ulong version)
    {
        (_context.Keys.Version, _context.Keys.Database) = (version, reader.Database);
        (_context.Level, _context.MemoryBytesMax) = (reader.Level, reader.MemoryBytesMax);
        if (!_deletions.IsStarted && Features.MissingKeyWatches.IsEnabledAt(reader.Level))
            _deletions.Start();
    }

    /// <summary>A script was charged when it ran, and the entry contains only its effects.</summary>
    private void TakeCausedWork(Invocation? request)
    {
        if (request is null || _context.Keys.Budget.Caused.IsEmpty)
            return;
        var units = _context.Keys.Budget.Caused.Take(request.Arguments);
        if (request.Script is null)
            request.CausedUnits = units;
    }

    private bool TryExecute(scoped in CommandStep step, WriteTicket ticket, bool isOnLoop)
    {
        if (ticket.IsNone)
            return TryWrite(step, isOnLoop);
        if (!(_ledger ??= new RoundLedger(_context)).Admit(ticket, _context.Reply))
            return true;
        _context.KeepReply(RoundLedger.KeptBytesMax);
        if (!TryWrite(step, isOnLoop))
            return false;
        _ledger.Record(ticket, _context.Reply.IsDropped ? [] : _context.Reply.Written);
        return true;
    }

    private bool TryWrite<TStep>(scoped in TStep step, bool isOnLoop) where TStep : IEntryStep, allows ref struct
    {
        var capture = _context.Keys.Capture =
            Outboxes.All.Length == 0 ? null : _capture ??= new ChangeCapture(_context);
        var isDone = _steps.TryRun(step, isOnLoop);
        capture?.EndCommand(isDone);
        return isDone;
    }

    /// <summary>Those up to the next write. False when time is over.</summary>
    private bool ServeReads(IReadOnlyList<Invocation>? waiting, ref int next, Func<bool>? isOutOfTime)
    {
        for (; waiting != null && next < waiting.Count && !waiting[next].IsWrite; next++)
        {
            if (next < _servedOfEntry)
                continue;
            if (!_steps.TryRun(new ReadStep(waiting[next], ClockMs), isOnLoop: isOutOfTime is not null))
                return false;
            TakeCausedWork(waiting[next]);
            _servedOfEntry = next + 1;
            if (isOutOfTime?.Invoke() == true)
                return false;
        }
        return true;
    }

    /// <summary>Changes are reported when they are stored, so two writers must not share the buffer.</summary>
    private void ChangeWriter(long writer)
    {
        _context.Keys.Buffer.Commit();
        (_context.Keys.Buffer.Watcher, _writer) = (Events?.Watcher?.OnBehalfOf(writer), writer);
    }

    private RespWriter ReplyFor(Invocation? request, int protocol)
    {
        if (request is not null)
        {
            request.Reply.MayOverdraw = true;
            return request.Reply;
        }
        _unseen.Clear();
        _unseen.Protocol = protocol;
        return _unseen;
    }

    private bool ApplyExpiry(ref EntryReader reader, ulong index, Func<bool>? isOutOfTime)
    {
        for (var i = 0; i < reader.Count; i++)
        {
            var key = reader.ReadKey(out var space);
            if (i < _doneOfEntry)
                continue;
            // A step may create a collection, whose ID must not depend on where this replica has paused.
            _context.Keys.Version = VersionAt(index) + (uint)i;
            if (!TryWrite(new ExpiryStep(space, key, reader.Count), isOnLoop: isOutOfTime is not null))
            {
                _doneOfEntry = i;
                return false;
            }
            _deletions.Advance(VersionAt(index) + (uint)i, ClockMs);
            if (i == reader.Count - 1 || isOutOfTime?.Invoke() != true)
                continue;
            _doneOfEntry = i + 1;
            return false;
        }
        _doneOfEntry = 0;
        return true;
    }

    private readonly ref struct CommandStep(CommandSpec spec, ArgumentList arguments) : IEntryStep
    {
        private readonly ArgumentList _arguments = arguments;

        public bool MayTakeLong => Inner?.Has(CommandFlags.Metered) == true;

        public bool TakesLong =>
            _arguments.Bytes.Length > BulkCommands.OnLoopBytesMax && Inner?.Has(CommandFlags.Bulk) == true;

        private CommandSpec? Inner => spec.InnerAt == 0 ? spec : ShardCommands.Table.Find(_arguments[spec.InnerAt]);

        public void Run(ShardContext context) => CommandExecutor.Execute(spec, context, _arguments);
    }

    private readonly struct ReadStep(Invocation read, long timeMs) : IEntryStep
    {
        public bool MayTakeLong => read.Spec.Has(CommandFlags.Metered);

        public bool TakesLong => false;

        public void Run(ShardContext context) => CommandExecutor.Read(read, context, timeMs, timeMs);
    }
}
