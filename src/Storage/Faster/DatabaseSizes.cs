namespace ShardStore.Storage.Faster;

/// <summary>The bytes in each database of a log, by stored number. Every write keeps them up to date. The checkpoints
/// of older releases lack them, and such a log is then measured in steps between its writes, but only once somebody
/// asks. A record is counted by the measurement if it lies in the range that remains, and otherwise by its write.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="known">Null if it must be measured.</param>
internal sealed class DatabaseSizes(ShardLog log, long[]? known)
{
    private readonly long[] _bytes = known?.ToArray() ?? new long[Databases.CountMax];
    private readonly ReadSink _probe = new();
    private volatile bool _isKnown = known is not null;
    private volatile bool _isWanted;

    // The addresses that remain to be measured. Both are 0 before the first step.
    private long _next;
    private long _end;

    public bool HasWork => _isWanted && !_isKnown;

    /// <summary>Returns null while the sizes are unknown. Any thread may call it.</summary>
    public long[]? Snapshot() => _isKnown ? [.. _bytes] : null;

    /// <summary>Any thread may call it.</summary>
    public void Request() => _isWanted = true;

    /// <summary>Whether the measurement has yet to reach the current record of a key.</summary>
    public bool Awaits(ReadOnlySpan<byte> storedKey)
    {
        if (_next >= _end)
            return false;
        _probe.Begin(null);
        return log.TryFind(storedKey, _probe) && Awaits(_probe.Address);
    }

    public void Add(KeySpace space, long bytes)
    {
        if (space.Kind == KeySpace.User)
            _bytes[space.Database] += bytes;
    }

    /// <summary>Receives a live record that the measurement has reached, or that is about to leave its address.
    /// </summary>
    public void Measure(in RawRecord record, in RecordHeader header)
    {
        if (!record.IsKey || !Awaits(record.Address))
            return;
        long valueBytes = header.ValueBytes + RecordCodec.OwnedBytes(header, record.Value);
        Add(header.Stamp.Space, record.Key.Length - 1 + valueBytes);
    }

    /// <summary>Measures one page, which may have to be read from disk.</summary>
    public void Step()
    {
        if (_end == 0)
        {
            Array.Clear(_bytes);
            _end = log.TailAddress;
        }
        _next = Math.Max(_next, log.BeginAddress);
        if (_next < _end)
            MeasurePage();
        _isKnown = _next >= _end;
    }

    private bool Awaits(long address) => address >= _next && address < _end;

    private void MeasurePage()
    {
        using RawLog raw = new(log);
        PageWalk walk = raw.WalkPage(_next);
        while (walk.TryNext(out RawRecord record))
        {
            if (record.IsKey && ((KeySpace)record.Key[0]).Kind == KeySpace.User && log.IsNewest(record))
                Measure(record, record.ReadHeader(log.Directory));
        }
        _next = walk.Next;
    }
}
