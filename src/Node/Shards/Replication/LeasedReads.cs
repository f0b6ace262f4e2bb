using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>What came of a read under a lease.</summary>
public enum LeasedRead
{
    Refused,
    Answered,

    /// <summary>A value is on disk, or so large that reading it would hold up the loop.</summary>
    Slow,
}

/// <summary>Lets the loops that connections live on read a shard themselves while its leader holds a lease. The shard's
/// own loop says until when, and takes it back before a message leaves that could end the lease or show more than the
/// store has. A read counts only if lease and content were the same after it as before; else the shard's loop
/// answers. A follower is read in the same way, with a read index from the leader in place of the lease.</summary>
public sealed class LeasedReads(
    PageCache[] pages, ShardMeter meter, IClock clock, KeyHolds holds, ReaderBudget budget)
{
    // One for each loop, and the last for what is read beside them.
    private readonly LeasedReader?[] _readers = new LeasedReader?[pages.Length + 1];
    private IKeyValueStore? _store;
    private ShardIntents? _intents;
    private long _untilMicros;
    private long _clockMs;
    private long _aheadMs;
    // Odd while an entry is being applied.
    private long _version;
    private ulong _commitIndex;
    private ulong _followerIndex;
    private volatile bool _isCaughtUp;
    private volatile bool _isFollowerWanted;
    // Otherwise, only the shard's own loop has a reader, and answers for the others.
    private volatile bool _isShared;
    private bool _isClosed;
    private bool _isStale;
    private bool _wasRead;

    /// <summary>Followers open their readers only when the standalone port first asks for them.</summary>
    public bool IsFollowerWanted => _isFollowerWanted;

    private int Loops => pages.Length;

    /// <summary>Must be set before an entry is applied, and before a lease is published. Shard's loop.</summary>
    public void PublishCommit(ulong index) => Volatile.Write(ref _commitIndex, index);

    /// <summary>The index that a follower has applied, or 0 if it must not be read. Shard's loop.</summary>
    public void PublishApplied(ulong index, bool isCaughtUp, ShardReplica machine)
    {
        if (index != 0)
            OpenIfNew(machine.Store);
        Volatile.Write(ref _followerIndex, index);
        _isCaughtUp = index != 0 && isCaughtUp && _isShared;
    }

    /// <summary>Whether this follower will probably have applied the leader's next read index. Any loop.</summary>
    public bool ExpectsReadIndex()
    {
        if (!_isFollowerWanted)
            _isFollowerWanted = true;
        return _isCaughtUp;
    }

    /// <summary>
    /// Returns an index that covers every write which anyone has seen, or 0 without a lease. It also counts the reads
    /// that the follower has served since it last asked. Any loop.
    /// </summary>
    public ulong GrantReadIndex(int loop, int readsServed)
    {
        var untilMicros = Volatile.Read(ref _untilMicros);
        var index = Volatile.Read(ref _commitIndex);
        Volatile.Read(ref _readers[loop])?.Meter.AddReadsElsewhere(readsServed);
        NoteRead();
        return _isShared && clock.MonotonicMicros < untilMicros ? index : 0;
    }

    /// <summary>The lease as it stands; 0 = none. Shard's loop.</summary>
    public void Publish(long untilMicros, ShardReplica machine)
    {
        if (untilMicros != 0)
            OpenIfNew(machine.Store);
        (_clockMs, _aheadMs, _intents) = (machine.ClockMs, machine.AheadMs, machine.Commands.Intents);
        Volatile.Write(ref _untilMicros, untilMicros);
    }

    /// <summary>Returns the budget of a replica that has been removed. Shard's loop.</summary>
    public void Close()
    {
        if (_isShared)
            budget.Return(Loops);
        (_isShared, _isClosed) = (false, true);
    }

    /// <summary>Around everything that changes the store. Shard's loop.</summary>
    public void BeginChange()
    {
        Invariant.Check((_version & 1) == 0, "changes to a store do not overlap");
        Volatile.Write(ref _version, _version + 1);
        Interlocked.MemoryBarrier();
    }

    public void EndChange() => Volatile.Write(ref _version, _version + 1);

    /// <summary>Keeps the group awake. Any loop.</summary>
    public void NoteRead()
    {
        // Writing every time would move the cache line between the cores.
        if (!Volatile.Read(ref _wasRead))
            Volatile.Write(ref _wasRead, true);
    }

    /// <summary>Whether the shard was read since the last call. Shard's loop.</summary>
    public bool TakeWasRead() => Volatile.Read(ref _wasRead) && Interlocked.Exchange(ref _wasRead, false);

    /// <summary>Any loop, one call at a time for each. Unless it is answered nothing has happened, and the shard's loop
    /// must answer.</summary>
    public LeasedRead TryRead(int loop, ClientRequest request)
    {
        if (ValidUntil(request) == 0)
            return LeasedRead.Refused;
        var start = clock.MonotonicMicros;
        var result = Execute(loop, request, start, out var untilMicros);
        if (result != LeasedRead.Answered)
            return result;
        var now = clock.MonotonicMicros;
        if (now >= untilMicros)
        {
            Discard(request);
            return LeasedRead.Refused;
        }
        ReaderOf(loop).Count(request, start, now);
        return LeasedRead.Answered;
    }

    internal LeasedReader ReaderOf(int loop) => _readers[loop]!;

    /// <summary>Null until the replica may first be read.</summary>
    internal LeasedReader? FindReader(int loop) => Volatile.Read(ref _readers[loop]);

    /// <summary>
    /// The reply counts only if a later reading of the clock is before <paramref name="untilMicros"/>.
    /// </summary>
    internal LeasedRead Execute(int loop, ClientRequest request, long startMicros, out long untilMicros)
    {
        untilMicros = 0;
        var version = Volatile.Read(ref _version);
        if (ValidUntil(request) == 0 || (version & 1) != 0
            || Volatile.Read(ref _readers[loop]) is not { } reader || _intents!.Blocks(request))
            return LeasedRead.Refused;
        var isAnswered = reader.TryRead(request, TimeAt(startMicros), Volatile.Read(ref _clockMs), pages[loop]);
        Volatile.ReadBarrier();
        untilMicros = ValidUntil(request);
        if (isAnswered && Volatile.Read(ref _version) == version && !holds.Delays(request))
        {
            pages[loop].Confirm();
            NoteRead();
            return LeasedRead.Answered;
        }
        if (reader.IsClosed)
            Volatile.Write(ref _isStale, true);
        Discard(request);
        request.IsSlow = reader.IsSlow;
        return reader.IsSlow ? LeasedRead.Slow : LeasedRead.Refused;
    }

    /// <summary>A command of one key, beside all loops, one call at a time. Where it is not answered nothing has
    /// happened.</summary>
    public bool TryReadSlow(ClientRequest request)
    {
        if (Volatile.Read(ref _readers[^1]) is not { } reader)
            return false;
        var version = Volatile.Read(ref _version);
        var start = clock.MonotonicMicros;
        var isAnswered = reader.TryRead(request, TimeAt(start), Volatile.Read(ref _clockMs), mayWait: true);
        Volatile.ReadBarrier();
        if (isAnswered && (!reader.UsedPages || ((version & 1) == 0 && Volatile.Read(ref _version) == version)))
        {
            reader.Count(request, start, clock.MonotonicMicros);
            return true;
        }
        if (reader.IsClosed)
            Volatile.Write(ref _isStale, true);
        Discard(request);
        return false;
    }

    /// <summary>Whether reading would take long; nothing is served. On the shard's loop.</summary>
    public LeasedRead Probe(int loop, ClientRequest request)
    {
        if (_store is null)
            return LeasedRead.Refused;
        var reader = OwnReader(loop);
        reader.TryRead(request, TimeAt(clock.MonotonicMicros), _clockMs);
        Discard(request);
        return reader.IsSlow ? LeasedRead.Slow : LeasedRead.Refused;
    }

    /// <summary>Whether a key holds a value that takes long to read. On the shard's loop.</summary>
    public bool HoldsSlow(IKeyValueStore store, int loop, int database, ReadOnlySpan<byte> key)
    {
        OpenIfNew(store);
        return OwnReader(loop).HoldsSlow(database, key);
    }

    /// <summary>Estimates a write from the records in memory. On the shard's loop.</summary>
    public WriteSize SizeOf(IKeyValueStore store, int loop, ClientRequest write)
    {
        OpenIfNew(store);
        return OwnReader(loop).SizeOf(write);
    }

    private long TimeAt(long nowMicros) => clock.WallMsAt(nowMicros) + Volatile.Read(ref _aheadMs);

    private long ValidUntil(ClientRequest request) =>
        request.Forwarding.ReadIndex == 0 ? Volatile.Read(ref _untilMicros)
        : request.Forwarding.ReadIndex <= Volatile.Read(ref _followerIndex) ? long.MaxValue : 0;

    internal static void Discard(ClientRequest request)
    {
        request.Reply.Clear();
        request.Failure = null;
    }

    private void OpenIfNew(IKeyValueStore store)
    {
        if (_store != store || Volatile.Read(ref _isStale) || (!_isShared && TryShare()))
            Open(store);
    }

    private bool TryShare() => _isShared = _isShared || (!_isClosed && budget.TryTake(Loops));

    private void Open(IKeyValueStore store)
    {
        var isOutdated = Interlocked.Exchange(ref _isStale, false) || _store != store;
        (_store, var isShared) = (store, TryShare());
        for (var loop = 0; loop < _readers.Length; loop++)
        {
            if (_readers[loop] is null ? isShared || loop == Loops : isOutdated)
                OpenReader(loop);
        }
    }

    private LeasedReader OwnReader(int loop) => _readers[loop] ?? OpenReader(loop);

    private LeasedReader OpenReader(int loop)
    {
        var reader = new LeasedReader(_store!.OpenReader(), _store.Deletions, _readers[loop]?.Meter ?? meter.NewPart());
        Volatile.Write(ref _readers[loop], reader);
        return reader;
    }
}
