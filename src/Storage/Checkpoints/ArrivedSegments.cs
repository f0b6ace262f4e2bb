using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Checkpoints;

/// <summary>Syncs the segments of a log that is being received, one after the other, while the next ones
/// are written: what is left to do behind the last chunk is the last segment. The work is done beside the thread that
/// adds them; any thread may wait for them.</summary>
internal sealed class ArrivedSegments : IDisposable
{
    /// <summary>Written and not yet synced at most. Beyond it the writer waits: the system's own limit would let
    /// everybody who writes to the disk wait.</summary>
    public const int UnsettledMax = 4;

    private readonly string _directory;
    private readonly CheckpointManifest _manifest;
    private readonly SegmentFormat _format;
    private readonly bool _syncs;
    private readonly object _gate = new();
    private readonly Task _settling;
    private int _writtenBelow;
    private int _settledBelow;
    private Exception? _end;

    public ArrivedSegments(string directory, CheckpointManifest manifest, StoreOptions options)
    {
        _syncs = !options.IsTemporary;
        _format = new SegmentFormat(manifest.SegmentBytes, options.Key);
        _directory = directory;
        _manifest = manifest;
        _writtenBelow = _settledBelow = manifest.FirstSegment;
        // It waits for most of the time: a thread of the pool would be missed there.
        _settling = Task.Factory.StartNew(
            SettleAll, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>All segments below one are written to their end.</summary>
    public void AddBelow(int end)
    {
        lock (_gate)
        {
            _writtenBelow = end;
            Monitor.PulseAll(_gate);
        }
        WaitFor(end - UnsettledMax - 1);
    }

    /// <summary>Waits until every segment of the log is durable.</summary>
    public void Complete()
    {
        AddBelow(_manifest.LastSegment + 1);
        WaitFor(_manifest.LastSegment);
        LibC.SyncDirectory(_directory);
    }

    /// <summary>Waits until a segment may be read; throws what ended the work before that.</summary>
    public void WaitFor(int segment)
    {
        lock (_gate)
        {
            while (_settledBelow <= segment && _end is null)
                Monitor.Wait(_gate);
            if (_settledBelow <= segment)
                ExceptionDispatchInfo.Throw(_end!);
        }
    }

    /// <summary>Nothing more comes. Waits for the work under way: the files may go then.</summary>
    public void Dispose()
    {
        End(new IOException($"{_directory}: the checkpoint was not received completely"));
        _settling.Wait();
    }

    [SuppressMessage("Design", "CA1031", Justification = "Whatever ended the work is thrown to who waits for it.")]
    private void SettleAll()
    {
        ThreadPriorities.Lower();
        try
        {
            while (TryTakeNext(out int segment))
            {
                Settle(segment);
                lock (_gate)
                {
                    _settledBelow = segment + 1;
                    Monitor.PulseAll(_gate);
                }
            }
        }
        catch (Exception failure)
        {
            End(failure);
        }
    }

    private bool TryTakeNext(out int segment)
    {
        lock (_gate)
        {
            while (_settledBelow == _writtenBelow && _end is null)
                Monitor.Wait(_gate);
            segment = _settledBelow;
            return _end is null;
        }
    }

    private void End(Exception reason)
    {
        lock (_gate)
        {
            _end ??= reason;
            Monitor.PulseAll(_gate);
        }
    }

    private void Settle(int segment)
    {
        using SegmentFile file = SegmentFile.TryOpen(_directory, segment, _format, FileAccess.ReadWrite)
            ?? throw new FileNotFoundException($"{SegmentNames.Raw(_directory, segment)}: was not received");
        if (_syncs)
            LibC.SyncFileInPieces(file.Handle.Pin().Handle, file.Path);
    }
}
