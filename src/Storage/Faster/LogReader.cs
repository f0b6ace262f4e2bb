using FASTER.core;
using Session = FASTER.core.ClientSession<FASTER.core.SpanByte, FASTER.core.SpanByte, byte,
    ShardStore.Storage.Faster.RecordCopy, FASTER.core.Empty, ShardStore.Storage.Faster.ReaderFunctions>;

namespace ShardStore.Storage.Faster;

/// <summary>Looks up records for another thread than the log's own, in a session of its own. FASTER keeps the memory of
/// a record from being reused while it is read, but not the bytes from being overwritten.</summary>
internal sealed class LogReader : IDisposable
{
    private const int Idle = 0;
    private const int Busy = 1;
    private const int Closed = 2;

    /// <summary>Keeps this session out of what FASTER stores with a checkpoint: it writes nothing.</summary>
    private const long NoSerial = -1;
    private readonly FasterKV<SpanByte, SpanByte> _faster;
    private readonly LogDevice _device;
    private readonly DeferredRead _disk;
    private readonly LogReaders _all;
    private readonly Session _session;
    private int _state;

    public LogReader(FasterKV<SpanByte, SpanByte> faster, LogDevice device, LogReaders all)
    {
        _all = all;
        _faster = faster;
        _device = device;
        _disk = new DeferredRead(device);
        _session = faster.For(new ReaderFunctions()).NewSession<ReaderFunctions>();
    }

    public bool IsClosed => Volatile.Read(ref _state) == Closed;

    public long Reads { get; private set; }

    public void CountRead() => Reads++;

    public StoreRead TryFind(ReadOnlySpan<byte> storedKey, RecordCopy into, bool mayWait)
    {
        if (Interlocked.CompareExchange(ref _state, Busy, Idle) != Idle)
            return StoreRead.Unsure;
        long begin = _faster.Log.BeginAddress;
        DeferredRead.Current = _disk;
        try
        {
            if (_all.ArePaused)
                return StoreRead.Unsure;
            CountRead();
            Status status = Read(storedKey, into, mayWait);
            if (_disk.IsCutShort)
                return mayWait ? StoreRead.Unsure : StoreRead.Slow;
            if (_device.HasFailed)
                return StoreRead.Unsure;
            if (status.Found)
                return StoreRead.Found;
            // A record may have been moved from before the new begin to the end after its place was looked up.
            return status.NotFound && begin == _faster.Log.BeginAddress ? StoreRead.Missing : StoreRead.Unsure;
        }
        finally
        {
            DeferredRead.Current = null;
            Volatile.Write(ref _state, Idle);
        }
    }

    public void WaitUntilIdle()
    {
        SpinWait wait = default;
        while (Volatile.Read(ref _state) == Busy)
            wait.SpinOnce();
    }

    /// <summary>From any thread; waits for a read that is under way.</summary>
    public void Dispose()
    {
        SpinWait wait = default;
        int before;
        while ((before = Interlocked.CompareExchange(ref _state, Busy, Idle)) == Busy)
            wait.SpinOnce();
        if (before == Closed)
            return;
        _session.Dispose();
        Volatile.Write(ref _state, Closed);
    }

    private unsafe Status Read(ReadOnlySpan<byte> storedKey, RecordCopy into, bool mayWait)
    {
        _disk.Restart();
        fixed (byte* pinned = storedKey)
        {
            SpanByte key = new(storedKey.Length, (nint)pinned);
            byte input = 0;
            RecordCopy output = into;
            Status status = _session.Read(ref key, ref input, ref output, serialNo: NoSerial);
            if (!status.IsPending)
                return status;
        }
        do
            _disk.Finish(mayWait);
        while (!_session.CompletePending(wait: false));
        return into.Status;
    }
}

/// <summary>FASTER's callbacks for readers.</summary>
internal sealed class ReaderFunctions : FunctionsBase<SpanByte, SpanByte, byte, RecordCopy, Empty>
{
    public override bool SingleReader(ref SpanByte key, ref byte input, ref SpanByte value, ref RecordCopy dst,
        ref ReadInfo readInfo)
    {
        dst.Take(value.AsReadOnlySpan());
        return true;
    }

    public override bool ConcurrentReader(ref SpanByte key, ref byte input, ref SpanByte value, ref RecordCopy dst,
        ref ReadInfo readInfo)
    {
        dst.Take(value.AsReadOnlySpan());
        return true;
    }

    public override void ReadCompletionCallback(ref SpanByte key, ref byte input, ref RecordCopy output, Empty ctx,
        Status status, RecordMetadata recordMetadata) => output.Status = status;
}
