using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Writes the batches of one or two parents into the store of a closed shard. The result depends only on what
/// the parents hold in the end, and not on how their batches interleave, so all replicas reach the same content.
/// </summary>
public sealed class CopyImport(IKeyValueStore store, int parents) : IRecordMirror
{
    private readonly long[] _keys = new long[parents];
    private readonly long[] _expectedKeys = new long[parents];

    // Both parents of a merge may know a session, and either may forget it while the copy runs.
    private readonly Dictionary<string, Session?[]> _sessions = [];
    private int _parent;

    /// <summary>The number of clients' keys that have come from a parent and still exist.</summary>
    public long KeysFrom(int parent) => _keys[parent];

    /// <summary>An estimate, with which the store's index need not be rebuilt again and again as it fills.</summary>
    public void Expect(int parent, long keys) => _expectedKeys[parent] = keys;

    public void Import(int parent, RecordBatch batch)
    {
        var before = store.KeyCount;
        _parent = parent;
        store.Maintenance?.ExpectRecords(_expectedKeys.Sum());
        batch.MoveTo(this, store);
        _keys[parent] += store.KeyCount - before;
        Invariant.Check(_keys[parent] >= 0, "a parent deletes only its own keys from a copy");
        // The shard's first checkpoint would otherwise write all of it in one burst.
        store.Maintenance?.FlushFullPages();
    }

    void IRecordMirror.Put(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space == KeySpace.Session && parents > 1)
            Merge(key, new Session(value.ToArray(), expireAtMs, sequence));
        else
            store.Put(space, key, value, expireAtMs, sequence);
    }

    void IRecordMirror.Delete(KeySpace space, ReadOnlySpan<byte> key)
    {
        if (space == KeySpace.Session && parents > 1)
            Merge(key, null);
        else
            store.Delete(space, key, sequence: 0);
    }

    void IRecordMirror.Clear() => throw new InvalidOperationException("A batch never clears a store.");

    /// <summary>Keeps the session with the higher request number: only the last request can still be retried.</summary>
    private void Merge(ReadOnlySpan<byte> key, Session? session)
    {
        var name = Convert.ToHexString(key);
        if (!_sessions.TryGetValue(name, out var known))
            _sessions[name] = known = new Session?[parents];
        known[_parent] = session;
        if (known is [{ } one, { } other] && RoundLedger.IsRecord(one.Value)
            && OnceCommand.NumberOf(one.Value) == OnceCommand.NumberOf(other.Value))
            store.Put(KeySpace.Session, key, RoundLedger.Join(one.Value, other.Value), one.ExpireAtMs, one.Sequence);
        else if (known.OfType<Session>().MaxBy(each => OnceCommand.NumberOf(each.Value)) is { } newest)
            store.Put(KeySpace.Session, key, newest.Value, newest.ExpireAtMs, newest.Sequence);
        else
            store.Delete(KeySpace.Session, key, sequence: 0);
    }

    private sealed record Session(byte[] Value, long ExpireAtMs, ulong Sequence);
}
