namespace ShardStore.Storage.Faster;

/// <summary>Enumerates keys while they are being written. Reading the log to its end would never finish if the keys
/// are rewritten as fast as they are read, so a scan walks the hash index instead, in the reversed bit order that Redis
/// uses and that survives the growth of the index.
/// <para>That costs a random read per key on disk. If much of the log is on disk when a scan starts, the scan therefore
/// first reads the log in order up to a fixed boundary, and then takes only the records above the boundary from the
/// index. Records move only upwards, so none is missed, but a rewritten key can then be returned twice.</para>
/// </summary>
internal sealed class KeyScanner(ShardLog log, long randomReadBytesMax)
{
    private const int GenerationShift = 48;
    private const long InIndex = 1L << 47;
    private const long HashPositions = 1L << 32;

    /// <summary>Buckets and dead records that one call examines per key requested, so that it stays short.</summary>
    private const int ExaminedPerKey = 16;
    private const int ExaminedMin = 16_384;

    private const long CompactStep = HashPositions >> KeyCursor.CompactBits;

    /// <summary>Unmarked buckets that one call skips, which takes a few milliseconds.</summary>
    private const int SkippedMax = 1 << 20;

    /// <summary>With more records or bytes of log per key of a space, reading only its keys is cheaper.</summary>
    private const int SequentialRecordsPerKey = 16;
    private const int SequentialBytesPerKey = 32 << 10;

    private readonly List<long> _heads = [];
    private readonly List<byte[]> _newerKeys = [];
    private long _keysLeft;
    private long _examinedLeft;

    /// <summary>The buckets and records that the searches for one space have looked at so far.</summary>
    public long Examined { get; private set; }

    private bool IsExhausted => _keysLeft <= 0 || _examinedLeft <= 0;

    public KeyCursor Scan(KeyCursor cursor, int keysMax, IRecordVisitor visitor, KeySpace? only = null)
    {
        ulong generation = log.Generation << GenerationShift;
        long boundary = cursor.Boundary;
        if (cursor == default)
            boundary = log.HeadAddress - log.BeginAddress > randomReadBytesMax ? log.HeadAddress : 0;
        else if (cursor == KeyCursor.LogOrderStart)
            boundary = log.TailAddress;
        else if (cursor.Position >> GenerationShift != generation >> GenerationShift)
            return default; // The store was cleared, so no key has existed throughout the scan.
        (_keysLeft, _examinedLeft) = (keysMax, Math.Max(ExaminedMin, (long)keysMax * ExaminedPerKey));
        _newerKeys.Clear();
        using RawLog raw = new(log);
        long position = (long)(cursor.Position & ((1UL << GenerationShift) - 1));
        while (position < InIndex && !IsExhausted)
        {
            position = Math.Max(position, log.BeginAddress);
            position = position >= boundary ? InIndex : VisitPage(raw.WalkPage(position), boundary, visitor, only);
        }
        for (; position < InIndex + HashPositions && !IsExhausted; position += HashPositions / log.Index.Buckets)
            VisitBucket(raw, log.Index.BucketOf(Reversed((uint)position)), boundary, visitor, only);
        return position >= InIndex + HashPositions ? default : new KeyCursor(generation | (ulong)position, boundary);
    }

    /// <inheritdoc cref="IKeyValueStore.ScanSpace"/>
    public KeyCursor ScanSpace(
        KeySpace space, (long Own, long All) records, KeyCursor cursor, int keysMax, IRecordVisitor visitor)
    {
        if (log.Index.BucketsOf(space) is not { } marked)
            return default;
        long diskBytes = log.HeadAddress - log.BeginAddress;
        if (cursor.Boundary > 0 || (cursor == default && diskBytes > randomReadBytesMax
            && diskBytes <= records.Own * SequentialBytesPerKey
            && records.All <= records.Own * SequentialRecordsPerKey))
            return Scan(cursor, keysMax, visitor, space);
        if (cursor.Position != 0 || records.Own > keysMax || !marked.HasAtMost(ExaminedMin))
            return ScanMarked(space, marked, (long)cursor.Position * CompactStep, keysMax, visitor);
        Find(space, int.MaxValue, visitor);
        return default;
    }

    /// <inheritdoc cref="IKeyValueStore.FindKeys"/>
    public void Find(KeySpace space, int keysMax, IRecordVisitor visitor)
    {
        if (log.Index.BucketsOf(space) is not { } marked)
            return;
        (_keysLeft, _examinedLeft) = (keysMax, 0);
        _newerKeys.Clear();
        using RawLog raw = new(log);
        for (long bucket = -1; _keysLeft > 0 && (bucket = marked.NextFrom(bucket + 1)) >= 0;)
            VisitMarked(raw, space, marked, bucket, visitor);
        Examined -= _examinedLeft;
        if (_keysLeft == keysMax)
            marked.LowestAddress = log.TailAddress;
    }

    private static uint Reversed(uint bits)
    {
        bits = ((bits >> 1) & 0x5555_5555) | ((bits & 0x5555_5555) << 1);
        bits = ((bits >> 2) & 0x3333_3333) | ((bits & 0x3333_3333) << 2);
        bits = ((bits >> 4) & 0x0F0F_0F0F) | ((bits & 0x0F0F_0F0F) << 4);
        return System.Buffers.Binary.BinaryPrimitives.ReverseEndianness(bits);
    }

    private KeyCursor ScanMarked(KeySpace space, SpaceBuckets marked, long position, int keys, IRecordVisitor visitor)
    {
        long examinedMax = Math.Max(ExaminedMin, (long)keys * ExaminedPerKey);
        (_keysLeft, _examinedLeft) = (keys, examinedMax);
        _newerKeys.Clear();
        using RawLog raw = new(log);
        long step = HashPositions / log.Index.Buckets;
        for (int skipped = 0; position < HashPositions; position += step)
        {
            if ((IsExhausted || skipped >= SkippedMax) && position % CompactStep == 0)
                break;
            long bucket = log.Index.BucketOf(Reversed((uint)position));
            if (marked.IsMarked(bucket))
                VisitMarked(raw, space, marked, bucket, visitor);
            else
                skipped++;
        }
        Examined += examinedMax - _examinedLeft;
        return position >= HashPositions ? default : new KeyCursor((ulong)(position / CompactStep));
    }

    private void VisitMarked(RawLog raw, KeySpace space, SpaceBuckets marked, long bucket, IRecordVisitor visitor)
    {
        long before = _keysLeft;
        VisitBucket(raw, bucket, marked.LowestAddress, visitor, space);
        if (_keysLeft == before)
            marked.Unmark(bucket);
    }

    private long VisitPage(PageWalk walk, long boundary, IRecordVisitor visitor, KeySpace? only)
    {
        PageWalk ahead = walk;
        log.Index.Prefetch(ref ahead, HashIndex.PrefetchedRecords);
        while (!IsExhausted && walk.TryNext(out RawRecord record) && record.Address < boundary)
        {
            log.Index.Prefetch(ref ahead, records: 1);
            _examinedLeft--;
            if (record.IsKey && (only is null || record.Key[0] == (byte)only) && log.IsNewest(record))
                Visit(record, visitor);
        }
        return walk.Next;
    }

    private void VisitBucket(RawLog raw, long bucket, long boundary, IRecordVisitor visitor, KeySpace? only = null)
    {
        _examinedLeft--;
        _heads.Clear();
        log.Index.CopyHeads(bucket, _heads);
        long lowest = Math.Max(boundary, log.BeginAddress);
        foreach (long head in _heads)
        {
            if (head >= lowest)
                log.Memory.Prefetch(head);
        }
        foreach (long head in _heads)
        {
            for (long address = head; address >= lowest; _examinedLeft--)
            {
                if (!raw.TryRead(address, out RawRecord record) || record.Info.PreviousAddress >= address)
                    throw new StorageCorruptException(log.Directory, address, "a record of a hash chain");
                address = record.Info.PreviousAddress;
                if (only is { } space && record.Key[0] != (byte)space)
                    continue;
                // A chain that was written under a smaller index also holds keys of other buckets.
                if (record.Info.Invalid || log.Index.BucketOf(HashIndex.HashOf(record.Key)) != bucket
                    || IsSuperseded(record.Key))
                    continue;
                if (record.IsKey)
                    Visit(record, visitor);
                if (address >= lowest)
                    _newerKeys.Add(record.Key.ToArray());
            }
            _newerKeys.Clear();
        }
    }

    private bool IsSuperseded(ReadOnlySpan<byte> storedKey)
    {
        foreach (byte[] newer in _newerKeys)
        {
            if (storedKey.SequenceEqual(newer))
                return true;
        }
        return false;
    }

    private void Visit(in RawRecord record, IRecordVisitor visitor)
    {
        _keysLeft--;
        RecordHeader header = record.ReadHeader(log.Directory);
        RecordStamp stamp = header.Stamp;
        ReadOnlySpan<byte> key = record.Key[1..];
        if (header.Format == RecordCodec.FormatWhole)
            visitor.Visit(stamp.Space, key, record.Value[RecordCodec.HeaderBytes..], stamp.ExpireAtMs, stamp.Sequence);
        else
            visitor.VisitKey(stamp.Space, key, header.ValueBytes, stamp.ExpireAtMs, stamp.Sequence);
    }
}
