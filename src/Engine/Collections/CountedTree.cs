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

    /// <summary>The size of the leaf that was visited last.</summary>
    public int LeafBytes => _path.Leaf.Bytes;

    private TreeRebalancer Rebalancer => field ??= new TreeRebalancer(_path, _pages);

    private bool HasStaleSeparator => !_path.Leaf.KeyBeside(0, _path.Separator).StartsWith(_path.Separator);

    public TreeEntry this[long rank]
    {
        get
        {
            var index = SeekExisting(rank);
            return _path.Leaf[index];
        }
    }

    /// <summary>The first bytes of a key, whose rest may be long.</summary>
    public ReadOnlySpan<byte> KeyStartAt(long rank, int bytesMax)
    {
        var index = SeekExisting(rank);
        return _path.Leaf.KeyStart(index, bytesMax);
    }

    /// <summary>Returns whether the key exists. The rank is the number of smaller keys in any case.</summary>
    public bool Find(scoped ReadOnlySpan<byte> key, out long rank)
    {
        var isFound = Seek(key, out var index);
        rank = _path.LeafStart + index;
        return isFound;
    }

    public bool TryGet(scoped ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var isFound = Seek(key, out var index);
        value = isFound ? _path.Leaf[index].Value : [];
        return isFound;
    }

    /// <summary>Inserts an element or replaces its value. Returns true if the key is new.</summary>
    public bool Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var isFound = Seek(key, out var index);
        if (isFound)
            Replace(index, value);
        else
            Insert(index, key, value);
        return !isFound;
    }

    public bool Remove(ReadOnlySpan<byte> key)
    {
        if (!Seek(key, out var index))
            return false;
        RemoveFromLeaf(index, 1, EdgeInLeaf(index, index + 1));
        return true;
    }

    /// <summary>Only for a tree without keys.</summary>
    public void InsertAt(long rank, ReadOnlySpan<byte> value)
    {
        _pages.Budget.Charge(WorkBudget.Element);
        Insert(_path.Seek(rank), [], value);
    }

    /// <summary>Adds to a run of elements that share a key and are found only by rank. The element at the rank must
    /// have that key, or that key without a final zero byte, so that no lower bound can lie between the two.</summary>
    public void InsertAfter(long rank, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        Insert(SeekExisting(rank) + 1, key, value);

    public void ReplaceAt(long rank, ReadOnlySpan<byte> value) => Replace(SeekExisting(rank), value);

    public void RemoveRange(long rank, long count)
    {
        var edge = EdgeOf(rank, rank + count);
        while (count > 0)
        {
            var index = SeekExisting(rank);
            var removed = (int)Math.Min(count, _path.Leaf.Count - index);
            RemoveFromLeaf(index, removed, edge);
            count -= removed;
        }
    }

    /// <summary>Appends all elements of another tree, whose keys must follow those of this one.</summary>
    public void Append(CountedTree source)
    {
        for (long rank = 0; rank < source.Count; rank++)
            Append(source[rank]);
    }

    /// <summary>Its key must not be below the last one.</summary>
    public void Append(TreeEntry entry) => Insert(_path.Seek(Count), entry.Key, entry.Value);

    /// <summary>Lists the stale separators of some leaves, from a key on. A separator is the beginning of the key to
    /// its right, and becomes stale when that key is removed. Returns the key at which to continue, or null at the end.
    /// </summary>
    public byte[]? FindStaleSeparators(byte[] from, int leaves, List<byte[]> found)
    {
        if (_path.Height == 0 || KeyStartAt(Count - 1, bytesMax: 1).IsEmpty)
            return null;
        for (Find(from, out var rank); rank < Count; rank = _path.LeafStart + _path.Leaf.Count)
        {
            SeekExisting(rank);
            // A run of equal keys cannot be continued in its middle.
            if (leaves-- <= 0 && _path.Separator.SequenceCompareTo(from) > 0)
                return _path.Separator.ToArray();
            if (HasStaleSeparator)
                found.Add(_path.Separator.ToArray());
        }
        return null;
    }

    public bool IsStaleSeparator(ReadOnlySpan<byte> separator)
    {
        // A search for a key may stop in the current leaf, but the separator can belong to another one.
        _path.Invalidate();
        Seek(separator, out _);
        return _path.Separator.SequenceEqual(separator) && HasStaleSeparator;
    }

    /// <summary>Returns false if the tree has no such stale separator.</summary>
    public bool RenewSeparator(ReadOnlySpan<byte> separator)
    {
        if (!IsStaleSeparator(separator))
            return false;
        Rebalancer.RenewSeparator();
        return true;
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

    private bool Seek(scoped ReadOnlySpan<byte> key, out int index)
    {
        _pages.Budget.Charge(WorkBudget.Element);
        return _path.Seek(key, out index);
    }

    private int SeekExisting(long rank)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((ulong)rank, (ulong)Count, nameof(rank));
        _pages.Budget.Charge(WorkBudget.Element);
        return _path.Seek(rank);
    }

    private TreeEdge EdgeOf(long start, long end) =>
        end == Count ? TreeEdge.Back : start == 0 ? TreeEdge.Front : TreeEdge.None;

    private TreeEdge EdgeInLeaf(int start, int end) =>
        start > 0 && end < _path.Leaf.Count ? TreeEdge.None : EdgeOf(_path.LeafStart + start, _path.LeafStart + end);

    private void RemoveFromLeaf(int index, int count, TreeEdge edge)
    {
        _path.Leaf.Remove(index, count);
        _path.AddElements(-count);
        Count -= count;
        Rebalancer.AfterRemoval(edge);
    }

    private void Insert(int index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var edge = EdgeInLeaf(index, index);
        Count++;
        if (edge != TreeEdge.None && _path.Height > 0 && !_path.Leaf.HasRoomFor(key.Length, value.Length))
        {
            Rebalancer.AddLeaf(edge, key, value);
            return;
        }
        _path.Leaf.Insert(index, key, value);
        _path.AddElements(1);
        Rebalancer.AfterGrowth(edge);
    }

    private void Replace(int index, ReadOnlySpan<byte> value)
    {
        _path.Leaf.SetValue(index, value);
        Rebalancer.AfterGrowth(TreeEdge.None);
    }
}
