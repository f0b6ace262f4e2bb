using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Raft;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Fills the store of a closed shard from its parents' replicas on this node, and opens the shard if this
/// replica leads it. Nothing of the copy survives a restart; it is then made again. Owned by the child's loop.
/// </summary>
internal sealed class CopyTarget(ReplicaHost host, ReplicaGroup group)
{
    private const int OnLoopBytesMax = 64 << 10;
    private const long RetryMicros = 200_000;
    private (ShardRange Range, ImmutableArray<int> Parents)? _order;
    private Parent[] _parents = [];
    private CopyImport? _import;
    private ImmutableArray<ShardRange> _children = [];
    private bool _isDirty;
    private bool _isResetting;
    private volatile bool _isAwaited;
    private long _retryMicros;
    private Term _proposedTerm;

    public ReplicaHost Host => host;

    /// <summary>The parents may already be sealed, so the copy must be made at any cost.</summary>
    public bool IsCommitted { get; private set; }

    /// <summary>A parent has stopped serving, so its clients wait for this copy. Any thread.</summary>
    public bool IsAwaited { get => _isAwaited; set => _isAwaited = value; }

    public bool LacksDiskSpace { get; private set; }

    public bool IsCaughtUp => _parents.Length > 0 && Array.TrueForAll(
        _parents, static parent => parent.End is not null || (parent.IsScanned && !parent.Stream.IsClosed));

    /// <summary>The store holds exactly what the sealed parents hold in this shard's slots.</summary>
    public bool IsComplete =>
        _parents.Length > 0 && Array.TrueForAll(_parents, static parent => parent.End is not null);

    private bool IsWanted => !group.Stopped && group.IsClosed && !group.IsBroken;

    /// <summary>May be called again with the same shards.</summary>
    public void Start(
        ShardRange range, ImmutableArray<int> parents, bool isCommitted, ImmutableArray<ShardRange> children)
    {
        _order = (range, parents);
        IsCommitted = isCommitted;
        _children = children;
    }

    /// <summary>The parents are gone. Unless the copy is complete, the store must come from another replica.</summary>
    public void GiveUp() => group.Applier.WhenFree(() =>
    {
        if (!IsWanted || IsComplete)
            return;
        group.BreakUnfilled();
        Continue();
    });

    /// <summary>Whether an entry has to wait for the copy.</summary>
    public bool Blocks(in LogEntry entry) => entry.Kind == EntryKind.Command && IsWanted && !IsComplete
        && EntryCodec.KindOf(entry.Payload.Span) == ShardEntryKind.Open;

    public void Tick(long nowMicros)
    {
        Continue();
        if (!IsWanted || _order is null || _isResetting || nowMicros < _retryMicros
            || (_parents.Length > 0 && !_parents.Any(static parent => parent.End is null && parent.Stream.IsClosed)))
            return;
        _retryMicros = nowMicros + RetryMicros;
        CloseAll();
        _isResetting = true;
        group.Applier.WhenFree(Restart);
    }

    /// <summary>Called after the group has done any work.</summary>
    public void Continue()
    {
        if (group.Applier.IsBusy || group.CopyIn != this)
            return;
        if (IsWanted)
        {
            ProposeOpen();
            return;
        }
        CloseAll();
        group.CopyIn = null;
        group.Checkpoints.Want();
        host.Requests.RetryHeld();
    }

    public void CloseAll()
    {
        Array.ForEach(_parents, static parent => parent.Stream.Close());
        _parents = [];
    }

    public void NoteNoRoom() => LacksDiskSpace = true;

    /// <summary>Acknowledges a batch with the number of keys that have come from its parent.</summary>
    public void Import(CopyStream stream, RecordBatch batch, bool isScanned, Action<long> acknowledge) =>
        group.Applier.WhenFree(() =>
        {
            if (!IsCurrent(stream))
                return;
            var import = _import!;
            import.Expect(stream.Place, stream.ExpectedKeys);
            // The first write allocates the store's tables.
            var isQuick = _isDirty && batch.Bytes <= OnLoopBytesMax && group.Machine.Store.IsInMemory;
            _isDirty |= batch.Bytes > 0;
            void Work() => import.Import(stream.Place, batch);
            void Done(Exception? failure)
            {
                if (failure is not null)
                {
                    CloseAll();
                    host.OnBackgroundFailure(group, "filling the shard for a split or merge", failure);
                }
                if (!IsCurrent(stream))
                    return;
                _parents[stream.Place].IsScanned = isScanned;
                acknowledge(import.KeysFrom(stream.Place));
            }
            // The parent's scan sets the pace. A thread of low priority would also run the garbage collections that
            // the new pages cause, while all other threads wait for it.
            if (isQuick)
                Done(Try(Work));
            else
                group.Applier.RunInBackground(Work, Done, RunNow);
        });

    /// <summary>The parent is sealed, and all its batches have been imported.</summary>
    public void Finish(CopyStream stream, ShardOpening end, Storage.DeletionHistory deletions)
    {
        if (!IsCurrent(stream))
            return;
        (_parents[stream.Place].End, _parents[stream.Place].Deletions) = (end, deletions);
        if (IsComplete)
            group.Machine.Store.Deletions.Inherit(Array.ConvertAll(_parents, static parent => parent.Deletions!));
        host.MarkDirty(group);
    }

    private void RunNow(Action work, Action<Exception?> done) => host.Background.RunNow(WorkPriority.Copy, work, done);

    private static Exception? Try(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (Exception failure) when (failure is IOException or Storage.StorageCorruptException)
        {
            return failure;
        }
    }

    private bool IsCurrent(CopyStream stream)
    {
        var isCurrent = IsWanted && _parents.Length > 0 && _parents[stream.Place].Stream == stream;
        if (!isCurrent)
            stream.Close();
        return !stream.IsClosed;
    }

    private void Restart()
    {
        _isResetting = false;
        if (!IsWanted || _order is not var (range, parents))
            return;
        if (_isDirty)
            group.EmptyStore();
        (_isDirty, _import) = (false, new CopyImport(group.Machine.Store, parents.Length));
        // LINQ over value types is not precompiled, and compiling it here would stall the loop.
        _parents = new Parent[parents.Length];
        var share = (range.LastSlot - range.FirstSlot + 1.0) / (_children[^1].LastSlot - _children[0].FirstSlot + 1);
        for (var place = 0; place < parents.Length; place++)
        {
            _parents[place] = new Parent(new CopyStream(this, place, range)
            {
                MayBeRefused = !IsCommitted,
                Children = _children.Length,
                SlotShare = share,
            });
        }
        foreach (var parent in _parents)
        {
            var (id, stream) = (parents[parent.Stream.Place], parent.Stream);
            var source = host.HostOf(id);
            host.Tell(source, () => CopySource.Subscribe(source, id, stream));
        }
    }

    private void ProposeOpen()
    {
        if (!IsComplete || group.Raft.Role != RaftRole.Leader || group.Raft.Term == _proposedTerm)
            return;
        var opening = new ShardOpening(
            _parents.Max(parent => parent.End!.Value.ClockMs), _parents.Max(parent => parent.End!.Value.VersionBase),
            group.Machine.Store.ContentHash);
        if (group.Raft.Propose(ShardLifecycle.EncodeOpen(opening), out _) != ProposeResult.Ok)
            return;
        _proposedTerm = group.Raft.Term;
        host.MarkDirty(group);
    }

    private sealed class Parent(CopyStream stream)
    {
        public CopyStream Stream => stream;

        public bool IsScanned { get; set; }

        public ShardOpening? End { get; set; }

        public Storage.DeletionHistory? Deletions { get; set; }
    }
}
