using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Brings what is committed to a group's machine, in order, without holding up the loop: a turn that has taken
/// long enough leaves the rest to the next one, and what is slow by itself is done in the background, while nothing
/// else may touch the machine or its store. Owned by the loop.</summary>
public sealed class GroupApplier
{
    /// <summary>After an entry that took longer the next ones go to the background, until one is quick again: a small
    /// command may rewrite a large value.</summary>
    private const long SlowMicros = 5_000;

    private readonly ReplicaHost _host;
    private readonly ReplicaGroup _group;
    private readonly Queue<LogEntry> _entries = new();
    private readonly Queue<Action> _whenFree = new();
    private readonly EntryParts _parts = new();
    private readonly Func<bool> _isSlow;
    private readonly object _atWork = new();
    private Term _partsTerm;
    private bool _isAtWork;
    private bool _wasSlow;
    private int _fetches;
    private long _slowAtMicros;

    public GroupApplier(ReplicaHost host, ReplicaGroup group)
    {
        _host = host;
        _group = group;
        _isSlow = () => _host.Clock.MonotonicMicros > _slowAtMicros;
    }

    /// <summary>The machine is at work in the background.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>Something is committed here that the machine does not have yet.</summary>
    public bool IsBehind => _entries.Count > 0 || IsBusy;

    /// <summary>Entries are waiting for nothing but time in a turn.</summary>
    public bool CanContinue => _entries.Count > 0 && !IsBusy && _fetches == 0 && !WaitsForCopy;

    /// <summary>
    /// No checkpoint is possible, because the store may contain entries that follow a part which it lacks.
    /// </summary>
    public bool IsInterleaving => _parts.IsInterleaving;

    private bool WaitsForCopy =>
        _group.CopyOut is { IsBackedUp: true } || _group.CopyIn?.Blocks(_entries.Peek()) == true;

    public void Add(List<LogEntry> committed)
    {
        foreach (var entry in committed)
            _entries.Enqueue(entry);
        _host.EntriesCommitted += committed.Count;
        if (committed.Count > 0)
            Prefetch(committed);
        GoOn();
    }

    /// <summary>Applies as much as this turn has time for.</summary>
    public void GoOn()
    {
        while (CanContinue && !_host.IsOutOfTime && _entries.TryDequeue(out var entry))
            Apply(entry, _group.Proposals.Take(entry.Index, entry.Term));
        // The rest stays with the core, which reads it from the log when it is wanted.
        _group.Raft.HoldsCommitted = IsBehind;
    }

    /// <summary>A checkpoint has taken the place of all that was handed out.</summary>
    public void Clear()
    {
        _entries.Clear();
        _parts.Discard();
        _group.Raft.HoldsCommitted = false;
    }

    /// <summary>Runs what would take too long for a turn. The machine must be free.</summary>
    public void RunInBackground(Action work, Action<Exception?> then, BackgroundRunner? runner = null)
    {
        Invariant.Check(!IsBusy, "only one task at a time uses a store");
        IsBusy = true;
        lock (_atWork)
            _isAtWork = true;
        _group.Raft.HoldsCommitted = true;
        if (runner is not null)
            runner(() => RunAndTell(work), OnEnded);
        else
            _host.Background.Run(() => RunAndTell(work), OnEnded);

        void OnEnded(Exception? failure)
        {
            IsBusy = false;
            then(failure);
            _host.MarkDirty(_group);
            while (!IsBusy && _whenFree.TryDequeue(out var next))
                next();
        }
    }

    /// <summary>After the last turn, before the store is closed: waits for what still runs in the background.</summary>
    public void WaitForBackground()
    {
        lock (_atWork)
        {
            while (_isAtWork)
                Monitor.Wait(_atWork);
        }
    }

    private void RunAndTell(Action work)
    {
        try
        {
            work();
        }
        finally
        {
            lock (_atWork)
            {
                _isAtWork = false;
                Monitor.PulseAll(_atWork);
            }
        }
    }

    /// <summary>At once, or when the machine is free again.</summary>
    public void WhenFree(Action action)
    {
        if (IsBusy)
            _whenFree.Enqueue(action);
        else
            action();
    }

    /// <summary>A write reads the record that it replaces. The leader has fetched those records before proposing its
    /// own entries.</summary>
    private void Prefetch(List<LogEntry> committed)
    {
        if (_group.IsReadyLeader || !_group.Machine.MayRunInBackground || !_group.Prefetch.IsNeeded)
            return;
        foreach (var entry in committed)
        {
            if (entry.Kind == EntryKind.Command)
                _group.Prefetch.Examine(entry.Index.Value, entry.Payload.Span);
        }
        if (!_group.Prefetch.FoundAny())
            return;
        _fetches++;
        _group.Prefetch.Fetch(() =>
        {
            _fetches--;
            _host.MarkDirty(_group);
        });
    }

    private void Apply(in LogEntry entry, IProposal? waiting)
    {
        Invariant.Check(entry.Index.Value == _group.Raft.AppliedIndex.Value + 1, "entries are applied in order");
        ReadOnlyMemory<byte>[]? pieces = null;
        if (entry.Kind != EntryKind.Command || _group.Machine is not ShardReplica
            || !EntryParts.IsPart(entry.Payload.Span))
        {
            if (!_parts.IsInterleaving || entry.Term != _partsTerm)
                _parts.Discard();
        }
        else if ((pieces = AddPart(entry)) is null)
        {
            waiting?.OnOver();
            OnApplied(entry);
            return;
        }
        if (entry.Kind != EntryKind.Command || _group.IsBroken)
        {
            if (entry.Kind == EntryKind.Command)
                Skip(entry, waiting, pieces);
            OnApplied(entry);
            return;
        }
        if (!_group.IsServing && waiting is (ClientBatch or HashProposal))
        {
            // The entry follows the seal, so it does nothing, and its requests go to the successors.
            waiting.OnLost();
            waiting = null;
        }
        _group.Leased?.PublishCommit(_group.Raft.Commit.Value);
        _group.Leased?.BeginChange();
        if (_group.Machine.MayRunInBackground && (_wasSlow || pieces is not null || waiting is { IsSlow: true }
            || entry.Payload.Length >= _host.Options.SlowEntryBytes))
        {
            ApplyInBackground(entry, waiting, pieces);
            return;
        }
        Exception? damage = null;
        try
        {
            if (!TryRun(entry, waiting))
            {
                ApplyInBackground(entry, waiting);
                return;
            }
        }
        catch (StorageCorruptException caught)
        {
            damage = caught;
        }
        End(entry, waiting, damage);
    }

    private void Skip(in LogEntry entry, IProposal? waiting, ReadOnlyMemory<byte>[]? pieces)
    {
        waiting?.OnAbandoned();
        if (_group.Shard?.Holds is not { } holds)
            return;
        var payload = pieces is null ? entry.Payload.Span : EntryParts.Join(pieces);
        SkippedEntry.HoldKeys(entry.Index.Value, payload, holds);
    }

    private ReadOnlyMemory<byte>[]? AddPart(in LogEntry entry)
    {
        // A replica without its checkpoint starts where its log begins, which may be in the middle of a large entry.
        if (_parts.IsEmpty && _group.Machine.Store.OpenFailure is not null && !EntryParts.IsFirst(entry.Payload.Span))
            return null;
        // Ticks could always miss the short gap between two large writes, and the log would grow without limit.
        if (_parts.IsEmpty && EntryParts.IsInterleaved(entry.Payload.Span))
            _group.Checkpoints.BeginIfDue(_host.NowMicros);
        _partsTerm = entry.Term;
        return _parts.Add(entry.Index.Value, entry.Payload);
    }

    private void ApplyInBackground(LogEntry entry, IProposal? waiting, ReadOnlyMemory<byte>[]? pieces = null) =>
        RunInBackground(() =>
        {
            _slowAtMicros = _host.Clock.MonotonicMicros + SlowMicros;
            var payload = pieces is null ? entry.Payload.Span : EntryParts.Join(pieces);
            _group.Machine.Apply(entry.Index.Value, payload, waiting);
            _wasSlow = _isSlow();
        }, failure => End(entry, waiting, failure), _host.Background.RunLargeWrite);

    /// <summary>False when it takes long: a part of it is done.</summary>
    private bool TryRun(in LogEntry entry, IProposal? waiting)
    {
        _slowAtMicros = _host.Clock.MonotonicMicros + SlowMicros;
        var mayPause = _group.Machine.MayRunInBackground;
        var isWhole = _group.Machine.Apply(
            entry.Index.Value, entry.Payload.Span, waiting, mayPause ? _isSlow : null);
        _wasSlow = mayPause && _isSlow();
        return isWhole;
    }

    private void End(in LogEntry entry, IProposal? waiting, Exception? failure)
    {
        _group.Leased?.EndChange();
        _host.CountFreedRoom(_group);
        // With another copy to take its place from, a damaged store does not end the node.
        if (failure is StorageCorruptException damage
            && (_group.Raft.Configuration.Voters.Length > 1 || _group.HasCopiesElsewhere))
            _group.Break(damage, waiting);
        else if (failure is not null)
            ExceptionDispatchInfo.Throw(failure);
        else
            waiting?.OnOver();
        OnApplied(entry);
    }

    private void OnApplied(in LogEntry entry)
    {
        if (_group.Stopped)
            return;
        _host.EntriesApplied++;
        _group.Raft.Applied(entry.Index);
        _group.Checkpoints.OnApplied(entry, isComplete: _parts.IsEmpty);
    }
}
