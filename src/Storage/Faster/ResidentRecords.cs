using FASTER.core;

namespace ShardStore.Storage.Faster;

/// <summary>Reads and overwrites the records that are in memory without a FASTER session, whose epoch protection costs
/// more than the access itself. Only the log's own thread may do so: no other thread evicts pages or makes them
/// read-only, except while that thread waits in <see cref="ShardLog.BeginCheckpoint"/>. Whatever is not the newest
/// record of its hash chain is left to the session.</summary>
internal readonly struct ResidentRecords(LogAccessor<SpanByte, SpanByte> log, LogPages pages)
{
    /// <summary>Beyond this, the processor's own prefetcher has taken over.</summary>
    private const int PrefetchedBytesMax = 2048;

    /// <summary>Returns false if the session must do the read. The address is the head of the key's chain.</summary>
    public bool TryRead(long address, ReadOnlySpan<byte> storedKey, ReadSink sink)
    {
        Span<byte> stored = ValueAt(address, storedKey);
        if (!stored.IsEmpty)
            sink.Take(storedKey, stored, address);
        return !stored.IsEmpty;
    }

    /// <summary>Returns false if the session must do the write. A corrupt record is left unchanged.</summary>
    public bool TryOverwrite(long address, ReadOnlySpan<byte> storedKey, ReadOnlySpan<byte> stored, ReadSink old)
    {
        Span<byte> target = address >= log.ReadOnlyAddress ? ValueAt(address, storedKey) : [];
        if (target.Length != stored.Length)
            return false;
        old.Take(storedKey, target, address);
        if (!old.IsDamaged)
            stored.CopyTo(target);
        return true;
    }

    private unsafe Span<byte> ValueAt(long address, scoped ReadOnlySpan<byte> storedKey)
    {
        if (address < Math.Max(log.HeadAddress, log.BeginAddress))
            return [];
        Span<byte> page = pages.From(address);
        if (RawRecord.TryParse(page, address, out RawRecord record) > page.Length)
            return [];
        fixed (byte* value = record.Value)
        {
            int lines = (Math.Min(record.Value.Length, PrefetchedBytesMax) - 1) / CpuCache.LineBytes;
            CpuCache.Prefetch(value + CpuCache.LineBytes, lines);
            return record.Info.Invalid || record.Info.Tombstone || !record.Key.SequenceEqual(storedKey)
                ? []
                : new Span<byte>(value, record.Value.Length);
        }
    }
}
