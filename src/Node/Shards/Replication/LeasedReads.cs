using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>What came of a read on a connection's loop.</summary>
public enum LeasedRead
{
    Refused,
    Answered,

    /// <summary>A value is on disk, or so large that reading it would hold up the loop.</summary>
    Slow,
}

/// <summary>Lets the loops that connections live on read a replica themselves. The shard's own loop says whether they
/// may, and takes that back before a message leaves that could elect another leader or show more than the store has. A
/// read counts only if permission and content were the same after it as before; else the shard's loop answers. Unless
/// the leader has a lease or is the only voter, other replicas must then confirm the read.</summary>
public sealed class LeasedReads(
    PageCache[] pages, ShardMeter meter, IClock clock, KeyHolds holds, ReaderBudget budget)
{
    // One for each loop, and the last for what is read beside them.
    private readonly LeasedReader?[] _readers = new LeasedReader?[pages.Length + 1];
    private IKeyValueStore? _store;
    private ShardIntents? _intents;
    private volatile DeletionHistory? _deletions;
    private volatile ReplicaView? _view;
    // The same view while the replica may be read, and otherwise null.
    private volatile ReplicaView? _readable;
    private long _untilMicros;
    private long _clockMs;
    private long _aheadMs;
    // Odd while an entry is being applied.
    private long _version;
    private ulong _commitIndex;
    private ulong _appliedIndex;
    private volatile bool _isCaughtUp;
    private volatile bool _isFollowerWanted;
    // Otherwise, only the shard's own loop has a reader, and answers for the others.
    private volatile bool _isShared;
    private bool _isClosed;
    private bool _isStale;
    private bool _wasRead;

    /// <summary>Followers open their readers only when the standalone port first asks for them.</summary>
    public bool IsFollowerWanted => _isFollowerWanted;

    /// <summary>Null unless the replica is running. Any thread.</summary>
    public ReplicaView? View => _view;

    /// <summary>The shard has applied the writes up to this version. Any thread.</summary>
    public ulong Version => _deletions?.Version ?? 0;

    private int Loops => pages.Length;

    /// <summary>Must be set before an entry is applied, and before reads are allowed. Shard's loop.</summary>
    public void PublishCommit(ulong index) => Volatile.Write(ref _commitIndex, index);

    /// <summary>Must be called before a message of a later term leaves. Shard's loop.</summary>
    public void PublishView(ReplicaView? view) => _view = view;

    /// <summary>Allows reads of the current <see cref="View"/>. Shard's loop.</summary>
    /// <param name="machine">What is read.</param>
    /// <param name="appliedIndex">How much of the log it has.</param>
    /// <param name="untilMicros">Until then, a read needs no confirmation.</param>
    /// <param name="isCaughtUp">A follower has applied its whole log, and can answer from memory.</param>
    public void Allow(ShardReplica machine, ulong appliedIndex, long untilMicros, bool isCaughtUp = false)
    {
        OpenIfNew(machine.Store);
        PublishState(machine);
        Volatile.Write(ref _appliedIndex, appliedIndex);
        Volatile.Write(ref _untilMicros, untilMicros);
        (_readable, _isCaughtUp) = (_view, isCaughtUp && _isShared);
    }

    /// <summary>Shard's loop.</summary>
    public void Forbid(ShardReplica machine)
    {
        (_readable, _isCaughtUp) = (null, false);
        Volatile.Write(ref _untilMicros, 0);
        PublishState(machine);
    }

    /// <summary>Whether this follower will probably have applied the leader's next read index. Any loop.</summary>
    public bool ExpectsReadIndex()
    {
        if (!_isFollowerWanted)
            _isFollowerWanted = true;
        return _isCaughtUp;
    }

    /// <summary>Returns an index that covers every write which anyone has seen unless a later leader exists, or 0. It
    /// also counts the reads that a follower has served since it last asked. Any thread.</summary>
    public ulong GrantReadIndex(ReplicaView leader, int readsServed)
    {
        if (readsServed > 0)
            meter.AddReadsElsewhere(readsServed);
        NoteRead();
        return _readable == leader ? Volatile.Read(ref _commitIndex) : 0;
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
    public LeasedRead TryRead(int loop, ClientRequest request, ReadProof proof)
    {
        if (ViewFor(request, proof) is null)
            return LeasedRead.Refused;
        var start = clock.MonotonicMicros;
        var result = Execute(loop, request, proof, start, out var untilMicros);
        if (result != LeasedRead.Answered)
            return result;
        var now = clock.MonotonicMicros;
        ReaderOf(loop).CountWork(request, now - start);
        return ReaderOf(loop).TryEnd(request, proof, now, untilMicros) ? LeasedRead.Answered : LeasedRead.Refused;
    }

    internal LeasedReader ReaderOf(int loop) => _readers[loop]!;

    /// <summary>Null until the replica may first be read.</summary>
    internal LeasedReader? FindReader(int loop) => Volatile.Read(ref _readers[loop]);

    /// <summary>If the read is answered, <see cref="LeasedReader.TryEnd"/> must follow.</summary>
    internal LeasedRead Execute(
        int loop, ClientRequest request, ReadProof proof, long startMicros, out long untilMicros)
    {
        untilMicros = 0;
        var version = Volatile.Read(ref _version);
        if (ViewFor(request, proof) is not { } view || (version & 1) != 0
            || Volatile.Read(ref _readers[loop]) is not { } reader || _intents!.Blocks(request))
            return LeasedRead.Refused;
        var appliedIndex = Volatile.Read(ref _appliedIndex);
        var isAnswered = reader.TryRead(request, TimeAt(startMicros), Volatile.Read(ref _clockMs), pages[loop]);
        Volatile.ReadBarrier();
        untilMicros = Volatile.Read(ref _untilMicros);
        if (isAnswered && _readable == view && Volatile.Read(ref _version) == version && !holds.Delays(request))
        {
            (request.Forwarding.Unconfirmed, request.Forwarding.AppliedIndex) = (view, appliedIndex);
            pages[loop].Confirm();
            NoteRead();
            return LeasedRead.Answered;
        }
        if (reader.IsClosed)
            Volatile.Write(ref _isStale, true);
        request.DiscardReply();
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
            var now = clock.MonotonicMicros;
            reader.CountWork(request, now - start);
            reader.CountServed(request, now, isLeader: true);
            return true;
        }
        if (reader.IsClosed)
            Volatile.Write(ref _isStale, true);
        request.DiscardReply();
        return false;
    }

    /// <summary>Whether reading would take long; nothing is served. On the shard's loop.</summary>
    public LeasedRead Probe(int loop, ClientRequest request)
    {
        if (_store is null)
            return LeasedRead.Refused;
        var reader = OwnReader(loop);
        reader.TryRead(request, TimeAt(clock.MonotonicMicros), _clockMs);
        request.DiscardReply();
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

    private ReplicaView? ViewFor(ClientRequest request, ReadProof proof) =>
        _readable is { } view && (view.IsLeader || request.Forwarding.IsForFollower)
        && (proof == ReadProof.Given || request.MayAwaitQuorum(proof) || Volatile.Read(ref _untilMicros) != 0)
            ? view : null;

    private void PublishState(ShardReplica machine) => (_clockMs, _aheadMs, _intents, _deletions) =
        (machine.ClockMs, machine.AheadMs, machine.Commands.Intents, machine.Store.Deletions);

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
