using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Reads a shard's keys as of one moment. Expired keys are absent, although their records may still exist.
/// </summary>
public class KeyReader(IRecordReader records)
{
    private long _agreedMs;
    private bool _ranAhead;

    // Lookups since BeginRead.
    private int _found;
    private int _missed;
    private List<byte[]>? _missedKeys;

    /// <summary>The effective time. Unit: Unix milliseconds.</summary>
    public long NowMs { get; internal set; }

    /// <summary>The record of the last successful read.</summary>
    public RecordBuffer Record { get; } = new();

    public bool TryRead(ReadOnlySpan<byte> key)
    {
        var isFound = TryRead(KeySpace.User, key);
        _found += isFound ? 1 : 0;
        _missed += isFound ? 0 : 1;
        if (!isFound)
            _missedKeys?.Add(key.ToArray());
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
    public ulong VersionOf(ReadOnlySpan<byte> key) => TryRead(key) ? Record.Sequence : 0;

    internal void BeginRead(Invocation read, long nowMs, long agreedMs)
    {
        (NowMs, _agreedMs, _ranAhead) = (nowMs, agreedMs, false);
        (_found, _missed, _missedKeys) = (0, 0, read.MissedKeys);
        _missedKeys?.Clear();
    }

    /// <summary>Returns false if a key was absent only by this node's clock.</summary>
    internal bool EndRead(Invocation read)
    {
        (read.KeysFound, read.KeysMissed, _missedKeys) = (_found, _missed, null);
        return !_ranAhead;
    }
}

/// <summary>All that a command which only reads its keys can reach. It has no store, so it works on any event loop.
/// </summary>
public class ReadContext(KeyReader keys)
{
    public KeyReader Keys { get; } = keys;
    public long NowMs => Keys.NowMs;
    public RespWriter Reply { get; internal set; } = new();

    /// <summary>The exception of the last read that failed in the current command.</summary>
    internal Exception? Failure { get; set; }
}
