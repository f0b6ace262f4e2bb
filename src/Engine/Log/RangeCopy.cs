using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Collects the records of a slot range from a store that is being written. It receives them from a
/// <see cref="CopyScan"/>, and must also receive every change of the store. Replaying its batches in order then gives
/// exactly the range's records. Used by whichever thread uses the store.</summary>
public sealed class RangeCopy(ShardRange range) : IRecordMirror
{
    private RecordBatch _batch = new();
    private RecordBatch _spare = new();

    public bool IsScanned { get; internal set; }

    /// <summary>A single entry can store any amount, and the copy cannot pause it.</summary>
    public long PendingBytesMax { get; init; } = long.MaxValue;

    /// <summary>The copy must start again. Either the store was cleared or swapped, which in a merge affects only a
    /// part of the child, or the changes have exceeded <see cref="PendingBytesMax"/>.</summary>
    public bool IsOutdated { get; private set; }

    public int PendingBytes => _batch.Bytes;

    /// <summary>Hands over what is pending. The batch must have been imported before the next call.</summary>
    public RecordBatch Take()
    {
        (_batch, _spare) = (_spare, _batch);
        return _spare;
    }

    public void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (Wants(RecordSlots.Of(space, key)))
            Add(space, key, value, expireAtMs, sequence);
    }

    public void Delete(KeySpace space, ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> value = [];
        if (Wants(RecordSlots.Of(space, key)) && HasRoom() && TryNarrow(space, ref key, ref value))
            _batch.Delete(space, key);
    }

    public void Clear() => IsOutdated = true;

    internal bool Wants(int slot) => slot == RecordSlots.Every || range.Holds(slot);

    internal void Add(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (HasRoom() && TryNarrow(space, ref key, ref value))
            _batch.Put(space, key, value, expireAtMs, sequence);
    }

    private bool TryNarrow(KeySpace space, ref ReadOnlySpan<byte> key, ref ReadOnlySpan<byte> value) =>
        space != KeySpace.Outbox || OutboxRecord.TryNarrow(range, ref key, ref value);

    private bool HasRoom() => !(IsOutdated |= PendingBytes > PendingBytesMax);
}
