namespace ShardStore.Storage.Faster;

/// <summary>Walks the log and keeps the records that the index still points at. (FASTER's own iterator gives records
/// that are long dead when keys are longer than 8 bytes.) A record that is written during a scan moves to the end of
/// the log, where the scan finds it later. Cursors come from clients, so an address is never trusted: a walk starts at
/// a page's first record and skips what lies before the address.</summary>
internal sealed class LogScanner(ShardLog log, ShardRecords records)
{
    private const int GenerationShift = 48;
    private const ulong AddressMask = (1UL << GenerationShift) - 1;

    /// <summary>Dead records looked at in one call for each live one asked for, so that a call stays short.</summary>
    private const int ExaminedPerRecord = 16;
    private const int ExaminedMin = 4096;
    private readonly RecordBuffer _long = new();
    private long _lastNext = -1;

    public ulong Scan(ulong cursor, int recordsMax, IRecordVisitor visitor)
    {
        long from = AddressOf(cursor);
        long examinedLeft = Math.Max(ExaminedMin, recordsMax * (long)ExaminedPerRecord);
        int recordsLeft = recordsMax;
        long next = WalkStart(from);
        using RawLog raw = new(log);
        while (next < log.TailAddress && recordsLeft > 0 && examinedLeft > 0)
        {
            PageWalk walk = raw.WalkPage(next);
            PageWalk ahead = walk;
            log.Index.Prefetch(ref ahead, HashIndex.PrefetchedRecords);
            while (recordsLeft > 0 && examinedLeft > 0 && walk.TryNext(out RawRecord record))
            {
                log.Index.Prefetch(ref ahead, records: 1);
                if (record.Address < from)
                    continue;
                examinedLeft--;
                if (TryVisit(record, visitor))
                    recordsLeft--;
            }
            next = walk.Next;
        }
        _lastNext = next;
        return next >= log.TailAddress ? 0 : CursorOf(next);
    }

    /// <summary>Copies the live records of one space into another log's records.</summary>
    public void CopyTo(ShardRecords target, KeySpace space)
    {
        using RawLog raw = new(log);
        for (long next = log.BeginAddress; next < log.TailAddress;)
        {
            PageWalk walk = raw.WalkPage(next);
            while (walk.TryNext(out RawRecord record))
            {
                if (record.IsKey && record.Key[0] == (byte)space && log.IsNewest(record)
                    && records.TryRead(space, record.Key[1..], _long))
                    target.Put(record.ReadHeader(log.Directory).Stamp, record.Key[1..], _long.Value);
            }
            next = walk.Next;
        }
    }

    private bool TryVisit(in RawRecord record, IRecordVisitor visitor)
    {
        if (!record.IsKey || !log.IsNewest(record))
            return false;
        RecordHeader header = record.ReadHeader(log.Directory);
        ReadOnlySpan<byte> value = record.Value[RecordCodec.HeaderBytes..];
        if (header.Format == RecordCodec.FormatHead)
        {
            records.TryRead(header.Stamp.Space, record.Key[1..], _long);
            value = _long.Value;
        }
        visitor.Visit(header.Stamp.Space, record.Key[1..], value, header.Stamp.ExpireAtMs, header.Stamp.Sequence);
        return true;
    }

    private ulong CursorOf(long address) => ((log.Generation & 0xFFFF) << GenerationShift) | (ulong)address;

    private long AddressOf(ulong cursor)
    {
        bool ours = cursor >> GenerationShift == (log.Generation & 0xFFFF);
        long address = ours ? (long)(cursor & AddressMask) : 0;
        return Math.Clamp(address, log.BeginAddress, log.TailAddress);
    }

    /// <summary>An address that this scanner gave out last starts a record for sure, if the page is still there.
    /// </summary>
    private long WalkStart(long from)
    {
        if (from == _lastNext)
            return from;
        return Math.Max(log.BeginAddress, from / log.Shape.PageBytes * log.Shape.PageBytes);
    }
}
