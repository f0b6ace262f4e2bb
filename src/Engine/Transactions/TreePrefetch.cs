using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Fetches the pages for many lookups in a collection's elements together, one level of the tree at a time.
/// A shard cannot rehearse lookups whose keys come from another shard, and each of them would otherwise miss its pages
/// alone.</summary>
internal sealed class TreePrefetch(Keyspace keys, Collection collection)
{
    private readonly RecordBuffer _record = new();

    // The page that was visited last at each height.
    private readonly Dictionary<int, TreePage> _path = [];

    private FetchedRecords Records => keys.Transaction!.Records;

    /// <summary>Wants the first missing page on the way to a key.</summary>
    public void WantKey(ReadOnlySpan<byte> key)
    {
        keys.Budget.Charge(WorkBudget.Element);
        for (var page = collection.Elements.Root; page is { IsLeaf: false };)
            page = Visit(page, page.Find(key, out var next) ? next : next - 1);
    }

    /// <summary>Wants the first missing pages on the way to the ranks from start up to end.</summary>
    public void WantRanks(long start, long end) => WantRanks(collection.Elements.Root, start, end);

    private void WantRanks(TreePage page, long start, long end)
    {
        for (var child = 0; !page.IsLeaf && child < page.Count && end > 0; child++)
        {
            var elements = page.ElementsAt(child);
            if (start < elements && Visit(page, child) is { } inner)
                WantRanks(inner, start, end);
            (start, end) = (start - elements, end - elements);
        }
    }

    /// <summary>Returns null if the child is missing or a leaf.</summary>
    private TreePage? Visit(TreePage parent, int child)
    {
        var number = parent.ChildAt(child);
        if (_path.TryGetValue(parent.Height - 1, out var page) && page.Number == number)
            return page;
        var key = collection.Id.KeyOf(number, stackalloc byte[CollectionId.KeyBytes]);
        var isHere = keys.Buffer.Hides(KeySpace.Page, key) || Records.HasOrWants(collection.Id, number);
        if (!isHere || parent.Height == 1 || !keys.TryReadPage(key, _record, ValueRange.All))
            return null;
        keys.Budget.Charge(_record.Length);
        page ??= _path[parent.Height - 1] = new TreePage();
        page.Decode(_record.Value, number);
        return page;
    }
}
