using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Stands between the commands and a store. While it is buffering, writes stay in memory, where reads see
/// them, until they are committed or rolled back. A commit stores only the last write to each record. Otherwise, all
/// calls go straight to the store.</summary>
internal sealed class WriteBuffer(IRecordReader records, WorkBudget budget) : IRecordReader
{
    /// <summary>The memory that <see cref="Coalesce"/> may use.</summary>
    public const int CoalescedBytesMax = 64 << 20;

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
    private bool _isCoalescing;
    private IStoreReader? _probe;

    /// <summary>Only a buffer that is committed needs one.</summary>
    public IKeyValueStore Store { get; } = (records as IKeyValueStore)!;

    /// <summary>Counts the deleted keys by groups of slots, unless it is null.</summary>
    public uint[]? Deletions { get; set; }

    public bool IsCleared => _clearedAt >= 0;
    public WorkBudget Budget => budget;
    public IRecordMirror? Mirror { get; set; }
    public IKeyWatcher? Watcher { get; set; }
    public bool IsBuffering { get; private set; }
    public long PendingBytes => _pending.Bytes;
    public long HeldBytes => _pending.HeldBytes;

    /// <summary>Receives the size of each write that has been buffered. It may end the command with an exception.
    /// </summary>
    public Action<int>? OnBuffered { get; set; }

    /// <summary>Starts buffering if necessary, and returns a savepoint for <see cref="RollBack"/>.</summary>
    public int Begin()
    {
        if (!IsBuffering)
            (IsBuffering, _pending, t_free) = (true, t_free ?? new PendingWrites(), null);
        return _pending.AddSavepoint();
    }

    /// <summary>Buffers a sequence of commands that will not be rolled back, so that a record which many of them change
    /// is stored once. Whenever the buffer is full, its writes are stored.</summary>
    public Coalescing Coalesce()
    {
        if (IsBuffering || budget.IsLimited)
            return default;
        Begin();
        _isCoalescing = true;
        return new Coalescing(this);
    }

    /// <summary>Brings the store up to date, unless the pending writes may still be rolled back.</summary>
    public void StoreCoalesced()
    {
        if (!_isCoalescing)
            return;
        Commit();
        Begin();
    }

    public void RollBack(int savepoint)
    {
        _pending.Truncate(savepoint);
        _clearedAt = _pending.Find(Cleared, []);
    }

    /// <summary>Drops the pending writes and stops buffering.</summary>
    public void Discard()
    {
        RollBack(0);
        Commit();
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
            var (space, isDeletion, expireAtMs, sequence) = write.Change;
            if (space == Cleared)
                Clear(sequence);
            else if (isDeletion)
                Delete(space, write.Key, sequence);
            else
                Put(space, write.Key, write.Value, expireAtMs, sequence);
        }
        RollBack(0);
        (t_free, _pending) = (_pending, s_none);
    }

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into) =>
        TryRead(space, key, into, needsString: true);

    /// <summary>Reads a client's key, but may leave out the value if it is a string.</summary>
    public bool TryReadHead(ReadOnlySpan<byte> key, RecordBuffer into) =>
        TryRead(KeySpace.User, key, into, needsString: false);

    /// <summary>Finds a pending string that may be changed in place, because no savepoint needs its value.</summary>
    public bool TryFindEditable(ReadOnlySpan<byte> key, out PendingWrites.Write write)
    {
        var index = _pending.Find(KeySpace.User, key);
        var isFound = _pending.IsReplaceable(index);
        write = isFound ? _pending[index] : default;
        return isFound && !write.Change.IsDeletion && KeyTypes.Of(write.Change.Sequence) == KeyType.String;
    }

    public void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (IsBuffering)
        {
            Add(new(space, IsDeletion: false, expireAtMs, sequence), key, value);
            return;
        }
        Store.Put(space, key, value, expireAtMs, sequence);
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
            var hadTag = Store.Exchange(key, value, expireAtMs, sequence, tagged);
            Watcher?.OnWritten(key, KeyTypes.Of(sequence));
            return hadTag;
        }
        var wasTagged = TryReadHead(key, tagged) && tagged.Type != KeyType.String;
        Put(KeySpace.User, key, value, expireAtMs, sequence);
        return wasTagged;
    }

    public void Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence)
    {
        if (Deletions is not null && space == KeySpace.User)
            Deletions[HashSlot.Of(key) % Deletions.Length]++;
        if (IsBuffering)
        {
            AvoidDisk(space, key);
            Add(new(space, IsDeletion: true, ExpireAtMs: 0, sequence), key, []);
            return;
        }
        Store.Delete(space, key, sequence);
        Mirror?.Delete(space, key);
        if (space == KeySpace.User)
            Watcher?.OnDeleted(key);
    }

    public void Clear(ulong sequence)
    {
        foreach (ref var count in Deletions.AsSpan())
            count++;
        if (IsBuffering)
        {
            // Later writes must not take the place of earlier ones, which this one hides.
            _clearedAt = _pending.AddSavepoint();
            Add(new(Cleared, IsDeletion: true, ExpireAtMs: 0, sequence), [], []);
            return;
        }
        Store.Clear(sequence);
        Mirror?.Clear();
        Watcher?.OnCleared();
    }

    /// <summary>The number of clients' keys, including the pending changes.</summary>
    public long CountKeys(long storedCount, RecordBuffer scratch)
    {
        var count = _clearedAt < 0 ? storedCount : 0;
        foreach (var write in ChangedKeys())
        {
            var wasStored = _clearedAt < 0 && records.TryRead(KeySpace.User, write.Key, scratch);
            count += (write.Change.IsDeletion ? 0 : 1) - (wasStored ? 1 : 0);
        }
        return count;
    }

    /// <summary>Whether a scan of the store must skip the key, because a pending write supersedes it.</summary>
    public bool Hides(ReadOnlySpan<byte> key) => _clearedAt >= 0 || _pending.Find(KeySpace.User, key) >= 0;

    /// <summary>Visits the clients' keys that have been written but not committed.</summary>
    public void VisitPending(Action<ReadOnlySpan<byte>, long, ulong> visit)
    {
        foreach (var write in ChangedKeys().Where(static write => !write.Change.IsDeletion))
            visit(write.Key, write.Change.ExpireAtMs, write.Change.Sequence);
    }

    /// <summary>The last pending write to each record since the last <see cref="Clear"/>.</summary>
    public IEnumerable<PendingWrites.Write> Changes() =>
        Enumerable.Range(_clearedAt + 1, _pending.Count - _clearedAt - 1)
            .Where(_pending.IsNewest).Select(i => _pending[i]);

    private bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into, bool needsString)
    {
        var index = _pending.Find(space, key);
        if (index < _clearedAt && space != KeySpace.Session)
            return false;
        if (index < 0)
        {
            AvoidDisk(space, key);
            return records.TryRead(space, key, into);
        }
        ref readonly var write = ref _pending[index];
        var (_, isDeletion, expireAtMs, sequence) = write.Change;
        var value = needsString || KeyTypes.Of(sequence) != KeyType.String ? write.Value : [];
        if (!isDeletion)
            value.CopyTo(into.Reset(value.Length, expireAtMs, sequence));
        return !isDeletion;
    }

    private IEnumerable<PendingWrites.Write> ChangedKeys() =>
        Changes().Where(static write => write.Space == KeySpace.User);

    private void Add(PendingWrites.Change change, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        budget.Charge(RecordWork + key.Length + value.Length);
        if (_isCoalescing && value.Length > CoalescedBytesMax)
        {
            Commit();
            Put(change.Space, key, value, change.ExpireAtMs, change.Sequence);
            Begin();
            return;
        }
        _pending.Add(change, key, value);
        OnBuffered?.Invoke(key.Length + value.Length);
        if (HeldBytes > CoalescedBytesMax)
            StoreCoalesced();
    }

    /// <summary>The keys that a command names are prefetched, but the pages and keys that it finds are not.</summary>
    private void AvoidDisk(KeySpace space, ReadOnlySpan<byte> key)
    {
        if (!budget.IsLimited || !(IsBuffering || space == KeySpace.Page) || Store is not { IsInMemory: false })
            return;
        if (_probe is not { IsClosed: false })
            _probe = Store.OpenReader();
        if (_probe.IsOnDisk(space, key))
            WorkBudget.Exceed();
    }

    public readonly ref struct Coalescing(WriteBuffer? buffer)
    {
        public void Dispose()
        {
            buffer?._isCoalescing = false;
            buffer?.Commit();
        }
    }
}
