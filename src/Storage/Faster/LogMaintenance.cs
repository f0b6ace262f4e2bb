using ShardStore.Storage.Space;

namespace ShardStore.Storage.Faster;

/// <summary>Decides when a log is compacted and when its index grows. Writes pay for both in small steps, so that the
/// work keeps up with any load. What remains after deletes, or when the writes stop, is left to <see cref="Step"/>.
/// </summary>
internal sealed class LogMaintenance(
    ShardLog log, StoreBudget budget, DatabaseSizes sizes, StoreSpace space, SegmentSealer sealer)
{
    // The size of the log relative to its live records at which compaction starts.
    private const double ScarceFactor = 1.125;
    private const double IdleFactor = 1.5;
    private const double WritingFactor = 2;
    private const double BehindFactor = 3;

    /// <summary>Bytes processed per byte written. The work outruns the writes even if all records are live.</summary>
    private const int CompactedPerByte = 4;
    private const int IndexedPerByte = 8;
    private const int StepsPerWriteMax = 4;

    /// <summary>Bytes written during a checkpoint that each later byte also pays for. Paying for all of them at once
    /// would make the next few requests wait for hundreds of steps.</summary>
    private const int DeferredPerByte = 2;

    private readonly LogCompactor _compactor = new(log, budget, sizes);
    private readonly IndexGrowth _growth = new(log);
    private long _tailSeen = log.TailAddress;
    private long _checkpointedBegin = log.BeginAddress;

    /// <summary>The end of the log when the disk last rejected writes.</summary>
    private long _lowEnd;
    private long _compactionOwed;
    private long _indexingOwed;
    private long _deferredBytes;

    /// <summary>The end of the log after the last write. Without writes, no record is compacted twice.</summary>
    private long _passEnd = log.TailAddress;

    /// <summary>Called after each write, except during a checkpoint.</summary>
    public void PayForWrite(in StoreCounters counters)
    {
        long written = log.TailAddress - _tailSeen;
        if (written != 0)
        {
            long deferred = Math.Min(_deferredBytes, written * DeferredPerByte);
            _deferredBytes -= deferred;
            _compactionOwed += (written + deferred) * CompactedPerByte;
            _indexingOwed += (written + deferred) * IndexedPerByte;
            Compact(counters);
            Index();
        }
        _passEnd = _tailSeen = log.TailAddress;
    }

    public void ExpectRecords(long records) => _growth.Expect(records);

    public bool HasWork(in StoreCounters counters, bool isIdle) =>
        NeedsCompaction(counters, isIdle) || sizes.HasWork || (isIdle && _growth.HasWork);

    public void Step(in StoreCounters counters, bool isIdle)
    {
        if (NeedsCompaction(counters, isIdle))
            _compactor.Step();
        else if (sizes.HasWork)
            sizes.Step();
        else if (_growth.HasWork)
            _growth.Step();
        _tailSeen = log.TailAddress;
    }

    /// <summary>Pads the log beyond an address, or else compacts it. Returns the bytes that it has passed.</summary>
    public long StepPurge(long end)
    {
        if (!HasRoom())
            return 0;
        long begin = log.BeginAddress;
        if (log.TailAddress <= end)
        {
            log.Pad();
        }
        else
        {
            _compactor.Step();
            // A checkpoint would otherwise write these pages in one burst, which delays the syncs of the Raft log.
            log.FlushFullPages();
        }
        _tailSeen = log.TailAddress;
        return log.BeginAddress - begin;
    }

    /// <summary>Writes that were made during the checkpoint also count as a reason for another pass.</summary>
    public void OnCheckpointed()
    {
        _checkpointedBegin = log.BeginAddress;
        if (log.TailAddress - _tailSeen > 2 * LogDevice.Sector)
            _passEnd = log.TailAddress;
        _deferredBytes += log.TailAddress - _tailSeen;
        _tailSeen = log.TailAddress;
    }

    private bool NeedsCompaction(in StoreCounters counters, bool isIdle) => log.BeginAddress < _passEnd
        && (space.IsScarce
            ? IsWorthScarceSpace(counters) && HasRoom()
            : _compactor.Exceeds(isIdle ? IdleFactor : BehindFactor, counters));

    /// <summary>The unused ends of pages look like dead space, so a log that is being written would be compacted over
    /// and over for any of it. That is worthwhile only for the pass that follows rejected writes.</summary>
    private bool IsWorthScarceSpace(in StoreCounters counters)
    {
        if (space.IsLow)
            _lowEnd = log.TailAddress;
        return log.BeginAddress < _lowEnd
            ? _compactor.HasDeadSpace(counters) : _compactor.Exceeds(ScarceFactor, counters);
    }

    /// <summary>Records from a compressed segment take more space than before until they are compressed again.
    /// </summary>
    private bool HasRoom() => space.MayCompact(log.Shape.PageBytes, log.BeginAddress - _checkpointedBegin)
        && !(space.IsScarce && sealer.IsBehind && log.Device.Files.IsCompressedAt(log.BeginAddress));

    private void Compact(in StoreCounters counters)
    {
        for (int step = 0; step < StepsPerWriteMax && _compactionOwed >= _compactor.StepBytes; step++)
        {
            if (!_compactor.Exceeds(WritingFactor, counters) || !HasRoom())
            {
                _compactionOwed = 0;
                return;
            }
            _compactionOwed -= _compactor.StepBytes;
            _compactor.Step();
        }
    }

    private void Index()
    {
        for (int step = 0; step < StepsPerWriteMax && _indexingOwed >= log.Shape.PageBytes; step++)
        {
            if (!_growth.HasWork)
            {
                _indexingOwed = 0;
                return;
            }
            _indexingOwed -= log.Shape.PageBytes;
            _growth.Step();
        }
    }
}
