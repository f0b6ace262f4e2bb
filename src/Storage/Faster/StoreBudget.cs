namespace ShardStore.Storage.Faster;

/// <summary>The memory and the dead disk space that all stores of an engine share. Any store may use memory that is
/// free. When there is none, each store is entitled to a share in proportion to its recent use, and the stores above
/// their share evict their oldest pages. Thread-safe.</summary>
internal sealed class StoreBudget
{
    /// <summary>A store below its share may grow before the others have shrunk, by this fraction of the budget.
    /// </summary>
    private const int OverdraftDivisor = 8;

    /// <summary>The garbage collector's tables and the ends of the pages' arrays take about this fraction more than
    /// the pages, which the stores leave free.</summary>
    private const int OverheadDivisor = 32;

    private readonly StoreOptions _options;
    private long _pageBytes;
    private long _fixedBytes;
    private long _comingBytes;
    private long _weights;
    private int _logs;

    public StoreBudget(StoreOptions options)
    {
        _options = options;
        Cache = options.ReadCacheBytes == 0 ? null : new ReadCache(options.ReadCacheBytes);
    }

    public ReadCache? Cache { get; }

    public long UsedBytes => Volatile.Read(ref _pageBytes) + FixedBytes;

    /// <summary>Negative while the budget is exceeded.</summary>
    public long FreeBytes => UsableBytes - UsedBytes;

    /// <inheritdoc cref="IStoreEngine.IndexShare"/>
    public double IndexShare => (double)(Volatile.Read(ref _fixedBytes) + Volatile.Read(ref _comingBytes))
        / _options.TotalMemoryBytes;

    /// <summary>Dead bytes that one log may hold in addition to a multiple of its live bytes.</summary>
    public long SlackBytes =>
        Math.Min(_options.CompactionSlackBytes, Math.Max(_options.PageBytes, _options.TotalSlackBytes / Logs));

    /// <summary>The memory that a log may fill while it is opened, before anything is known about its use.</summary>
    public long InitialBytes => LimitFor(ownBytes: 0, share: 1.0 / Logs);

    public int Logs => Math.Max(1, Volatile.Read(ref _logs));

    private long UsableBytes => _options.TotalMemoryBytes - (_options.TotalMemoryBytes / OverheadDivisor);

    /// <summary>The indexes and the read cache, which cannot be evicted.</summary>
    private long FixedBytes => Volatile.Read(ref _fixedBytes) + (Cache?.UsedBytes ?? 0);

    public void AddLogs(int count) => Interlocked.Add(ref _logs, count);

    public void AddPageBytes(long bytes) => Interlocked.Add(ref _pageBytes, bytes);

    public void AddFixedBytes(long bytes) => Interlocked.Add(ref _fixedBytes, bytes);

    /// <summary>Counts the memory that an index will take when it grows soon.</summary>
    public void AddComingBytes(long bytes) => Interlocked.Add(ref _comingBytes, bytes);

    public void AddWeight(long weight) => Interlocked.Add(ref _weights, weight);

    /// <summary>The memory that a log's pages may take, given what they take now and the log's recent use.</summary>
    public long LimitFor(long ownBytes, long weight) =>
        LimitFor(ownBytes, share: (double)weight / Math.Max(1, Volatile.Read(ref _weights)));

    private long LimitFor(long ownBytes, double share)
    {
        long free = FreeBytes;
        long entitled = (long)(Math.Min(1, share) * (UsableBytes - FixedBytes));
        long overdraft = Math.Max(0, free + (_options.TotalMemoryBytes / OverdraftDivisor));
        return Math.Max(ownBytes + free, Math.Min(entitled, ownBytes + overdraft));
    }
}
