namespace ShardStore.Node.Shards.Telemetry;

/// <summary>Means of one series at one resolution: the newest buckets, in order. Grows up to its bound, then forgets
/// the oldest. It grows by pages, since all series grow in the same step: to copy them would hold up a loop.</summary>
internal sealed class RollupRing(int bucketsMax)
{
    private const int PageBuckets = 256;

    /// <summary>A bucket's place is its number modulo the bound. Places of no bucket that is held are empty.</summary>
    private LoadCode[]?[]? _pages;
    private long _openBucket = long.MinValue;
    private double _openSum;
    private int _openCount;

    /// <summary>Number of the oldest bucket held; a bucket's number is its start time divided by its width.</summary>
    public long FirstBucket { get; private set; }

    public int Count { get; private set; }

    /// <summary>One past the newest closed bucket.</summary>
    public long EndBucket => FirstBucket + Count;

    public bool IsEmpty => Count == 0 && _openCount == 0;

    /// <summary>Adds to the bucket that is being filled; a later bucket closes the one before. A sample for a bucket
    /// already closed is dropped.</summary>
    public void Add(long bucket, double value)
    {
        if (bucket < _openBucket || (Count > 0 && bucket < EndBucket))
            return;
        if (bucket > _openBucket)
        {
            CloseBefore(bucket);
            _openBucket = bucket;
        }
        _openSum += value;
        _openCount++;
    }

    /// <summary>Closes the bucket being filled when it is older than <paramref name="bucket"/>.</summary>
    public void CloseBefore(long bucket)
    {
        if (_openCount == 0 || _openBucket >= bucket)
            return;
        Put(_openBucket, LoadCode.Of(_openSum / _openCount));
        _openSum = 0;
        _openCount = 0;
    }

    /// <summary>Sets a closed bucket. False for one that is known, or too old to be held: it stays as it is.</summary>
    public bool Put(long bucket, LoadCode value)
    {
        DropBefore(bucket + 1 - bucketsMax);
        if (Count == 0)
            FirstBucket = bucket;
        // History arrives after the first fresh samples when a controller takes over.
        var (first, end) = (Math.Min(FirstBucket, bucket), Math.Max(EndBucket, bucket + 1));
        if (end - first > bucketsMax)
            return false;
        (FirstBucket, Count) = (first, (int)(end - first));
        var (page, at) = Place(bucket);
        _pages ??= new LoadCode[(bucketsMax + PageBuckets - 1) / PageBuckets][];
        var codes = _pages[page] ??= new LoadCode[Math.Min(PageBuckets, bucketsMax - (page * PageBuckets))];
        if (!codes[at].IsNone)
            return false;
        codes[at] = value;
        return true;
    }

    public LoadCode At(long bucket)
    {
        if (bucket < FirstBucket || bucket >= EndBucket)
            return LoadCode.None;
        var (page, at) = Place(bucket);
        return _pages![page]?[at] ?? LoadCode.None;
    }

    /// <summary>Lets go of buckets that are too old, and of their memory: a series that ended would stay for ever.
    /// </summary>
    public void DropBefore(long bucket)
    {
        if (bucket >= EndBucket)
            (_pages, Count) = (null, 0);
        for (; Count > 0 && FirstBucket < bucket; FirstBucket++, Count--)
        {
            var (page, at) = Place(FirstBucket);
            if (_pages![page] is not { } codes)
                continue;
            codes[at] = LoadCode.None;
            if (at == codes.Length - 1 && Array.TrueForAll(codes, static code => code.IsNone))
                _pages[page] = null;
        }
    }

    private (int Page, int At) Place(long bucket) => Math.DivRem((int)(bucket % bucketsMax), PageBuckets);
}
