using ShardStore.Engine;
using ShardStore.Node.Clocks;
using ShardStore.Node.Requests;
using ShardStore.Node.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Replication;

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
/// answers.</summary>
public sealed class LeasedReads(int loops, ShardMeter meter, IClock clock)
{
    // One for each loop, and the last for what is read beside them.
    private readonly LeasedReader?[] _readers = new LeasedReader?[loops + 1];
    private IKeyValueStore? _store;
    private ShardIntents? _intents;
    private long _untilMicros;
    private long _clockMs;
    private long _aheadMs;
    // Odd while an entry is being applied.
    private long _version;
    private bool _isStale;
    private bool _wasRead;

    /// <summary>The lease as it stands; 0 = none. Shard's loop.</summary>
    public void Publish(long untilMicros, ShardReplica machine)
    {
        if (untilMicros != 0)
            OpenIfNew(machine.Store);
        (_clockMs, _aheadMs, _intents) = (machine.ClockMs, machine.AheadMs, machine.Commands.Intents);
        Volatile.Write(ref _untilMicros, untilMicros);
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
        var version = Volatile.Read(ref _version);
        if (Volatile.Read(ref _untilMicros) == 0 || (version & 1) != 0
            || Volatile.Read(ref _readers[loop]) is not { } reader || _intents!.Blocks(request))
            return LeasedRead.Refused;
        var start = clock.MonotonicMicros;
        var isAnswered = reader.TryRead(request, TimeAt(start), Volatile.Read(ref _clockMs));
        Volatile.ReadBarrier();
        var now = clock.MonotonicMicros;
        if (isAnswered && now < Volatile.Read(ref _untilMicros) && Volatile.Read(ref _version) == version)
        {
            reader.Count(request, start, now);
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
        if (_readers[loop] is not { } reader)
            return LeasedRead.Refused;
        reader.TryRead(request, TimeAt(clock.MonotonicMicros), _clockMs);
        Discard(request);
        return reader.IsSlow ? LeasedRead.Slow : LeasedRead.Refused;
    }

    /// <summary>Whether a key holds a value that takes long to read. On the shard's loop.</summary>
    public bool HoldsSlow(IKeyValueStore store, int loop, int database, ReadOnlySpan<byte> key)
    {
        OpenIfNew(store);
        return _readers[loop]!.HoldsSlow(database, key);
    }

    /// <summary>Estimates a write from the records in memory. On the shard's loop.</summary>
    public WriteSize SizeOf(IKeyValueStore store, int loop, ClientRequest write)
    {
        OpenIfNew(store);
        return _readers[loop]!.SizeOf(write);
    }

    private long TimeAt(long nowMicros) => clock.WallMsAt(nowMicros) + Volatile.Read(ref _aheadMs);

    private static void Discard(ClientRequest request)
    {
        request.Reply.Clear();
        request.Failure = null;
    }

    private void OpenIfNew(IKeyValueStore store)
    {
        if (_store != store || Volatile.Read(ref _isStale))
            Open(store);
    }

    private void Open(IKeyValueStore store)
    {
        _store = store;
        Volatile.Write(ref _isStale, false);
        for (var loop = 0; loop < _readers.Length; loop++)
        {
            var counted = _readers[loop]?.Meter ?? meter.NewPart();
            Volatile.Write(ref _readers[loop], new LeasedReader(store.OpenReader(), counted));
        }
    }
}
