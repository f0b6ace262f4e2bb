using ShardStore.Storage.Checkpoints;

namespace ShardStore.Storage.Faster;

/// <summary>Reclaims dead space: it copies the live records at the beginning of the log to its end, and then moves the
/// beginning past them. The files shrink when the next checkpoint no longer needs them. Only the read-only part of the
/// log can be compacted, and a checkpoint makes all of it read-only.</summary>
internal sealed class LogCompactor(ShardLog log, StoreBudget budget, DatabaseSizes sizes)
{
    /// <summary>Whether the log is larger than its live records times a factor, plus the store's slack.</summary>
    public bool Exceeds(double factor, in StoreCounters counters) => log.BeginAddress < log.ReadOnlyAddress
        && log.TailAddress - log.BeginAddress > budget.SlackBytes + (factor * CompactedBytes(counters));

    /// <summary>Whether compaction would free more than a page.</summary>
    public bool HasDeadSpace(in StoreCounters counters) => log.BeginAddress < log.ReadOnlyAddress
        && log.TailAddress - log.BeginAddress > log.Shape.PageBytes + CompactedBytes(counters);

    /// <summary>The size of a log that holds only the live records.</summary>
    public static long CompactedBytes(in StoreCounters counters) =>
        counters.LiveBytes + (counters.RecordCount * LogShape.RecordOverheadBytes);

    /// <summary>A page on disk is read as a whole. In memory, a quarter keeps the step under a millisecond.</summary>
    public long StepBytes => log.Memory.Holds(log.BeginAddress) ? log.Shape.PageBytes / 4 : log.Shape.PageBytes;

    /// <summary>Must not be called during a checkpoint. If it throws <see cref="StorageCorruptException"/>, no record
    /// has been lost.</summary>
    public void Step()
    {
        long until = Math.Min(log.BeginAddress + StepBytes, log.ReadOnlyAddress);
        using RawLog raw = new(log);
        PageWalk walk = raw.WalkPage(log.BeginAddress);
        while (walk.TryNext(out RawRecord record))
        {
            if (record.Address >= until)
            {
                log.ShiftBegin(Math.Min(record.Address, log.ReadOnlyAddress));
                return;
            }
            if (record.Info.Invalid || record.Info.Tombstone || StoredKey.IsPad(record.Key) || !log.IsNewest(record))
                continue;
            sizes.Measure(record, record.ReadHeader(log.Directory));
            log.Upsert(record.Key, record.Value);
        }
        log.ShiftBegin(Math.Min(walk.Next, log.ReadOnlyAddress));
    }
}
