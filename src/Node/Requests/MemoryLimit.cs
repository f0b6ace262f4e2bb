namespace ShardStore.Node.Requests;

/// <summary>maxmemory: how much the shard copies of this node may hold, keys and values, before writes that may store
/// more are refused. Nothing is evicted: that would delete replicated data. Any thread; each loop tells what its stores
/// hold.</summary>
public sealed class MemoryLimit
{
    public const string Refusal = "OOM command not allowed when used memory > 'maxmemory'.";

    private const int LoopsMax = 64;
    private readonly long[] _storedOfLoop = new long[LoopsMax];
    private long _bytesMax;
    private long _peakBytes;

    /// <summary>0 = none.</summary>
    public long BytesMax
    {
        get => Volatile.Read(ref _bytesMax);
        set => Volatile.Write(ref _bytesMax, value);
    }

    public long StoredBytes
    {
        get
        {
            var sum = 0L;
            foreach (ref var bytes in _storedOfLoop.AsSpan())
                sum += Volatile.Read(ref bytes);
            return sum;
        }
    }

    public bool IsReached => BytesMax > 0 && StoredBytes > BytesMax;

    /// <summary>The highest <see cref="StoredBytes"/> since startup.</summary>
    public long PeakBytes => Math.Max(StoredBytes, Volatile.Read(ref _peakBytes));

    public void Report(int loop, long storedBytes)
    {
        if (Interlocked.Exchange(ref _storedOfLoop[loop], storedBytes) >= storedBytes)
            return;
        var total = StoredBytes;
        for (var peak = Volatile.Read(ref _peakBytes); peak < total;)
            peak = Interlocked.CompareExchange(ref _peakBytes, total, peak);
    }
}
