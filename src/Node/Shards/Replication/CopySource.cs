using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Streams a parent's records to the children's replicas on this node: a scan in short slices, mixed with the
/// writes that are applied meanwhile, up to the parent's seal. Owned by the parent's loop.</summary>
internal sealed class CopySource : IRecordMirror
{
    /// <summary>The parent stops applying entries while a child is this far behind.</summary>
    private const int BacklogBytesMax = 32 << 20;
    private const int SliceBytesMax = 1 << 20;
    private const long SliceMicros = 4_000;
    private const int StepKeysMax = 128;
    private readonly ReplicaHost _host;
    private readonly ReplicaGroup _group;
    private readonly ShardStateMachine _machine;
    private readonly List<Feed> _feeds = [];
    private bool _isTickQueued;

    /// <summary>How much may still be scanned in this tick. Large values can make it negative.</summary>
    private long _creditBytes;
    private long _scannedBytes;

    /// <summary>The bytes that have been written since the copy began, less those that have been scanned.</summary>
    private long _lagBytes;

    private CopySource(ReplicaHost host, ReplicaGroup group)
    {
        (_host, _group, _machine) = (host, group, group.Shard!.Commands);
        _machine.Mirror = this;
    }

    public bool IsBackedUp => _feeds.Exists(static feed => feed.Scan.PendingBytes > BacklogBytesMax);

    /// <summary>The other parent of a merge has stopped serving, and this one is about to. Clearing the store now would
    /// restart the copy while clients wait for it.</summary>
    public bool MustNotRestart => _feeds.Exists(static feed => feed.WasScanned && feed.Stream.Target.IsAwaited);

    /// <summary>Clients get most of the time, unless they are waiting for the copy or their writes outpace it: a
    /// child frees no disk space before it opens.</summary>
    private bool IsUrgent => _machine.Lifecycle.IsSealed || !_host.CopyPace.HasClients || _lagBytes > BacklogBytesMax;

    /// <summary>On the parent's loop.</summary>
    public static void Subscribe(ReplicaHost host, int parent, CopyStream stream)
    {
        if (host.Group((ulong)parent) is { } group)
            group.Applier.WhenFree(() => Subscribe(host, group, stream));
        else
            stream.Close();
    }

    /// <summary>Whether a seal now would make the children wait only for a moment.</summary>
    public bool IsCaughtUp(int children) => _feeds.Count == children && _feeds.TrueForAll(
        static feed => !feed.Stream.IsClosed
            && feed.Scan is { IsScanned: true, IsOutdated: false, PendingBytes: < SliceBytesMax });

    public void NoteSeal() => _feeds.ForEach(static feed => feed.Stream.Target.IsAwaited = true);

    public void Tick()
    {
        if (_isTickQueued)
            return;
        _isTickQueued = true;
        _group.Applier.WhenFree(() =>
        {
            _isTickQueued = false;
            AddCredit();
            Continue(mayScan: true);
        });
    }

    /// <summary>Called after the group has done any work.</summary>
    public void Continue() => Continue(mayScan: IsUrgent);

    public void CloseAll() => _feeds.ForEach(static feed => feed.Stream.Close());

    void IRecordMirror.Put(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        _lagBytes += key.Length + value.Length;
        foreach (var feed in _feeds)
            feed.Scan.Put(space, key, value, expireAtMs, sequence);
    }

    void IRecordMirror.Delete(KeySpace space, ReadOnlySpan<byte> key)
    {
        foreach (var feed in _feeds)
            feed.Scan.Delete(space, key);
    }

    void IRecordMirror.Clear() => _feeds.ForEach(static feed => feed.Scan.Clear());

    private static void Subscribe(ReplicaHost host, ReplicaGroup group, CopyStream stream)
    {
        group.CopyOut?.Continue(mayScan: false);
        var store = group.Machine.Store;
        // The children take as much room as the parent, and a checkpoint needs that much again to start.
        var lacksRoom = stream.MayBeRefused && !host.Space.HasRoomFor(2 * store.LiveBytes);
        if (lacksRoom)
            host.Tell(stream.Target.Host, stream.Target.NoteNoRoom);
        var bytesMax = BacklogBytesMax + (long)host.Options.Heap.WriteBytesMax;
        var scan = new CopyScan(store, stream.Range) { PendingBytesMax = bytesMax };
        if (lacksRoom || group.Stopped || group.IsClosed || !host.Damage.IsSound(group))
            stream.Close();
        else
            (group.CopyOut ??= new CopySource(host, group))._feeds.Add(new Feed(stream, scan));
    }

    private void Continue(bool mayScan)
    {
        if (_group.Applier.IsBusy || _group.CopyOut != this || !DropEnded())
            return;
        foreach (var feed in _feeds)
        {
            if (!feed.IsSending && (feed.Scan.PendingBytes > 0 || feed.Scan.IsScanned != feed.WasScanned))
                Send(feed);
        }
        if (_machine.Lifecycle.IsSealed
            && _feeds.TrueForAll(static feed => feed is { IsSending: false, WasScanned: true }))
            Confirm();
        else if (mayScan)
            StartSlice();
    }

    private void AddCredit()
    {
        var rate = _host.CopyPace.BytesPerSecond(_feeds.Exists(static feed => feed.Stream.HasDeadline));
        // The two parents of a merge have one feed each, and share the rate.
        var share = _feeds.Count == 1 ? 0.5 : 1;
        _creditBytes = Math.Min(0, _creditBytes) + (long)(share * rate * _host.Options.TickMs / 1000);
        _host.CopyPace.Add((long)(_scannedBytes / share), _group.Raft.Configuration.Voters.Select(ReplicaHost.NodeOf));
        _scannedBytes = 0;
    }

    private void StartSlice()
    {
        if (IsUrgent)
            _creditBytes = SliceBytesMax * _feeds.Count;
        if (NextToScan() is not null)
            _group.Applier.RunInBackground(ScanSlice, OnScanned, _host.Background.RunBulk);
    }

    /// <summary>False if no stream is left. A snapshot or a repair replaces the store without telling the mirror.
    /// </summary>
    private bool DropEnded()
    {
        if (_group.Stopped || _group.Shard!.Commands != _machine || !_host.Damage.IsSound(_group)
            || _feeds.Exists(static feed => feed.Scan.IsOutdated))
            CloseAll();
        if (_feeds.RemoveAll(static feed => feed.Stream.IsClosed) > 0)
            _host.MarkDirty(_group);
        if (_feeds.Count == 0)
            Detach();
        return _feeds.Count > 0;
    }

    private void Detach() => (_machine.Mirror, _group.CopyOut) = (null, null);

    /// <summary>The scans advance together, so that only the first one has to fetch a record from memory or disk.
    /// </summary>
    private void ScanSlice()
    {
        var stepKeys = Math.Min(_host.Options.CopySliceKeys, StepKeysMax);
        var stepsMax = (long)_feeds.Count * _host.Options.CopySliceKeys / stepKeys;
        var end = _host.NowMicros + SliceMicros;
        for (var step = 0; step < stepsMax && NextToScan() is { } feed; step++)
        {
            var bytes = feed.Step(stepKeys);
            _creditBytes -= bytes;
            _scannedBytes += bytes;
            _lagBytes -= bytes;
            if (_host.NowMicros >= end)
                break;
        }
    }

    private Feed? NextToScan()
    {
        var last = _feeds.Where(static feed => !feed.Scan.IsScanned).MinBy(static feed => feed.Steps);
        return _creditBytes > 0 && last?.Scan.PendingBytes < SliceBytesMax ? last : null;
    }

    private void OnScanned(Exception? failure)
    {
        if (failure is null)
            return;
        CloseAll();
        if (failure is StorageCorruptException corruption)
            _host.Damage.Report(_group, corruption);
        else
            _host.OnBackgroundFailure(_group, "copying the shard for a split or merge", failure);
    }

    private void Send(Feed feed)
    {
        (feed.IsSending, feed.WasScanned) = (true, feed.Scan.IsScanned);
        var (stream, batch, isScanned) = (feed.Stream, feed.Scan.Take(), feed.WasScanned);
        if (batch.Bytes > BacklogBytesMax)
            _host.MarkDirty(_group);
        var target = stream.Target;
        _host.Tell(target.Host, () => target.Import(stream, batch, isScanned, keys => target.Host.Tell(_host, () =>
        {
            (feed.IsSending, feed.Keys) = (false, keys);
            _host.MarkDirty(_group);
        })));
    }

    /// <summary>The replicas of a child compare their copies only after its leader has begun to serve. Counting the
    /// keys finds an incomplete copy before that.</summary>
    private void Confirm()
    {
        var (lifecycle, copied) = (_machine.Lifecycle, _feeds.Sum(feed => feed.Keys));
        NoteSeal();
        Detach();
        if (_feeds.Count == lifecycle.Successors.Length && copied != _machine.Store.KeyCount)
        {
            CloseAll();
            _host.OnBackgroundFailure(_group, "copying the shard for a split or merge",
                new InvalidDataException($"The copies have {copied} keys instead of {_machine.Store.KeyCount}."));
            return;
        }
        var end = new ShardOpening(_machine.ClockMs, lifecycle.VersionEnd, ContentHash: 0);
        foreach (var stream in _feeds.Select(feed => feed.Stream))
            _host.Tell(stream.Target.Host, () => stream.Target.Finish(stream, end, _machine.Store.Deletions));
    }

    private sealed class Feed(CopyStream stream, CopyScan scan)
    {
        public CopyStream Stream => stream;

        public CopyScan Scan => scan;

        /// <summary>The child has not yet acknowledged the last batch.</summary>
        public bool IsSending { get; set; }

        /// <summary>The scan had ended when the last batch was sent.</summary>
        public bool WasScanned { get; set; }

        public long Keys { get; set; }

        public long Steps { get; private set; }

        /// <summary>Returns the number of bytes that the step has added to the batch.</summary>
        public int Step(int keysMax)
        {
            var before = scan.PendingBytes;
            scan.Step(keysMax);
            Steps++;
            return scan.PendingBytes - before;
        }
    }
}
