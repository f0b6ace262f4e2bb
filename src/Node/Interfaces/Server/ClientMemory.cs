namespace ShardStore.Node.Interfaces.Server;

/// <summary>What all clients together hold of this node's memory. Above <see cref="BytesMax"/> they are slowed down.
/// That alone bounds nothing, because each may still send one request, so every kind of memory has a hard limit too.
/// Thread-safe.</summary>
public sealed class ClientMemory
{
    /// <summary>A request up to this size is accepted however many others are in progress.</summary>
    internal const int SmallRequestBytesMax = 16 << 10;

    private readonly long _requestBytesMax;
    private long _bytes;
    private long _requestBytes;
    private long _evictedCount;

    internal ClientMemory(ServerLimits limits)
    {
        (BytesMax, _requestBytesMax) = (limits.AllHeldBytesMax, limits.AllBufferBytesMax);
        LargeRequests = new(BytesMax);
        // A refusal here is only an error, so closing another connection instead needs a larger difference.
        State = new(limits.AllStateBytesMax, rankMargin: 2, CountEvicted);
        Buffers = new(limits.AllBufferBytesMax, rankMargin: 1, CountEvicted);
        CountShared = Buffers.CountShared;
    }

    public long BytesMax { get; }

    /// <summary>Requests that are not done, replies that are not read, and <see cref="State"/>.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>No client may add to what it holds.</summary>
    public bool IsFull => Bytes > BytesMax;

    /// <summary>Clients closed because of the memory that they held.</summary>
    public long EvictedCount => Interlocked.Read(ref _evictedCount);

    internal LargeRequests LargeRequests { get; }

    /// <summary>Queued commands, watches, subscriptions, tracked prefixes, blocked commands and names.</summary>
    internal ClientBudget State { get; }

    /// <summary>Incomplete requests, unsent replies and messages, and what connections keep for reuse.</summary>
    internal ClientBudget Buffers { get; }

    internal Action<byte[], int> CountShared { get; }

    /// <summary>Requests that need a larger buffer should wait, so that the hard limits are not reached.</summary>
    internal bool IsCrowded => IsFull && Bytes > _requestBytesMax / 3 * 2;

    /// <summary>Much memory will be freed without the help of any client.</summary>
    internal bool HasManyRequests => Interlocked.Read(ref _requestBytes) > _requestBytesMax / 3;

    internal bool HasTooManyRequests => Interlocked.Read(ref _requestBytes) > _requestBytesMax;

    internal string StateRefusal => "SHARDSTORE.OVERLOADED the transactions, watches, subscriptions and other state "
        + $"of this node's clients would exceed {State.BytesMax >> 20} MiB; retry later, or raise clients-mb";

    internal string RequestRefusal => "SHARDSTORE.OVERLOADED the requests in progress on this node exceed "
        + $"{_requestBytesMax >> 20} MiB; retry later, or raise clients-mb";

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    public void CountEvicted() => Interlocked.Increment(ref _evictedCount);

    internal void AddRequests(long bytes) => Interlocked.Add(ref _requestBytes, bytes);
}
