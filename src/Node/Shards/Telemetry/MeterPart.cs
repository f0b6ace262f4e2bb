namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What one thread has served of a shard. Written by that thread with plain adds and read by the sampler
/// without a lock: 64-bit fields cannot tear, and a sum read a moment late is made up for by the next sample.</summary>
public sealed class MeterPart
{
    private long _reads;
    private long _writes;
    private long _bytesIn;
    private long _bytesOut;
    private long _cpuTicks;

    public long Reads => Volatile.Read(ref _reads);
    public long Writes => Volatile.Read(ref _writes);
    public long BytesIn => Volatile.Read(ref _bytesIn);
    public long BytesOut => Volatile.Read(ref _bytesOut);
    public long CpuTicks => Volatile.Read(ref _cpuTicks);

    /// <summary>Request latency from arrival to reply.</summary>
    public LatencyHistogram Latency { get; } = new();

    public void AddRead(long bytesIn, long bytesOut)
    {
        Grow(ref _reads, 1);
        Grow(ref _bytesIn, bytesIn);
        Grow(ref _bytesOut, bytesOut);
    }

    public void AddWrite(long bytesIn, long bytesOut)
    {
        Grow(ref _writes, 1);
        Grow(ref _bytesIn, bytesIn);
        Grow(ref _bytesOut, bytesOut);
    }

    public void AddCpuTicks(long ticks) => Grow(ref _cpuTicks, ticks);

    private static void Grow(ref long field, long by) => Volatile.Write(ref field, field + by);
}
