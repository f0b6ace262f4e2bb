using ShardStore.Storage.Files;

namespace ShardStore.Storage.Log;

/// <summary>One log on disk for all streams of a node. A commit writes the records of any number of streams at once
/// and syncs once: that is what makes many small replicated groups fast. One thread commits; any thread reads, and
/// no lock is held across I/O. The first failed write or sync ends the log: every later call throws, because only a
/// restart can tell what is durable. The format and the way it is recovered: <see cref="LogFormat"/>,
/// <see cref="LogRecovery"/>; how space comes back: <see cref="LogCleaner"/>.</summary>
public sealed class AppendLog : IDisposable
{
    private readonly Lock _commitGate = new();

    // Guards the index and the segments' pins and live counts. The committing thread reads the index without it,
    // because it alone changes it.
    private readonly Lock _gate = new();
    private readonly LogIndex _index;
    private readonly LogSegments _segments;
    private readonly LogEvacuation _evacuation = new();
    private readonly LogEntryReader _reader;
    private readonly LogWriter _writer;
    private readonly ulong _salt;
    private volatile Exception? _failure;
    private volatile bool _canShrink;
    private long _indexBytes;

    private AppendLog(LogRecovery recovered, LogSegments segments, AppendLogOptions options)
    {
        _index = recovered.Index;
        _segments = segments;
        _salt = recovered.Salt;
        var state = new LogState(_gate, _index, segments, _evacuation, _salt);
        _reader = new LogEntryReader(state, Counters);
        _writer = new LogWriter(state, _reader, options, recovered.NextSequence);
    }

    /// <summary>Bytes reserved by all segment files.</summary>
    public long DiskBytes => _segments.DiskBytes;

    /// <summary>Further commits would free disk space, because each of them also does some cleaning.</summary>
    public bool CanShrink => _canShrink;

    /// <summary>While this is set, the log makes small segments and keeps no dead ones as slack. Only the committing
    /// thread sets it.</summary>
    public bool IsSpaceScarce { get => _writer.IsSpaceScarce; set => _writer.IsSpaceScarce = value; }

    public LogCounters Counters { get; } = new();

    /// <summary>The memory that records where the entries are.</summary>
    public long IndexBytes => Volatile.Read(ref _indexBytes);

    /// <summary>Opens the log of a directory, or makes an empty one. A batch torn by a crash is cut off; any
    /// other corruption throws <see cref="StorageCorruptException"/> and changes nothing.</summary>
    public static AppendLog Open(IFileSystem files, string directory, AppendLogOptions options)
    {
        options.Validate();
        var recovery = new LogRecovery(files, directory, options);
        return new AppendLog(recovery, recovery.Run(), options);
    }

    /// <summary>Makes the batch durable and then visible. An ArgumentException (a position out of order) or a
    /// <see cref="LogSpaceException"/> leaves the log as it was; any other exception ends it. Each segment keeps a
    /// reserve for batches without entries, so that a full disk can still be compacted.</summary>
    public void Commit(LogBatch batch) => Commit(new ReadOnlySpan<LogBatch>(in batch));

    /// <summary>The same for several, as if they were one: all durable with one sync, or none.</summary>
    public void Commit(ReadOnlySpan<LogBatch> batches)
    {
        lock (_commitGate)
        {
            ThrowIfFailed();
            var all = new LogBatches(batches);
            if (all.Count == 0)
                return;
            var isPrepared = false;
            try
            {
                var copiedBytes = _writer.Prepare(all);
                isPrepared = true;
                Counters.CountCommit(_writer.FrameBytes, copiedBytes, _writer.Write());
                _canShrink = _writer.CanShrink;
                Volatile.Write(ref _indexBytes, _index.SlotBytes);
            }
            catch (Exception error) when (isPrepared || error is not (ArgumentException or LogSpaceException))
            {
                _failure = error;
                if (error is FatalStorageException or StorageCorruptException)
                    throw;
                throw new FatalStorageException("commit", "the log", 0, error);
            }
        }
    }

    /// <summary>Ages the cached entries. It must be called once a second, from any thread.</summary>
    /// <param name="cachedSeconds">For how long entries are read again. Payloads that stayed longer would make every
    /// garbage collection copy them, and then cause full collections.</param>
    public void NoteSecond(int cachedSeconds)
    {
        lock (_gate)
            _index.NoteSecond(cachedSeconds);
    }

    /// <summary>Frees the memory of the cached entries, unless a commit is in progress.</summary>
    public void TryReleaseCache()
    {
        if (!_commitGate.TryEnter())
            return;
        try
        {
            lock (_gate)
                _index.ReleaseCache();
        }
        finally
        {
            _commitGate.Exit();
        }
    }

    /// <summary>The streams that hold entries, a base or a state, in ascending order.</summary>
    public IReadOnlyList<ulong> Streams()
    {
        ThrowIfFailed();
        lock (_gate)
            return _index.SortedIds();
    }

    /// <summary>First position held, or the one that comes next when none is.</summary>
    public ulong FirstPosition(ulong stream)
    {
        ThrowIfFailed();
        lock (_gate)
            return _index.Find(stream)?.First ?? 1;
    }

    /// <summary>Last position, or <see cref="FirstPosition"/> - 1 when none is held.</summary>
    public ulong LastPosition(ulong stream)
    {
        ThrowIfFailed();
        lock (_gate)
            return _index.Find(stream)?.Last ?? 0;
    }

    /// <summary>Position and tag just before <see cref="FirstPosition"/>: where the log was compacted or a snapshot
    /// was installed; (0, 0) at the start.</summary>
    public (ulong Position, ulong Tag) Base(ulong stream)
    {
        ThrowIfFailed();
        lock (_gate)
            return _index.Find(stream) is { } found ? (found.BasePosition, found.BaseTag) : (0, 0);
    }

    /// <summary>Tag of a position from the base to the last; false outside.</summary>
    public bool TryGetTag(ulong stream, ulong position, out ulong tag)
    {
        ThrowIfFailed();
        tag = 0;
        lock (_gate)
            return _index.Find(stream)?.TryGetTag(position, out tag) ?? position == 0;
    }

    /// <summary>The lowest position, from <paramref name="from"/> on, after which the entries up to
    /// <paramref name="to"/> hold at most <paramref name="bytesMax"/> bytes.</summary>
    public ulong StartOfTail(ulong stream, ulong from, ulong to, long bytesMax)
    {
        ThrowIfFailed();
        lock (_gate)
        {
            var found = _index.Find(stream);
            for (var position = to; position > from && found?.Holds(position) == true; position--)
            {
                bytesMax -= found[position].PayloadBytes;
                if (bytesMax < 0)
                    return position;
            }
            return from;
        }
    }

    /// <summary>A copy of the latest state; empty if there is none.</summary>
    public ReadOnlyMemory<byte> State(ulong stream)
    {
        ThrowIfFailed();
        lock (_gate)
            return _index.Find(stream) is { } found ? found.State.ToArray() : default;
    }

    /// <summary>Adds entries from <paramref name="from"/> to <paramref name="to"/>, both included, to
    /// <paramref name="into"/> until their payloads exceed <paramref name="bytesMax"/>, but at least one. Returns
    /// their number: 0 when <paramref name="from"/> is not held.</summary>
    public int Read(ulong stream, ulong from, ulong to, long bytesMax, List<LogRecord> into)
    {
        ThrowIfFailed();
        return _reader.Read(stream, from, to, bytesMax, into);
    }

    /// <summary>Makes the following commits move all live records to new segments, and delete the current ones.
    /// </summary>
    public void BeginPurge()
    {
        lock (_gate)
            _evacuation.IsPurgeWanted = true;
    }

    /// <summary>Some of the segments that <see cref="BeginPurge"/> found still exist.</summary>
    public bool IsPurging
    {
        get
        {
            lock (_gate)
                return _evacuation.IsPurging;
        }
    }

    /// <summary>Reads all that is durable again, in the background. Damage it meets is in <see cref="Damage"/> from
    /// then on, and the commits that follow move what is live away from it.</summary>
    public IScrub OpenScrub() => new LogScrub(this, _salt);

    /// <summary>Segments in which something is damaged and that are not gone yet, oldest first.</summary>
    public IReadOnlyList<LogDamage> Damage
    {
        get
        {
            lock (_gate)
                return _evacuation.Damage;
        }
    }

    /// <summary>Damage found since the log was opened but for the first <paramref name="count"/>, gone or
    /// not.</summary>
    public IReadOnlyList<LogDamage> DamageSeenAfter(int count)
    {
        lock (_gate)
            return _evacuation.SeenAfter(count);
    }

    /// <summary>For each stream with entries that cannot be read any more, or lie beside such in a damaged segment, the
    /// last position of those. They hold the segment on the disk until the stream's base has passed them.</summary>
    public IReadOnlyList<(ulong Stream, ulong Position)> Unreadable()
    {
        lock (_gate)
            return _evacuation.Unreadable(_index);
    }

    /// <summary>The newest segment and up to where it is durable.</summary>
    internal (ulong Number, int End) End()
    {
        lock (_commitGate)
            return _segments.All.Count == 0 ? default : (_segments.Active.Number, _segments.Active.Tail);
    }

    /// <summary>Holds the first segment behind a number, so that it can be read without a lock; null when there is
    /// none. <paramref name="end"/>: up to there it is durable.</summary>
    internal LogSegment? PinNext(ulong number, out int end) => Pin(segment => segment.Number > number, out end);

    /// <summary>The same for one segment.</summary>
    internal LogSegment? Pin(ulong number, out int end) => Pin(segment => segment.Number == number, out end);

    internal void Unpin(LogSegment segment)
    {
        lock (_gate)
            segment.Pins--;
    }

    internal void NoteDamage(ulong segment, StorageCorruptException failure)
    {
        lock (_gate)
            _evacuation.TryAdd(segment, failure);
    }

    public void Dispose()
    {
        lock (_commitGate)
        {
            _failure ??= new ObjectDisposedException(nameof(AppendLog));
            _segments.Dispose();
        }
    }

    private LogSegment? Pin(Predicate<LogSegment> wanted, out int end)
    {
        end = 0;
        // The end of a segment moves while a batch is committed.
        lock (_commitGate)
        {
            lock (_gate)
            {
                if (_failure is not null || _segments.All.Find(wanted) is not { } segment)
                    return null;
                segment.Pins++;
                end = segment.Tail;
                return segment;
            }
        }
    }

    private void ThrowIfFailed()
    {
        if (_failure is { } failure)
            throw failure is ObjectDisposedException
                ? new ObjectDisposedException(nameof(AppendLog))
                : new FatalStorageException("an earlier commit", "the log", 0, failure);
    }
}
