using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>A replica's keys as they were at one moment, by copy on write: it saves each record before its first
/// change. It exists only in that replica's memory, and never affects what an entry does.</summary>
/// <param name="id">Chosen by the reader.</param>
/// <param name="keys">Those of the replica, without pending writes.</param>
/// <param name="bytesMax">The snapshot fails once the saved records exceed this.</param>
internal sealed class ShardSnapshot(long id, Keyspace keys, long bytesMax) : IRecordReader
{
    private const int RecordOverheadBytes = 160;

    // A null record stands for a key that did not exist.
    private readonly Dictionary<KeySpace, Dictionary<byte[], Saved?>> _saved = [];
    private readonly List<(int Database, byte[] Key)> _changedKeys = [];
    private readonly RecordBuffer _before = new();
    private long _bytes;

    public long Id => id;

    public long TimeMs { get; } = keys.NowMs;

    /// <summary>A key has been written since the snapshot began. Expiry does not count.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Why the snapshot can no longer be read.</summary>
    public string? Failure { get; private set; }

    /// <summary>The keys of the snapshot that a scan of the store may miss, in the order of their changes.</summary>
    public IReadOnlyList<(int Database, byte[] Key)> ChangedKeys => _changedKeys;

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        if (!SavedIn(space).TryGetValue(key, out var saved))
            return keys.Store.TryRead(space, key, into);
        if (saved is not null)
            into.Fill(saved.Value, saved.ExpireAtMs, saved.Sequence);
        return saved is not null;
    }

    public void BeforeChange(KeySpace space, ReadOnlySpan<byte> key, bool isDeletion)
    {
        if (Failure is not null || space.Kind is not (KeySpace.User or KeySpace.Page))
            return;
        IsOutdated |= space.Kind == KeySpace.User && !isDeletion;
        try
        {
            if (!SavedIn(space).ContainsKey(key))
                Save(space, key);
        }
        catch (StorageCorruptException corruption)
        {
            Fail(corruption.Message);
        }
        finally
        {
            _before.Release();
        }
    }

    public void Fail(string reason)
    {
        Failure ??= reason;
        _saved.Clear();
        _changedKeys.Clear();
        _changedKeys.TrimExcess();
    }

    private void Save(KeySpace space, ReadOnlySpan<byte> key)
    {
        var exists = keys.Store.TryRead(space, key, _before);
        // Nothing in the snapshot refers to a new page.
        if (!exists && space == KeySpace.Page)
            return;
        if ((_bytes += RecordOverheadBytes + key.Length + (exists ? _before.Length : 0)) > bytesMax)
        {
            Fail($"more than {bytesMax >> 20} MiB of it changed meanwhile; use 'shardstore export'");
            return;
        }
        var name = key.ToArray();
        _saved[space][name] = exists ? new(_before.Value.ToArray(), _before.ExpireAtMs, _before.Sequence) : null;
        if (!exists || space == KeySpace.Page)
            return;
        _changedKeys.Add((space.Database, name));
        IsOutdated |= _before.ExpireAtMs == 0 || _before.ExpireAtMs > keys.NowMs;
    }

    private Dictionary<byte[], Saved?>.AlternateLookup<ReadOnlySpan<byte>> SavedIn(KeySpace space)
    {
        if (!_saved.TryGetValue(space, out var records))
            _saved[space] = records = new(new KeyComparer());
        return records.GetAlternateLookup<ReadOnlySpan<byte>>();
    }

    private sealed record Saved(byte[] Value, long ExpireAtMs, ulong Sequence);
}
