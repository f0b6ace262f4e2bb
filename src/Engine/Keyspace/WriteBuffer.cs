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

    /// <summary>The key space of the pending writes that stand for a <see cref="DatabaseChange"/>. The value is its two
    /// databases.</summary>
    public const KeySpace Simulated = KeySpace.Numbered - 1;

    // What Locate returns if no pending write has the record.
    private const int InStore = -1;
    private const int Gone = -2;

    /// <summary>The work of storing a record, apart from its bytes.</summary>
    private const int RecordWork = 256;

    /// <summary>The key space of the pending write that stands for <see cref="Clear"/>.</summary>
    private const KeySpace Cleared = 0;

    /// <summary>Used while nothing is buffered. All threads share it, so it must stay empty.</summary>
    private static readonly PendingWrites s_none = new();

    /// <summary>The shards of a thread share one list, which keeps it in the processor's cache.</summary>
    [ThreadStatic]
    private static PendingWrites? t_free;

    private readonly List<(int At, DatabaseChange Change)> _simulated = [];
    private PendingWrites _pending = s_none;
    private int _clearedAt = -1;
    private bool _isCoalescing;
    private IStoreReader? _probe;

    /// <summary>Only a buffer that is committed needs one.</summary>
    public IKeyValueStore Store { get; } = (records as IKeyValueStore)!;

    /// <summary>Counts the deleted keys by groups of slots, unless it is null.</summary>
    public uint[]? Deletions { get; set; }

    public bool IsCleared => _clearedAt >= 0;
    public bool HasSimulated => _simulated.Count > 0;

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

    /// <summary>Runs an action on an up-to-date store, unless the pending writes may still be rolled back.</summary>
    public bool TryBypass(Action action)
    {
        if (IsBuffering && !_isCoalescing)
            return false;
        Commit();
        action();
        if (_isCoalescing)
            Begin();
        return true;
    }

    /// <summary>Lets reads see a change to whole databases. The buffer must be discarded afterward.</summary>
    public void Simulate(DatabaseChange change, ulong version)
    {
        _simulated.Add((_pending.AddSavepoint(), change));
        Add(new(Simulated, IsDeletion: false, ExpireAtMs: 0, version), [], [(byte)change.Database, (byte)change.Other]);
    }

    public void RollBack(int savepoint)
    {
        _pending.Truncate(savepoint);
        while (_simulated.Count > 0 && _simulated[^1].At >= savepoint)
            _simulated.RemoveAt(_simulated.Count - 1);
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
        Invariant.Check(_simulated.Count == 0, "a simulated change is never committed");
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

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        var (index, source, versionMin) = IsBuffering ? Locate(space, key) : (InStore, space, 0);
        if (index == InStore)
        {
            AvoidDisk(source, key);
            var isFound = records.TryRead(source, key, into);
            if (versionMin > 0 && isFound)
                into.RaiseVersion(versionMin);
            return isFound;
        }
        if (index == Gone)
            return false;
        ref readonly var write = ref _pending[index];
        var (_, isDeletion, expireAtMs, sequence) = write.Change;
        if (!isDeletion)
            into.Fill(write.Value, expireAtMs, RecordTag.Raise(sequence, versionMin));
        return !isDeletion;
    }

    /// <summary>Reads a client's key, but may leave out the value if it is a string.</summary>
    public bool TryReadHead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into) =>
        into.TryRead(this, space, key, ValueRange.None);

    /// <summary>Finds a pending string that may be changed in place, because no savepoint needs its value.</summary>
    public bool TryFindEditable(KeySpace space, ReadOnlySpan<byte> key, out PendingWrites.Write write)
    {
        var index = _pending.Find(space, key);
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
        if (space.Kind == KeySpace.User)
            Watcher?.OnWritten(space.Database, key, KeyTypes.Of(sequence));
    }

    /// <inheritdoc cref="IKeyValueStore.Exchange"/>
    public bool Exchange(in RecordStamp stamp, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, RecordBuffer tagged)
    {
        var (space, sequence, expireAtMs) = stamp;
        if (!IsBuffering)
        {
            Mirror?.Put(space, key, value, expireAtMs, sequence);
            var hadTag = Store.Exchange(stamp, key, value, tagged);
            Watcher?.OnWritten(space.Database, key, KeyTypes.Of(sequence));
            return hadTag;
        }
        var wasTagged = TryReadHead(space, key, tagged) && tagged.Type != KeyType.String;
        Put(space, key, value, expireAtMs, sequence);
        return wasTagged;
    }

    public void Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence)
    {
        if (Deletions is not null && space.Kind == KeySpace.User)
            Deletions[HashSlot.Of(key) % Deletions.Length]++;
        if (IsBuffering)
        {
            AvoidDisk(space, key);
            Add(new(space, IsDeletion: true, ExpireAtMs: 0, sequence), key, []);
            return;
        }
        Store.Delete(space, key, sequence);
        Mirror?.Delete(space, key);
        if (space.Kind != KeySpace.User)
            return;
        Store.Deletions.Date(space.Database, key, sequence);
        Watcher?.OnDeleted(space.Database, key);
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
        Store.Deletions.DateAll(sequence);
        if (!Store.TryClearInPlace())
            Store.Clear(sequence);
        Mirror?.Clear();
        Watcher?.OnCleared();
    }

    /// <summary>Nothing may be buffered. Those who observe the store must start again, as if it had been cleared.
    /// </summary>
    public void Swap(int one, int other, ulong version)
    {
        foreach (ref var count in Deletions.AsSpan())
            count++;
        Store.Deletions.DateAll(version);
        Store.Swap(one, other, version);
        Mirror?.Clear();
        Watcher?.OnCleared();
    }

    /// <summary>The database in which the store has the keys of this one, or <see cref="DatabaseChange.None"/> if a
    /// pending change has deleted them.</summary>
    public int SourceOf(int database)
    {
        for (var i = _simulated.Count - 1; i >= 0; i--)
            database = _simulated[i].Change.PartnerOf(database);
        return IsCleared ? DatabaseChange.None : database;
    }

    /// <summary>What the pending writes add to the number of keys in the <see cref="SourceOf"/> a database.</summary>
    public long CountAddedKeys(int database, RecordBuffer scratch)
    {
        var (count, source) = (0L, SourceOf(database));
        foreach (var write in ChangedKeys(Databases.KeysOf(database)))
        {
            var wasStored = source != DatabaseChange.None
                && scratch.TryRead(records, Databases.KeysOf(source), write.Key, ValueRange.None);
            count += (write.Change.IsDeletion ? 0 : 1) - (wasStored ? 1 : 0);
        }
        return count;
    }

    /// <summary>For each database, the bytes that the writes to single keys have added since a savepoint.</summary>
    public long[] MeasureGrowth(int savepoint, RecordBuffer scratch)
    {
        var growth = new long[Databases.CountMax];
        for (var i = savepoint; i < _pending.Count; i++)
        {
            var write = _pending[i];
            if (write.Space.Kind != KeySpace.User || !_pending.IsNewest(i))
                continue;
            var earlier = _pending.FindBefore(savepoint, write.Space, write.Key);
            var bytesBefore = earlier >= 0 ? BytesOf(_pending[earlier])
                : !scratch.TryRead(records, write.Space, write.Key, ValueRange.None) ? 0
                : write.KeyBytes + scratch.StoredBytes;
            growth[write.Space.Database] += BytesOf(write) - bytesBefore;
        }
        return growth;

        static long BytesOf(in PendingWrites.Write write) =>
            write.Change.IsDeletion ? 0 : write.KeyBytes + KeyTypes.ValueBytes(write.Change.Sequence, write.Value);
    }

    /// <summary>Whether a scan of the store must skip the key, because a pending write supersedes it.</summary>
    public bool Hides(KeySpace space, ReadOnlySpan<byte> key) => Locate(space, key).Index != InStore;

    /// <summary>Visits the clients' keys that have been written but not committed.</summary>
    public void VisitPending(KeySpace space, Action<ReadOnlySpan<byte>, long, ulong> visit)
    {
        foreach (var write in ChangedKeys(space).Where(static write => !write.Change.IsDeletion))
            visit(write.Key, write.Change.ExpireAtMs, write.Change.Sequence);
    }

    /// <summary>The pending writes since the last <see cref="Clear"/>, in their order. A superseded write is left out,
    /// unless a swap may have taken it to another database first. They follow a deletion for each key that was written
    /// before the clearing, because a shard must learn that such a key has existed.</summary>
    public IEnumerable<PendingWrites.Write> Changes() =>
        Enumerable.Range(0, Math.Max(0, _clearedAt)).Select(i => _pending[i])
            .Where(static write => write.Space.Kind == KeySpace.User)
            .Select(static write => write with { Change = write.Change with { IsDeletion = true } })
            .Concat(Enumerable.Range(_clearedAt + 1, _pending.Count - _clearedAt - 1)
                .Where(i => _simulated.Count > 0 || _pending.IsNewest(i)).Select(i => _pending[i]));

    /// <summary>Follows a record back through the simulated changes, to its last write or to the store.</summary>
    private (int Index, KeySpace Space, ulong VersionMin) Locate(KeySpace space, ReadOnlySpan<byte> key)
    {
        var (index, versionMin) = (_pending.Find(space, key), 0UL);
        for (var i = _simulated.Count - 1; i >= 0 && _simulated[i].At > index && !space.IsShared; i--)
        {
            var (at, partner) = (_simulated[i].At, _simulated[i].Change.PartnerOf(space.Database));
            if (partner == DatabaseChange.None)
                return (Gone, space, 0);
            if (partner == space.Database)
                continue;
            space = space.In(partner);
            index = _pending.FindBefore(at, space, key);
            versionMin = Math.Max(versionMin, _pending[at].Change.Sequence);
        }
        return (index < _clearedAt && space != KeySpace.Session ? Gone : index, space, versionMin);
    }

    private IEnumerable<PendingWrites.Write> ChangedKeys(KeySpace space) =>
        Enumerable.Range(0, _pending.Count).Where(i => Locate(space, _pending[i].Key).Index == i)
            .Select(i => _pending[i]);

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
