using ShardStore.Engine;
using ShardStore.Storage;
using ShardStore.Storage.Background;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Streams a parent's records to the children's replicas on this node: one scan in short slices, mixed with
/// the writes that are applied meanwhile, up to the parent's seal. Owned by the parent's loop.</summary>
internal sealed class CopySource : IRecordMirror
{
    /// <summary>The parent stops applying entries while a child is this far behind.</summary>
    private const int BacklogBytesMax = 32 << 20;
    private const int SliceBytesMax = 1 << 20;
    private const long SliceMicros = 4_000;
    private const int StepKeysMax = 128;

    /// <summary>What a key takes on disk beside its name and value.</summary>
    private const int KeyOverheadBytes = 48;

    /// <summary>How long a scan waits for the other children, which would otherwise need a second one.</summary>
    private const long GatherMicrosMax = 1_000_000;

    /// <summary>A shard without requests for this long is scanned without pauses.</summary>
    private const long QuietMicros = 500_000;

    private readonly ReplicaHost _host;
    private readonly ReplicaGroup _group;
    private readonly ShardStateMachine _machine;
    private readonly List<Feed> _feeds = [];

    /// <summary>The space for what has not been sent yet. The children's stores claim what they have received.
    /// </summary>
    private readonly DiskClaim _claim;
    private CopyScan? _scan;
    private bool _isTickQueued;
    private long _subscribedMicros;
    private long _usedMicros;
    private (long Reads, ulong Applied) _use;

    /// <summary>The bytes that have been written since the copy began, less those that have been scanned.</summary>
    private long _lagBytes;

    private CopySource(ReplicaHost host, ReplicaGroup group, DiskClaim claim)
    {
        (_host, _group, _machine, _claim) = (host, group, group.Shard!.Commands, claim);
        _machine.Mirror = this;
    }

    public bool IsBackedUp => _feeds.Exists(static feed => feed.Copy.PendingBytes > BacklogBytesMax);

    /// <summary>The other parent of a merge has stopped serving, and this one is about to. Clearing the store now would
    /// restart the copy while clients wait for it.</summary>
    public bool MustNotRestart => _feeds.Exists(static feed => feed.WasScanned && feed.Stream.Target.IsAwaited);

    /// <summary>The copy uses only spare CPU, unless clients are waiting for it or their writes outpace it: a child
    /// frees no disk space before it opens.</summary>
    private bool IsUrgent => _machine.Lifecycle.IsSealed || _lagBytes > BacklogBytesMax
        || _feeds.Exists(static feed => feed.Stream.Target.IsAwaited);

    private bool HasRoomInBatches => _feeds.TrueForAll(static feed => feed.Copy.PendingBytes < SliceBytesMax);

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
            && feed.Copy is { IsScanned: true, IsOutdated: false, PendingBytes: < SliceBytesMax });

    public void NoteSeal() => _feeds.ForEach(static feed => feed.Stream.Target.IsAwaited = true);

    public void Tick()
    {
        if (_isTickQueued)
            return;
        _isTickQueued = true;
        _group.Applier.WhenFree(() =>
        {
            _isTickQueued = false;
            NoteUse();
            Continue(mayScan: true);
        });
    }

    /// <summary>Called after the group has done any work. A slice keeps requests from the store, so a shard that is in
    /// use gets only one in each tick.</summary>
    public void Continue() => Continue(mayScan: IsUrgent || _host.NowMicros - _usedMicros > QuietMicros);

    public void CloseAll()
    {
        _feeds.ForEach(static feed => feed.Stream.Close());
        _claim.Dispose();
    }

    void IRecordMirror.Put(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        _lagBytes += key.Length + value.Length;
        foreach (var feed in _feeds)
            feed.Copy.Put(space, key, value, expireAtMs, sequence);
    }

    void IRecordMirror.Delete(KeySpace space, ReadOnlySpan<byte> key)
    {
        foreach (var feed in _feeds)
            feed.Copy.Delete(space, key);
    }

    void IRecordMirror.Clear() => _feeds.ForEach(static feed => feed.Copy.Clear());

    private static void Subscribe(ReplicaHost host, ReplicaGroup group, CopyStream stream)
    {
        group.CopyOut?.Continue(mayScan: false);
        if (group.Stopped || group.IsClosed || !host.Damage.IsSound(group))
            stream.Close();
        else if ((group.CopyOut ??= TryCreate(host, group, stream.MayBeRefused)) is { } source)
            source.Add(stream);
        else
        {
            host.Tell(stream.Target.Host, stream.Target.NoteNoRoom);
            stream.Close();
        }
    }

    /// <summary>Reserves the space of all children, which are not compressed before they open.</summary>
    private static CopySource? TryCreate(ReplicaHost host, ReplicaGroup group, bool mayBeRefused)
    {
        var (store, claim) = (group.Machine.Store, new DiskClaim(host.Space));
        return claim.TryCover(store.LiveBytes + (store.KeyCount * KeyOverheadBytes), DiskUse.Copy) || !mayBeRefused
            ? new CopySource(host, group, claim) : null;
    }

    private void Add(CopyStream stream)
    {
        var bytesMax = BacklogBytesMax + (long)_host.Options.Heap.WriteBytesMax;
        stream.ExpectedKeys = (long)(stream.SlotShare * _machine.Store.KeyCount);
        _feeds.Add(new Feed(stream, new RangeCopy(stream.Range) { PendingBytesMax = bytesMax }));
        _subscribedMicros = _usedMicros = _host.NowMicros;
    }

    private void Continue(bool mayScan)
    {
        if (_group.Applier.IsBusy || _group.CopyOut != this || !DropEnded())
            return;
        foreach (var feed in _feeds)
        {
            if (!feed.IsSending && (feed.Copy.PendingBytes > 0 || feed.Copy.IsScanned != feed.WasScanned))
                Send(feed);
        }
        if (_machine.Lifecycle.IsSealed
            && _feeds.TrueForAll(static feed => feed is { IsSending: false, WasScanned: true }))
            Confirm();
        else if (mayScan)
            StartSlice();
    }

    private void NoteUse()
    {
        var use = (_group.Shard!.Meter.Totals().Reads, _group.Raft.AppliedIndex.Value);
        if (use != _use)
            _usedMicros = _host.NowMicros;
        _use = use;
    }

    private void StartSlice()
    {
        if (_scan is not { IsOver: false })
            _scan = NextScan();
        if (_scan is { } scan && HasRoomInBatches && (IsUrgent || _host.Background.TryAdmit(WorkPriority.Copy)))
        {
            _group.Applier.RunInBackground(
                () => ScanSlice(scan), OnScanned,
                (work, done) => _host.Background.RunNow(WorkPriority.Copy, work, done));
        }
    }

    /// <summary>A child that subscribes during a scan has to wait for the next one.</summary>
    private CopyScan? NextScan()
    {
        var isGathered = _feeds.Count >= _feeds[0].Stream.Children || IsUrgent
            || _host.NowMicros - _subscribedMicros > GatherMicrosMax;
        return isGathered && _feeds.Exists(static feed => !feed.Copy.IsScanned)
            ? new CopyScan(_machine.Store, _feeds.Select(feed => feed.Copy).Where(copy => !copy.IsScanned))
            : null;
    }

    /// <summary>False if no stream is left. A snapshot or a repair replaces the store without telling the mirror.
    /// </summary>
    private bool DropEnded()
    {
        if (_group.Stopped || _group.Shard!.Commands != _machine || !_host.Damage.IsSound(_group)
            || _feeds.Exists(static feed => feed.Copy.IsOutdated))
            CloseAll();
        foreach (var feed in _feeds)
        {
            if (feed.Stream.IsClosed)
                _scan?.Remove(feed.Copy);
        }
        if (_feeds.RemoveAll(static feed => feed.Stream.IsClosed) > 0)
            _host.MarkDirty(_group);
        if (_feeds.Count == 0)
            Detach();
        return _feeds.Count > 0;
    }

    private void Detach()
    {
        (_machine.Mirror, _group.CopyOut) = (null, null);
        _claim.Dispose();
    }

    private void ScanSlice(CopyScan scan)
    {
        var stepKeys = Math.Min(_host.Options.CopySliceKeys, StepKeysMax);
        var (startBytes, endMicros) = (scan.Bytes, _host.NowMicros + SliceMicros);
        for (var keys = 0; keys < _host.Options.CopySliceKeys && !scan.IsOver; keys += stepKeys)
        {
            scan.Step(stepKeys);
            if (scan.Bytes - startBytes >= SliceBytesMax || _host.NowMicros >= endMicros)
                break;
        }
        _lagBytes -= scan.Bytes - startBytes;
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
        (feed.IsSending, feed.WasScanned) = (true, feed.Copy.IsScanned);
        var (stream, batch, isScanned) = (feed.Stream, feed.Copy.Take(), feed.WasScanned);
        _claim.OnWritten(_feeds.TrueForAll(static each => each.WasScanned) ? _claim.Bytes : batch.Bytes);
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

    private sealed class Feed(CopyStream stream, RangeCopy copy)
    {
        public CopyStream Stream => stream;

        public RangeCopy Copy => copy;

        /// <summary>The child has not yet acknowledged the last batch.</summary>
        public bool IsSending { get; set; }

        /// <summary>The scan had ended when the last batch was sent.</summary>
        public bool WasScanned { get; set; }

        public long Keys { get; set; }
    }
}
