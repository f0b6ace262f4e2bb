using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Collects the records of a slot range from a store that is being written. It scans the store in steps, and
/// must be told of every change in between. Replaying its batches in order then gives exactly the range's records.
/// Used by whichever thread uses the store.</summary>
public sealed class CopyScan(IKeyValueStore store, ShardRange range) : IRecordMirror, IRecordVisitor
{
    private readonly List<(KeySpace Space, byte[] Key)> _unread = [];
    private readonly RecordBuffer _record = new();
    private RecordBatch _batch = new();
    private RecordBatch _spare = new();
    private KeyCursor _cursor;

    public bool IsScanned { get; private set; }

    /// <summary>A single entry can store any amount, and the copy cannot pause it.</summary>
    public long PendingBytesMax { get; init; } = long.MaxValue;

    /// <summary>The copy must start again. Either the store was cleared or swapped, which in a merge affects only a
    /// part of the child, or the changes have exceeded <see cref="PendingBytesMax"/>.</summary>
    public bool IsOutdated { get; private set; }

    public int PendingBytes => _batch.Bytes;

    public void Step(int keysMax)
    {
        _cursor = store.ScanKeys(_cursor, keysMax, this);
        foreach (var (space, key) in _unread)
        {
            if (store.TryRead(space, key, _record))
                Add(space, key, _record.Value, _record.ExpireAtMs, _record.Sequence);
        }
        _unread.Clear();
        _record.Release();
        IsScanned = _cursor == default;
    }

    /// <summary>Hands over what is pending. The batch must have been imported before the next call.</summary>
    public RecordBatch Take()
    {
        (_batch, _spare) = (_spare, _batch);
        return _spare;
    }

    public void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (Wants(space, key) && HasRoom())
            Add(space, key, value, expireAtMs, sequence);
    }

    public void Delete(KeySpace space, ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> value = [];
        if (Wants(space, key) && HasRoom() && TryNarrow(space, ref key, ref value))
            _batch.Delete(space, key);
    }

    public void Clear() => IsOutdated = true;

    void IRecordVisitor.Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
        Put(space, key, value, expireAtMs, sequence);

    void IRecordVisitor.VisitKey(
        KeySpace space, ReadOnlySpan<byte> key, int valueBytes, long expireAtMs, ulong sequence)
    {
        if (Wants(space, key))
            _unread.Add((space, key.ToArray()));
    }

    private void Add(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (TryNarrow(space, ref key, ref value))
            _batch.Put(space, key, value, expireAtMs, sequence);
    }

    private bool TryNarrow(KeySpace space, ref ReadOnlySpan<byte> key, ref ReadOnlySpan<byte> value) =>
        space != KeySpace.Outbox || OutboxRecord.TryNarrow(range, ref key, ref value);

    private bool HasRoom() => !(IsOutdated |= PendingBytes > PendingBytesMax);

    private bool Wants(KeySpace space, ReadOnlySpan<byte> key) =>
        RecordSlots.Of(space, key) is var slot && (slot == RecordSlots.Every || range.Holds(slot));
}
