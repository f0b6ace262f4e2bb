using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ShardStore.Storage.Log;

/// <summary>Turns the batches of one commit, and the live records that the cleaner moves along, into a frame at the end
/// of an <see cref="AppendLog"/>. Used by one thread at a time.</summary>
internal sealed class LogWriter
{
    private readonly Lock _gate;
    private readonly LogIndex _index;
    private readonly LogSegments _segments;
    private readonly LogEvacuation _evacuation;
    private readonly LogCleaner _cleaner;
    private readonly LogBatchCheck _check;
    private readonly LogFrame _frame;
    private readonly List<LogOperation> _operations = [];
    private readonly AppendLogOptions _options;
    private ulong _sequence;

    public LogWriter(LogState state, LogEntryReader reader, AppendLogOptions options, ulong nextSequence)
    {
        (_gate, _index, _segments, _evacuation) = (state.Gate, state.Index, state.Segments, state.Evacuation);
        (_options, _sequence) = (options, nextSequence);
        _cleaner = new LogCleaner(_index, options, state.Salt) { GivenUp = GivenUp, OnDamage = reader.GiveUp };
        _check = new LogBatchCheck(_index);
        _frame = new LogFrame(state.Salt, _segments.IsEncrypted);
    }

    public int FrameBytes => _frame.Length;

    public bool IsSpaceScarce { get => _cleaner.IsSpaceScarce; set => _cleaner.IsSpaceScarce = value; }

    public bool CanShrink => _cleaner.HasWork(_segments.All);

    // Everything that may fail without consequence: afterwards the frame is complete and has its room. Returns the
    // bytes of live records moved along.
    public long Prepare(in LogBatches batch)
    {
        _segments.DeleteDead(_gate);
        var isPurging = Evacuate();
        _operations.Clear();
        var copiedBytes = _cleaner.Collect(
            _segments.All, _options.CleanBytesMax + (2 * batch.Bytes), _operations);
        Encode(batch, copiedBytes);
        // A purge must not wait for entries to fill the segment, because an idle node gets none.
        var mayGrow = batch.HasEntries || (isPurging && !IsSpaceScarce);
        if (copiedBytes > 0 && !mayGrow && !_segments.HasRoom(_frame.Length, withEntries: true))
        {
            // On a full disk compaction must still get through, with the reserve; moving records can wait.
            _operations.Clear();
            copiedBytes = 0;
            Encode(batch, copiedBytes);
        }
        var segmentBytes = IsSpaceScarce ? _options.SmallSegmentBytes : _options.SegmentBytes;
        _segments.EnsureRoom(_frame.Length, batch.HasEntries || copiedBytes > 0, _sequence, segmentBytes);
        return copiedBytes;
    }

    /// <summary>Makes the prepared frame durable and then visible. Returns how long the sync took.</summary>
    public TimeSpan Write()
    {
        var segment = _segments.Active;
        _frame.WriteTo(segment.File, segment.Tail);
        var started = Stopwatch.GetTimestamp();
        segment.File.Sync();
        var syncTime = Stopwatch.GetElapsedTime(started);
        Publish(segment);
        return syncTime;
    }

    // Nothing more is written into a damaged or purged segment, and all up to it are emptied. Returns whether a
    // purge is in progress.
    private bool Evacuate()
    {
        lock (_gate)
        {
            if (_evacuation.IsPurgeWanted)
                _evacuation.Purge(_segments.All.Count > 0 ? _segments.Active.Number : 0);
            if (_evacuation.Through > 0 && _segments.All.Count > 0)
                _evacuation.OnOldest(_segments.All[0].Number);
            _cleaner.EmptyThrough = _segments.SealedThrough = _evacuation.Through;
            return _evacuation.IsPurging;
        }
    }

    private ulong GivenUp(ulong stream)
    {
        lock (_gate)
            return _evacuation.GivenUp(stream);
    }

    private void Encode(in LogBatches batch, long copiedBytes)
    {
        _check.Begin();
        foreach (var each in batch.All)
            _check.Resolve(each.Operations, _operations);
        _frame.Begin(batch.Bytes + copiedBytes);
        foreach (ref readonly var operation in CollectionsMarshal.AsSpan(_operations))
            _frame.Add(operation, _sequence);
        _frame.End(_sequence);
    }

    private void Publish(LogSegment segment)
    {
        lock (_gate)
        {
            for (var i = 0; i < _operations.Count; i++)
            {
                var operation = _operations[i];
                _index.Apply(operation, new LogPlace(
                    segment, segment.Tail + _frame.OffsetOf(i), operation.Payload.Length));
                if (operation.Type == LogRecordType.Entry)
                    _evacuation.OnRewritten(operation.Stream, operation.Position);
            }
        }
        segment.Tail += _frame.Length;
        _sequence++;
        _operations.Clear();
    }
}

/// <summary>What the writer and the readers of a log share.</summary>
internal sealed record LogState(Lock Gate, LogIndex Index, LogSegments Segments, LogEvacuation Evacuation, ulong Salt);
