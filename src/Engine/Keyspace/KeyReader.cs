using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Reads a shard's keys as of one moment. Expired keys are absent, although their records may still exist.
/// </summary>
public class KeyReader(IRecordReader records, WorkBudget? budget = null)
{
    private long _agreedMs;
    private bool _ranAhead;

    // Lookups since BeginRead.
    private int _found;
    private int _missed;
    private List<(int, byte[])>? _missedKeys;

    // The latest change among those lookups. It is unknown unless the read has asked for it.
    private ulong _changedVersion = Invocation.UnknownVersion;

    /// <summary>The effective time. Unit: Unix milliseconds.</summary>
    public long NowMs { get; internal set; }

    /// <summary>The database whose keys are read and written.</summary>
    public int Database { get => Space.Database; internal set => Space = Databases.KeysOf(value); }

    internal KeySpace Space { get; private set; } = KeySpace.User;

    /// <summary>During a read, the time that the log has reached.</summary>
    internal long AgreedMs => _agreedMs;

    /// <summary>The record of the last successful read.</summary>
    public RecordBuffer Record { get; } = new();

    public WorkBudget Budget { get; } = budget ?? new WorkBudget();

    /// <summary>Null if the records were fetched from several shards.</summary>
    public DeletionHistory? Deletions { get; init; }

    /// <summary>Is set only while a command runs on the event loop that owns the cache.</summary>
    public PageCache? Pages { get; set; }

    /// <inheritdoc cref="ReadContext.Level"/>
    internal int Level { get; set; } = CommandLevel.Current;

    /// <summary>Reads a key of any type. Of a string, the <see cref="Record"/> may hold only the wanted bytes, which by
    /// default are none. <see cref="StringValue"/> reads the others.</summary>
    public bool TryRead(ReadOnlySpan<byte> key, ValueRange wanted = default)
    {
        var isFound = TryRead(Space, key, wanted);
        _found += isFound ? 1 : 0;
        _missed += isFound ? 0 : 1;
        if (!isFound)
            _missedKeys?.Add((Database, key.ToArray()));
        return isFound;
    }

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key) => TryRead(space, key, ValueRange.All);

    public bool IsExpired(long expireAtMs)
    {
        if (expireAtMs == 0 || expireAtMs > NowMs)
            return false;
        _ranAhead |= expireAtMs > _agreedMs;
        // Time has changed the key, and no version says when.
        _changedVersion = Invocation.UnknownVersion;
        return true;
    }

    /// <summary>Returns 0 if the key does not exist.</summary>
    public ulong VersionOf(ReadOnlySpan<byte> key) => TryRead(key) ? RecordTag.VersionOf(Record.Sequence) : 0;

    internal bool TryReadIn(int database, ReadOnlySpan<byte> key) =>
        TryRead(Databases.KeysOf(database), key, ValueRange.None);

    /// <summary>Returns bytes of the key that was read last. They are valid until the next read.</summary>
    internal ReadOnlySpan<byte> ReadRange(scoped ReadOnlySpan<byte> key, ValueRange range)
    {
        var sequence = Record.Sequence;
        range = range.Within(Record.WholeLength);
        // Only a reader on another thread can find the record changed, and its result is then discarded.
        if (!Record.Holds(range)
            && !(Record.TryRead(records, Space, key, range) && Record.Sequence == sequence && Record.Holds(range)))
            throw new StorageCorruptException($"database {Database}", range.Start, "the string that was just read");
        return range.Length == 0 ? [] : Record.Value.Slice(range.Start - Record.Start, range.Length);
    }

    /// <summary>Selects a database until the result is disposed.</summary>
    internal Selection Select(int database)
    {
        var selection = new Selection(this, Space);
        Database = database;
        return selection;
    }

    internal bool TryReadPage(ReadOnlySpan<byte> key, RecordBuffer into, ValueRange wanted) =>
        into.TryRead(records, KeySpace.Page, key, wanted);

    internal void BeginRead(Invocation read, long nowMs, long agreedMs)
    {
        (NowMs, _agreedMs, _ranAhead, Database) = (nowMs, agreedMs, false, read.Database);
        (_found, _missed, _missedKeys) = (0, 0, read.MissedKeys);
        _missedKeys?.Clear();
        // A deletion is dated only when it reaches the store.
        var isDated = read.WantsVersion && Deletions is not null && records is not WriteBuffer { IsBuffering: true };
        _changedVersion = isDated ? 0 : Invocation.UnknownVersion;
    }

    /// <summary>Returns false if a key was absent only by this node's clock.</summary>
    internal bool EndRead(Invocation read)
    {
        (read.KeysFound, read.KeysMissed, _missedKeys) = (_found, _missed, null);
        (read.ChangedVersion, _changedVersion) = (_changedVersion, Invocation.UnknownVersion);
        return !_ranAhead;
    }

    private bool TryRead(KeySpace space, ReadOnlySpan<byte> key, ValueRange wanted)
    {
        var isStored = Record.TryRead(records, space, key, wanted);
        if (_changedVersion != Invocation.UnknownVersion)
        {
            var version = isStored ? RecordTag.VersionOf(Record.Sequence) : Deletions!.DeletedAt(space.Database, key);
            _changedVersion = Math.Max(_changedVersion, version);
        }
        return isStored && !IsExpired(Record.ExpireAtMs);
    }

    internal readonly ref struct Selection(KeyReader keys, KeySpace before)
    {
        public void Dispose() => keys.Space = before;
    }
}
