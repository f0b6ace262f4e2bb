namespace ShardStore.Storage.Faster;

/// <summary>Finds expired records without scanning the log or keeping a copy of their keys. For each 4 KiB block of the
/// log, it keeps the earliest expiry time of the records that begin there, and the minimum of those per page and for
/// the whole log. A time may be too early, because its record may have been replaced or deleted. It is corrected when
/// it is due.</summary>
internal sealed class ExpiryIndex(int pageBytes)
{
    private const int BlockBytes = 4096;
    private const long Never = long.MaxValue;

    /// <summary>The work of one search, in blocks in memory. It takes about a millisecond.</summary>
    private const int WorkMax = 512;
    private const int WorkOfBlockOnDisk = 8;

    private readonly List<Page?> _pages = [];
    private long _firstPage;

    /// <summary>Where the last search stopped early. If each began at the start, it would keep reading the first
    /// blocks for a few keys each, and never reach the others. This way, a backlog makes each read yield more keys.
    /// </summary>
    private long _resumeAddress;

    /// <summary>No record expires before this time. Unit: Unix milliseconds.</summary>
    public long EarliestMs { get; private set; } = Never;

    public void Add(long address, long expireAtMs)
    {
        Page page = PageAt(address / pageBytes);
        int block = (int)(address % pageBytes / BlockBytes);
        page.FirstOffsets[block] = Math.Min(page.FirstOffsets[block], (ushort)(address % BlockBytes));
        page.TimesMs[block] = Math.Min(page.TimesMs[block], expireAtMs);
        page.EarliestMs = Math.Min(page.EarliestMs, expireAtMs);
        EarliestMs = Math.Min(EarliestMs, expireAtMs);
    }

    /// <summary>Forgets the pages that compaction has removed, once they are half of the list.</summary>
    public void DropBelow(long address)
    {
        int count = (int)Math.Clamp((address / pageBytes) - _firstPage, 0, _pages.Count);
        if (2 * count < _pages.Count)
            return;
        _pages.RemoveRange(0, count);
        _firstPage += count;
    }

    /// <summary>See <see cref="IKeyValueStore.FindExpired"/>.</summary>
    public bool Find(ShardLog log, long nowMs, int keysMax, IRecordVisitor visitor)
    {
        if (EarliestMs > nowMs)
            return false;
        using Search search = new(log, nowMs, keysMax, visitor);
        Visit(search, _resumeAddress, until: long.MaxValue);
        Visit(search, from: 0, _resumeAddress);
        _resumeAddress = search.IsExhausted ? search.NextAddress : 0;
        EarliestMs = Never;
        foreach (Page? page in _pages)
            EarliestMs = Math.Min(EarliestMs, page?.EarliestMs ?? Never);
        return search.IsExhausted;
    }

    private void Visit(Search search, long from, long until)
    {
        long end = Math.Min(_firstPage + _pages.Count, (until / pageBytes) + 1);
        for (long number = Math.Max(_firstPage, from / pageBytes); number < end && !search.IsExhausted; number++)
        {
            if (_pages[(int)(number - _firstPage)] is { } page)
                search.Visit(page, number * pageBytes, from, until);
        }
    }

    private Page PageAt(long number)
    {
        if (_pages.Count == 0)
            _firstPage = number;
        // An update in place can give a TTL to a record on an earlier page.
        if (number < _firstPage)
            _pages.InsertRange(0, new Page?[_firstPage - number]);
        _firstPage = Math.Min(_firstPage, number);
        while (_pages.Count <= number - _firstPage)
            _pages.Add(null);
        return _pages[(int)(number - _firstPage)] ??= new Page(pageBytes / BlockBytes);
    }

    private sealed class Page
    {
        public Page(int blocks)
        {
            (TimesMs, FirstOffsets) = (new long[blocks], new ushort[blocks]);
            Array.Fill(TimesMs, Never);
            Array.Fill(FirstOffsets, ushort.MaxValue);
        }

        public long EarliestMs { get; set; } = Never;
        public long[] TimesMs { get; }

        /// <summary>Where the first record with a TTL begins in each block.</summary>
        public ushort[] FirstOffsets { get; }
    }

    private sealed class Search(ShardLog log, long nowMs, int keysMax, IRecordVisitor visitor) : IDisposable
    {
        private readonly RawLog _raw = new(log);
        private int _work;
        private int _keys;

        public bool IsExhausted => keysMax < int.MaxValue && (_work >= WorkMax || _keys >= keysMax);

        /// <summary>The block after the last one that was visited.</summary>
        public long NextAddress { get; private set; }

        public void Visit(Page page, long address, long from, long until)
        {
            if (page.EarliestMs > nowMs)
                return;
            for (int block = 0; block < page.TimesMs.Length && !IsExhausted; block++, address += BlockBytes)
            {
                ref long timeMs = ref page.TimesMs[block];
                if (timeMs > nowMs || address < from || address >= until)
                    continue;
                NextAddress = address + BlockBytes;
                timeMs = VisitBlock(address + page.FirstOffsets[block], NextAddress, timeMs);
            }
            page.EarliestMs = page.TimesMs.Min();
        }

        public void Dispose() => _raw.Dispose();

        /// <summary>Returns the block's new time. An expired record counts until it has been deleted, so one
        /// that expired before the block's time is gone, and needs no lookup.</summary>
        private long VisitBlock(long from, long until, long blockMs)
        {
            long earliestMs = Never;
            long address = Math.Max(from, log.BeginAddress);
            if (address < until)
                _work += log.Memory.Holds(address) ? 1 : WorkOfBlockOnDisk;
            for (; address < until && _raw.TryRead(address, out RawRecord record); address += record.Bytes)
            {
                long expireAtMs = record.ExpireAtMs;
                if (expireAtMs == 0 || expireAtMs < blockMs || (expireAtMs <= nowMs && !log.IsNewest(record)))
                    continue;
                earliestMs = Math.Min(earliestMs, expireAtMs);
                if (expireAtMs > nowMs || _keys++ >= keysMax)
                    continue;
                RecordStamp stamp = record.ReadHeader(log.Directory).Stamp;
                visitor.Visit(stamp.Space, record.Key[1..], [], stamp.ExpireAtMs, stamp.Sequence);
            }
            return earliestMs;
        }
    }
}
