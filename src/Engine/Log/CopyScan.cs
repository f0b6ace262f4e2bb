using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Reads a store once, in steps, for all children of a split. Used by whichever thread uses the store.
/// </summary>
public sealed class CopyScan(IKeyValueStore store, IEnumerable<RangeCopy> copies) : IRecordVisitor
{
    private readonly List<RangeCopy> _copies = [.. copies];
    private readonly List<(KeySpace Space, byte[] Key)> _unread = [];
    private readonly RecordBuffer _record = new();
    private KeyCursor _cursor = KeyCursor.LogOrderStart;

    /// <summary>The scan has ended, or no copy needs it any more.</summary>
    public bool IsOver => _copies.Count == 0;

    /// <summary>The size of the keys and values that it has read.</summary>
    public long Bytes { get; private set; }

    public void Step(int keysMax)
    {
        _cursor = store.ScanKeys(_cursor, keysMax, this);
        foreach (var (space, key) in _unread)
        {
            if (store.TryRead(space, key, _record))
                Visit(space, key, _record.Value, _record.ExpireAtMs, _record.Sequence);
        }
        _unread.Clear();
        _record.Release();
        if (_cursor != default)
            return;
        _copies.ForEach(static copy => copy.IsScanned = true);
        _copies.Clear();
    }

    public void Remove(RangeCopy copy) => _copies.Remove(copy);

    public void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        Bytes += key.Length + value.Length;
        var slot = RecordSlots.Of(space, key);
        foreach (var copy in _copies)
        {
            if (copy.Wants(slot))
                copy.Add(space, key, value, expireAtMs, sequence);
        }
    }

    void IRecordVisitor.VisitKey(
        KeySpace space, ReadOnlySpan<byte> key, int valueBytes, long expireAtMs, ulong sequence)
    {
        var slot = RecordSlots.Of(space, key);
        if (_copies.Exists(copy => copy.Wants(slot)))
            _unread.Add((space, key.ToArray()));
    }
}
