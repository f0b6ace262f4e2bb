namespace ShardStore.Engine;

/// <summary>A B+tree whose inner pages count the elements below them, so that an element is found by its key or by its
/// rank in logarithmic time. Keys are unique and in byte order. A list uses only ranks, and all its keys are empty.
/// Spans that are passed in must not point into the same tree.</summary>
internal sealed class CountedTree
{
    private readonly CollectionPages _pages;
    private readonly TreePath _path;

    public CountedTree(CollectionPages pages)
    {
        _pages = pages;
        _path = new TreePath(pages);
    }

    public long Count { get; private set; }
    public TreePage Root => _path.Root;

    private TreeRebalancer Rebalancer => field ??= new TreeRebalancer(_path, _pages);

    public TreeEntry this[long rank]
    {
        get
        {
            var index = SeekExisting(rank);
            return _path.Leaf[index];
        }
    }

    /// <summary>Returns whether the key exists. The rank is the number of smaller keys in any case.</summary>
    public bool Find(scoped ReadOnlySpan<byte> key, out long rank)
    {
        _pages.Budget.Charge(WorkBudget.Element);
        var isFound = _path.Seek(key, out var index);
        rank = _path.LeafStart + index;
        return isFound;
    }

    public bool TryGet(scoped ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var isFound = Find(key, out var rank);
        value = isFound ? _path.Leaf[(int)(rank - _path.LeafStart)].Value : [];
        return isFound;
    }

    /// <summary>Inserts an element or replaces its value. Returns true if the key is new.</summary>
    public bool Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var isFound = Find(key, out var rank);
        if (isFound)
            Replace((int)(rank - _path.LeafStart), key, value);
        else
            Insert((int)(rank - _path.LeafStart), key, value);
        return !isFound;
    }

    public bool Remove(ReadOnlySpan<byte> key)
    {
        if (!Find(key, out var rank))
            return false;
        RemoveRange(rank, 1);
        return true;
    }

    /// <summary>Only for a tree without keys.</summary>
    public void InsertAt(long rank, ReadOnlySpan<byte> value)
    {
        _pages.Budget.Charge(WorkBudget.Element);
        Insert(_path.Seek(rank), [], value);
    }

    /// <summary>Only for a tree without keys.</summary>
    public void ReplaceAt(long rank, ReadOnlySpan<byte> value) => Replace(SeekExisting(rank), [], value);

    public void RemoveRange(long rank, long count)
    {
        var edge = EdgeOf(rank, rank + count);
        while (count > 0)
        {
            var index = SeekExisting(rank);
            var removed = (int)Math.Min(count, _path.Leaf.Count - index);
            _path.Leaf.Remove(index, removed);
            _path.AddElements(-removed);
            (Count, count) = (Count - removed, count - removed);
            Rebalancer.AfterRemoval(edge);
        }
    }

    /// <summary>Appends all elements of another tree, whose keys must follow those of this one.</summary>
    public void Append(CountedTree source)
    {
        for (long rank = 0; rank < source.Count; rank++)
        {
            var entry = source[rank];
            Insert(_path.Seek(Count), entry.Key, entry.Value);
        }
    }

    /// <summary>Reads the root from the beginning of <paramref name="stored"/>, and returns its size.</summary>
    public int Load(ReadOnlySpan<byte> stored)
    {
        _path.SetHeight(stored[0]);
        Root.Decode(stored, TreePage.Unnumbered);
        Count = Root.Elements;
        return Root.Bytes;
    }

    public void Flush() => _path.Flush();

    public void Reset()
    {
        _path.Reset();
        Count = 0;
    }

    private int SeekExisting(long rank)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((ulong)rank, (ulong)Count, nameof(rank));
        _pages.Budget.Charge(WorkBudget.Element);
        return _path.Seek(rank);
    }

    private TreeEdge EdgeOf(long start, long end) =>
        end == Count ? TreeEdge.Back : start == 0 ? TreeEdge.Front : TreeEdge.None;

    private void Insert(int index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var edge = EdgeOf(_path.LeafStart + index, _path.LeafStart + index);
        Count++;
        if (edge != TreeEdge.None && _path.Height > 0
            && _path.Leaf.Bytes + TreePage.SizeOf(key.Length, value.Length) > TreePage.BytesMax)
        {
            Rebalancer.AddLeaf(edge, key, value);
            return;
        }
        _path.Leaf.Insert(index, key, value);
        _path.AddElements(1);
        Rebalancer.AfterGrowth(edge);
    }

    private void Replace(int index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (_path.Leaf[index].Value.SequenceEqual(value))
            return;
        _path.Leaf.Remove(index);
        _path.Leaf.Insert(index, key, value);
        Rebalancer.AfterGrowth(TreeEdge.None);
    }
}
