namespace ShardStore.Engine;

/// <summary>The pages of collections that one attempt of a transaction has fetched. A page is always fetched together
/// with its collection's head, whose unchanged version shows that all pages fit together.</summary>
internal sealed class FetchedPages
{
    // A fetch keeps its shard busy, so one that guesses returns only so much on each side of the missing page.
    private const long RadiusMax = 4096;
    private const long RadiusBytesMax = 8 << 20;

    private readonly Dictionary<(CollectionId Id, long Number), ReadOnlyMemory<byte>> _pages = [];
    private readonly Dictionary<CollectionId, (FetchedKey Key, long LastNumber)> _heads = [];
    private readonly Dictionary<(CollectionId Id, int Command), long> _radii = [];
    private readonly HashSet<(CollectionId Id, long Number)> _requested = [];

    public void Add(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> page) =>
        _pages[(CollectionId.OfKey(key), CollectionId.PageOf(key))] = page;

    /// <summary>Returns false if the collection has been renamed since an earlier fetch.</summary>
    public bool TryAddHead(FetchedKey head)
    {
        var (id, lastNumber) = Collection.PagesOf(head.Key, head.Value.Span);
        return _heads.TryAdd(id, (head, lastNumber)) || _heads[id].Key == head;
    }

    public void ForgetHeads() => _heads.Clear();

    public bool TryGet(CollectionId id, long number, out ReadOnlyMemory<byte> page) =>
        _pages.TryGetValue((id, number), out page);

    /// <summary>Wants exactly one page. Returns false if it has been requested before.</summary>
    public bool TryWant(CollectionId id, long number)
    {
        if (!_requested.Add((id, number)))
            return false;
        WantRange(id, number, number);
        return true;
    }

    /// <summary>A command that keeps missing pages probably reads the whole collection, so more and more of the
    /// neighboring pages are fetched with the missing one.</summary>
    public void WantAround(CollectionId id, long number, int command, bool readsAll)
    {
        var (head, lastNumber) = _heads[id];
        var meanBytes = 1 + (Collection.PageBytesOf(head.Value.Span) / lastNumber);
        var radiusMax = Math.Min(RadiusMax, RadiusBytesMax / meanBytes);
        var radius = readsAll ? radiusMax : _radii.GetValueOrDefault((id, command));
        _radii[(id, command)] = Math.Min(radiusMax, (3 * radius) + 1);
        var end = Math.Min(number + radius, lastNumber);
        for (var next = Math.Max(1, number - radius); next <= end; next++)
        {
            var first = next;
            while (next <= end && !_pages.ContainsKey((id, next)))
                next++;
            if (next > first)
                WantRange(id, first, next - 1);
        }
    }

    private void WantRange(CollectionId id, long first, long last)
    {
        var (head, key, radius) = (_heads[id].Key, new byte[CollectionId.KeyBytes], (last - first + 1) / 2);
        id.KeyOf(first + radius, key);
        head.Participant.WantedPages.Add((key, radius));
        head.Want();
    }
}
