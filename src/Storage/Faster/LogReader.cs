namespace ShardStore.Storage.Faster;

/// <summary>What a log knows of one <see cref="FasterStoreReader"/>.</summary>
internal sealed class LogReader
{
    private volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    public long Reads { get; private set; }

    public void CountRead() => Reads++;

    /// <summary>Any thread. A read that is in progress does not count.</summary>
    public void Close()
    {
        _isClosed = true;
        Interlocked.MemoryBarrier();
    }
}
