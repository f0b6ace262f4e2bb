using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Stands between the commands and a store. While it is buffering, writes stay in memory, where reads see
/// them, until they are committed or rolled back. A commit stores only the last write to each record. Otherwise, all
/// calls go straight to the store.</summary>
internal sealed class WriteBuffer(IKeyValueStore store, WorkBudget budget) : IRecordReader
{
    /// <summary>The work of storing a record, apart from its bytes.</summary>
    private const int RecordWork = 256;

    /// <summary>The key space of the pending write that stands for <see cref="Clear"/>.</summary>
    private const KeySpace Cleared = 0;

    /// <summary>Used while nothing is buffered. All threads share it, so it must stay empty.</summary>
    private static readonly PendingWrites s_none = new();

    /// <summary>The shards of a thread share one list, which keeps it in the processor's cache.</summary>
    [ThreadStatic]
    private static PendingWrites? t_free;

    private PendingWrites _pending = s_none;
    private int _clearedAt = -1;
    private IStoreReader? _probe;

    public IKeyValueStore Store => store;
    public WorkBudget Budget => budget;
    public IRecordMirror? Mirror { get; set; }
    public IKeyWatcher? Watcher { get; set; }
    public bool IsBuffering { get; private set; }
    public int PendingBytes => _pending.Bytes;

    /// <summary>Starts buffering if necessary, and returns a savepoint for <see cref="RollBack"/>.</summary>
    public int Begin()
    {
        if (!IsBuffering)
            (IsBuffering, _pending, t_free) = (true, t_free ?? new PendingWrites(), null);
        return _pending.Count;
    }

    public void RollBack(int savepoint)
    {
        _pending.Truncate(savepoint);
        _clearedAt = _pending.Find(Cleared, []);
    }

    /// <summary>Stores the pending writes and stops buffering.</summary>
    public void Commit()
    {
        if (!IsBuffering)
            return;
        IsBuffering = false;
        for (var i = 0; i < _pending.Count; i++)
        {
            ref readonly var write = ref _pending[i];
            if (!_pending.IsNewest(i))
                continue;
            if (write.Space == Cleared)
                Clear(write.Sequence);
            else if (write.IsDeletion)
                Delete(write.Space, _pending.KeyOf(write), write.Sequence);
            else
                Put(write.Space, _pending.KeyOf(write), _pending.ValueOf(write), write.ExpireAtMs, write.Sequence);
        }
        RollBack(0);
        (t_free, _pending) = (_pending, s_none);
    }

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        var index = _pending.Find(space, key);
        if (index < _clearedAt && space != KeySpace.Session)
            return false;
        if (index < 0)
        {
            AvoidDisk(space, key);
            return store.TryRead(space, key, into);
        }
        ref readonly var write = ref _pending[index];
        if (!write.IsDeletion)
            _pending.ValueOf(write).CopyTo(into.Reset(write.ValueBytes, write.ExpireAtMs, write.Sequence));
        return !write.IsDeletion;
    }

    public void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (IsBuffering)
        {
            Add(new(space, IsDeletion: false, expireAtMs, sequence), key, value);
            return;
        }
        store.Put(space, key, value, expireAtMs, sequence);
        Mirror?.Put(space, key, value, expireAtMs, sequence);
        if (space == KeySpace.User)
            Watcher?.OnWritten(key, KeyTypes.Of(sequence));
    }

    /// <inheritdoc cref="IKeyValueStore.Exchange"/>
    public bool Exchange(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence, RecordBuffer tagged)
    {
        if (!IsBuffering)
        {
            Mirror?.Put(KeySpace.User, key, value, expireAtMs, sequence);
            var hadTag = store.Exchange(key, value, expireAtMs, sequence, tagged);
            Watcher?.OnWritten(key, KeyTypes.Of(sequence));
            return hadTag;
        }
        var wasTagged = TryRead(KeySpace.User, key, tagged) && tagged.Type != KeyType.String;
        Put(KeySpace.User, key, value, expireAtMs, sequence);
        return wasTagged;
    }

    public void Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence)
    {
        if (IsBuffering)
        {
            AvoidDisk(space, key);
            Add(new(space, IsDeletion: true, ExpireAtMs: 0, sequence), key, []);
            return;
        }
        store.Delete(space, key, sequence);
        Mirror?.Delete(space, key);
        if (space == KeySpace.User)
            Watcher?.OnDeleted(key);
    }

    public void Clear(ulong sequence)
    {
        if (IsBuffering)
        {
            Add(new(Cleared, IsDeletion: true, ExpireAtMs: 0, sequence), [], []);
            _clearedAt = _pending.Count - 1;
            return;
        }
        store.Clear(sequence);
        Mirror?.Clear();
        Watcher?.OnCleared();
    }

    /// <summary>The number of clients' keys, including the pending changes.</summary>
    public long CountKeys(RecordBuffer scratch)
    {
        var count = _clearedAt < 0 ? store.KeyCount : 0;
        foreach (var write in ChangedKeys())
        {
            var wasStored = _clearedAt < 0 && store.TryRead(KeySpace.User, _pending.KeyOf(write), scratch);
            count += (write.IsDeletion ? 0 : 1) - (wasStored ? 1 : 0);
        }
        return count;
    }

    /// <summary>Whether a scan of the store must skip the key, because a pending write supersedes it.</summary>
    public bool Hides(ReadOnlySpan<byte> key) => _clearedAt >= 0 || _pending.Find(KeySpace.User, key) >= 0;

    /// <summary>Visits the clients' keys that have been written but not committed.</summary>
    public void VisitPending(Action<ReadOnlySpan<byte>, long, ulong> visit)
    {
        foreach (var write in ChangedKeys().Where(static write => !write.IsDeletion))
            visit(_pending.KeyOf(write), write.ExpireAtMs, write.Sequence);
    }

    private IEnumerable<PendingWrites.Write> ChangedKeys() =>
        Enumerable.Range(_clearedAt + 1, _pending.Count - _clearedAt - 1)
            .Where(i => _pending[i].Space == KeySpace.User && _pending.IsNewest(i)).Select(i => _pending[i]);

    private void Add(PendingWrites.Write write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        budget.Charge(RecordWork + key.Length + value.Length);
        _pending.Add(write, key, value);
    }

    /// <summary>The keys that a command names are prefetched, but the pages and keys that it finds are not.</summary>
    private void AvoidDisk(KeySpace space, ReadOnlySpan<byte> key)
    {
        if (!budget.IsLimited || !(IsBuffering || space == KeySpace.Page) || store.IsInMemory)
            return;
        if (_probe is not { IsClosed: false })
            _probe = store.OpenReader();
        if (_probe.IsOnDisk(space, key))
            WorkBudget.Exceed();
    }
}
