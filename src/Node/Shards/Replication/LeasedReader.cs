using System.Diagnostics;
using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>One loop's own way into a shard: a reader of the store, what commands see of it, and the counts of what was
/// served. Used by that loop alone.</summary>
internal sealed class LeasedReader : IRecordReader
{
    private readonly IStoreReader _store;
    private readonly ReadContext _context;
    private StoreRead _last;
    private bool _mayWait;
    private int _unreported;

    public LeasedReader(IStoreReader store, DeletionHistory deletions, MeterPart meter)
    {
        _store = store;
        Meter = meter;
        _context = new ReadContext(new KeyReader(this) { Deletions = deletions }, Random.Shared.Next());
    }

    public MeterPart Meter { get; }

    /// <summary>The store was cleared or replaced: there is a new one to read.</summary>
    public bool IsClosed => _store.IsClosed;

    /// <summary>After a read that does not count: a value is on disk or large.</summary>
    public bool IsSlow => _last == StoreRead.Slow;

    /// <summary>The last read used pages of a collection or parts of a string, so it is consistent only if nothing was
    /// written meanwhile.</summary>
    public bool UsedPages { get; private set; }

    private bool IsSure => _last is StoreRead.Found or StoreRead.Missing;

    /// <summary>Executes a command that only reads its keys. False: the reply does not count, for a record is on disk,
    /// large or just being written, or was found expired by this node's clock alone.</summary>
    public bool TryRead(ClientRequest request, long nowMs, long clockMs, PageCache? pages = null, bool mayWait = false)
    {
        (_context.Keys.Pages = pages)?.Begin();
        _mayWait = mayWait;
        _last = StoreRead.Missing;
        UsedPages = false;
        _context.Keys.Budget.Reset(isLimited: !mayWait);
        var isValid = false;
        try
        {
            isValid = CommandExecutor.Read(request, _context, Math.Max(nowMs, clockMs), clockMs) && IsSure;
        }
        // A page that is missing or does not fit is probably being written. Only the store's own thread can tell.
        catch (Exception stopped) when (stopped is BudgetExceededException or StorageCorruptException)
        {
            _last = IsSlow || stopped is BudgetExceededException ? StoreRead.Slow : StoreRead.Unsure;
            _context.Keys.Record.Release();
        }
        _context.ForgetReply();
        _context.Keys.Pages = null;
        return isValid;
    }

    public bool HoldsSlow(int database, ReadOnlySpan<byte> key) => _store.IsSlow(Databases.KeysOf(database), key);

    public long PrefetchIndex(ClientRequest read) =>
        read.Arguments.Count > 1 ? _store.PrefetchIndex(Databases.KeysOf(read.Database), read.Arguments[1]) : 0;

    public void PrefetchRecord(long key) => _store.PrefetchRecord(key);

    public WriteSize SizeOf(ClientRequest write)
    {
        (_mayWait, _last) = (false, StoreRead.Missing);
        _context.Keys.Budget.Reset(isLimited: false);
        var size = WriteSize.Of(write, _context);
        return IsSure ? size : WriteSize.Unknown;
    }

    /// <summary>Decides about a read that has its reply: it is current, stays unconfirmed, or is discarded.</summary>
    /// <param name="request">The read.</param>
    /// <param name="proof">What its caller accepts.</param>
    /// <param name="nowMicros">A time after the read.</param>
    /// <param name="untilMicros">The end of the lease that the replica had after the read.</param>
    public bool TryEnd(ClientRequest request, ReadProof proof, long nowMicros, long untilMicros)
    {
        var isCurrent = nowMicros < untilMicros || proof == ReadProof.Given;
        if (!isCurrent && request.MayAwaitQuorum(proof))
            return true;
        request.Forwarding.Unconfirmed = null;
        if (isCurrent)
            CountServed(request, nowMicros, isLeader: true);
        else
            request.DiscardReply();
        return isCurrent;
    }

    /// <summary>A read may take less than a microsecond, but the rounding errors cancel out in the sums. The reads of a
    /// run share its time.</summary>
    public void CountWork(ClientRequest request, long micros, int runLength = 1)
    {
        request.CpuTicks = micros * (Stopwatch.Frequency / 1_000_000) / runLength;
        Meter.AddCpuTicks(request.CpuTicks);
    }

    /// <summary>The reads of a follower are demand for the leader to count.</summary>
    public void CountServed(ClientRequest request, long nowMicros, bool isLeader)
    {
        if (isLeader)
            Meter.AddRead(request.PayloadBytes, request.Reply.Length);
        else
            _unreported++;
        Meter.Latency.Record(nowMicros - request.SubmittedMicros);
    }

    /// <summary>Returns how many reads a follower has served since the last call.</summary>
    public int TakeUnreported()
    {
        (var count, _unreported) = (_unreported, 0);
        return count;
    }

    bool IRecordReader.TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        UsedPages |= space == KeySpace.Page || (into.Wanted != ValueRange.None && into.Wanted != ValueRange.All);
        // One record that cannot be read is enough.
        if (IsSure)
            _last = _store.TryRead(space, key, into, _mayWait);
        return _last == StoreRead.Found;
    }
}
