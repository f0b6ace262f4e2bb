using ShardStore.Resp;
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

    /// <summary>Fails the command if the key holds a collection.</summary>
    public bool TryReadString(ReadOnlySpan<byte> key)
    {
        var isFound = TryRead(key);
        CommandException.ThrowIf(isFound && Record.Type != KeyType.String, RespErrorText.WrongType);
        return isFound;
    }

    /// <summary>Reads a key of any type.</summary>
    public bool TryRead(ReadOnlySpan<byte> key)
    {
        var isFound = TryRead(Space, key);
        _found += isFound ? 1 : 0;
        _missed += isFound ? 0 : 1;
        if (!isFound)
            _missedKeys?.Add((Database, key.ToArray()));
        return isFound;
    }

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key) =>
        records.TryRead(space, key, Record) && !IsExpired(Record.ExpireAtMs);

    public bool IsExpired(long expireAtMs)
    {
        if (expireAtMs == 0 || expireAtMs > NowMs)
            return false;
        _ranAhead |= expireAtMs > _agreedMs;
        return true;
    }

    /// <summary>Returns 0 if the key does not exist.</summary>
    public ulong VersionOf(ReadOnlySpan<byte> key) => TryRead(key) ? RecordTag.VersionOf(Record.Sequence) : 0;

    internal bool TryReadIn(int database, ReadOnlySpan<byte> key) => TryRead(Databases.KeysOf(database), key);

    /// <summary>Selects a database until the result is disposed.</summary>
    internal Selection Select(int database)
    {
        var selection = new Selection(this, Space);
        Database = database;
        return selection;
    }

    internal bool TryReadPage(ReadOnlySpan<byte> key, RecordBuffer into) => records.TryRead(KeySpace.Page, key, into);

    internal void BeginRead(Invocation read, long nowMs, long agreedMs)
    {
        (NowMs, _agreedMs, _ranAhead, Database) = (nowMs, agreedMs, false, read.Database);
        (_found, _missed, _missedKeys) = (0, 0, read.MissedKeys);
        _missedKeys?.Clear();
    }

    /// <summary>Returns false if a key was absent only by this node's clock.</summary>
    internal bool EndRead(Invocation read)
    {
        (read.KeysFound, read.KeysMissed, _missedKeys) = (_found, _missed, null);
        return !_ranAhead;
    }

    internal readonly ref struct Selection(KeyReader keys, KeySpace before)
    {
        public void Dispose() => keys.Space = before;
    }
}
