using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Tracks how many bytes of a store belong to deleted collections that the <see cref="PageReclaimer"/> has not
/// removed yet, so that they do not count toward maxmemory. The sizes are not stored, so the pages that a store holds
/// when it is opened must be measured. Used by whichever thread uses the store.</summary>
public sealed class AbandonedPages : IRecordVisitor
{
    private readonly IKeyValueStore _store;
    private readonly Outboxes _outboxes;
    private readonly Dictionary<CollectionId, long> _bytesOf = [];

    /// <summary>The roots of the subtrees that are missing from <see cref="_bytesOf"/>.</summary>
    private readonly Dictionary<CollectionId, List<(long Number, int Height)>> _unmeasured = [];

    /// <summary>The collections that the current entry has affected. Its writes may still be rolled back.</summary>
    private readonly List<CollectionId> _unconfirmed = [];
    private bool _isSearched;

    internal AbandonedPages(IKeyValueStore store, Outboxes outboxes)
    {
        (_store, _outboxes) = (store, outboxes);
        Reset();
    }

    public bool IsMeasured => _isSearched && _unmeasured.Count == 0;

    public long Bytes { get; private set; }

    /// <summary>The size of all other records after the last applied command, apart from those of change streams, or 0
    /// until <see cref="IsMeasured"/>. Any thread may read it.</summary>
    public long OtherBytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Continues the measurement between two entries. It may read from the disk.</summary>
    public void Measure(int pagesMax)
    {
        if (!_isSearched)
        {
            _isSearched = true;
            _store.FindExpired(PageReclaimer.AlreadyExpiredMs, int.MaxValue, this);
        }
        foreach (var (id, roots) in _unmeasured)
        {
            for (; pagesMax > 0 && roots.Count > 0; pagesMax--)
                MeasurePage(id, roots, roots.Count - 1);
            if (roots.Count > 0)
                break;
            _unmeasured.Remove(id);
        }
        Settle();
    }

    void IRecordVisitor.Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space == KeySpace.Page && _bytesOf.TryAdd(CollectionId.OfKey(key), 0))
            _unmeasured[CollectionId.OfKey(key)] = [(TreePage.Unnumbered, 0)];
    }

    /// <summary>The store was filled by other means than log entries.</summary>
    internal void Reset()
    {
        _bytesOf.Clear();
        _unmeasured.Clear();
        Bytes = 0;
        _isSearched = _store.LiveBytes == 0 || _store.EarliestExpiryMs > PageReclaimer.AlreadyExpiredMs;
        Settle();
    }

    /// <summary>A command that is rolled back and repeated adds its collection again.</summary>
    internal void Add(CollectionId id, long bytes)
    {
        Bytes += bytes - _bytesOf.GetValueOrDefault(id);
        _bytesOf[id] = bytes;
        _unconfirmed.Add(id);
    }

    /// <summary>Returns the size of a page that is about to be deleted, and makes sure that it has been counted.
    /// </summary>
    internal long BeforeDelete(CollectionId id, long number, int height)
    {
        if (_unmeasured.TryGetValue(id, out var roots) && roots.LastIndexOf((number, height)) is >= 0 and var place)
            MeasurePage(id, roots, place);
        return SizeOf(id, number);
    }

    /// <summary>Must be called only for a step that can no longer be rolled back.</summary>
    internal void Subtract(CollectionId id, long bytes)
    {
        if (_bytesOf.TryGetValue(id, out var before))
            Add(id, before - bytes);
    }

    internal void OnClear() => _unconfirmed.AddRange(_bytesOf.Keys);

    /// <summary>Updates <see cref="OtherBytes"/> once all writes have reached the store.</summary>
    internal void Settle()
    {
        foreach (var id in _unconfirmed)
        {
            if (SizeOf(id, TreePage.Unnumbered) > 0 || !_bytesOf.Remove(id, out var bytes))
                continue;
            Bytes -= bytes;
            _unmeasured.Remove(id);
        }
        _unconfirmed.Clear();
        var capturedBytes = _outboxes.MeasureBytes(Bytes);
        OtherBytes = IsMeasured ? Math.Max(0, _store.LiveBytes - Bytes - capturedBytes) : 0;
    }

    private long SizeOf(CollectionId id, long number) =>
        _store.LengthOf(KeySpace.Page, id.KeyOf(number, stackalloc byte[CollectionId.KeyBytes])) is { } length
            ? CollectionId.KeyBytes + length : 0;

    /// <summary>Counts the root of a subtree, and replaces it by its children.</summary>
    private void MeasurePage(CollectionId id, List<(long Number, int Height)> roots, int place)
    {
        var (number, height) = roots[place];
        roots.RemoveAt(place);
        var bytes = SizeOf(id, number);
        Bytes += bytes;
        _bytesOf[id] += bytes;
        if (number == TreePage.Unnumbered || height > 0)
            PageReclaimer.ReadChildren(_store, id, number, roots);
    }
}
