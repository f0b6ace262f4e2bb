namespace ShardStore.Engine;

/// <summary>Where in a tree a change was made. Queues change only at the ends, and their pages should stay full.
/// </summary>
internal enum TreeEdge
{
    None,
    Front,
    Back,
}

/// <summary>Splits and merges the pages on a path after its leaf has changed. The resulting layout is replicated state,
/// so these rules may change only with a new <see cref="CommandLevel"/>.</summary>
internal sealed class TreeRebalancer(TreePath path, CollectionPages pages)
{
    private const int SparseBytes = TreePage.BytesMax / 3;

    private TreePage _other = new();

    public void AfterGrowth(TreeEdge edge, int fromHeight = 0)
    {
        for (var height = fromHeight; path[height].Page is { Bytes: > TreePage.BytesMax } page; height++)
        {
            if (height == path.Height)
            {
                if (page.Bytes <= TreePage.RootBytesMax)
                    return;
                AddRoot();
                // A split at the back moves only one entry, but the old root fills several pages.
                edge = TreeEdge.None;
            }
            while (page.MustSplit)
                Split(height, edge);
        }
    }

    /// <summary>Puts an element into a new first or last leaf, so that the full leaf is not written again.</summary>
    public void AddLeaf(TreeEdge edge, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var (leaf, parent, number) = (path.Leaf, path[1].Page, pages.Allocate());
        if (edge == TreeEdge.Front)
        {
            parent.SetLowerBound(0, Separator(key, leaf.KeyBeside(0, key)));
            parent.InsertChild(0, [], number, elements: 1);
        }
        else
        {
            parent.InsertChild(parent.Count, Separator(leaf.KeyBeside(leaf.Count - 1, key), key), number, elements: 1);
        }
        pages.Write(leaf);
        leaf.Reset(height: 0, number);
        leaf.Insert(0, key, value);
        path.AddElements(1, fromHeight: 2);
        path.Invalidate();
        AfterGrowth(edge, fromHeight: 1);
    }

    public void AfterRemoval(TreeEdge edge)
    {
        for (var height = 0; height < path.Height; height++)
        {
            var (page, (parent, child)) = (path[height].Page, path[height + 1]);
            if (page.Count == 0)
                Unlink(page, parent, child);
            else if (edge != TreeEdge.None || page.Bytes >= SparseBytes || !TryMerge(height))
                break;
        }
        while (path.Height > 0 && path.Root.Count <= 1)
        {
            if (!TryRemoveRoot())
                break;
        }
    }

    /// <summary>Replaces the leaf's separator by the beginning of its first key. That is never longer, so no page has
    /// to be split.</summary>
    public void RenewSeparator()
    {
        var (parent, child) = path.LowestFork;
        parent!.SetLowerBound(child, Separator(path.Separator, path.Leaf.KeyBeside(0, path.Separator)));
    }

    /// <summary>The shortest key that is above the left one and not above the right one.</summary>
    private static ReadOnlySpan<byte> Separator(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) =>
        right[..Math.Min(right.Length, left.CommonPrefixLength(right) + 1)];

    private void AddRoot()
    {
        var old = path.Root;
        (old.Number, old.IsDirty) = (pages.Allocate(), true);
        path.SetHeight(old.Height + 1);
        path[path.Height].Child = 0;
        path.Root.Reset(path.Height);
        path.Root.InsertChild(0, [], old.Number, old.Elements);
    }

    /// <summary>A child with an oversized entry stays below its root.</summary>
    private bool TryRemoveRoot()
    {
        if (path.Root.Count == 0)
        {
            path.Reset();
            return true;
        }
        path.Descend(path.Height, 0);
        if (path[path.Height - 1].Page.Bytes > TreePage.BytesMax)
            return false;
        path.SetHeight(path.Height - 1);
        pages.Free(path.Root);
        return true;
    }

    private void Split(int height, TreeEdge edge)
    {
        var (page, (parent, child)) = (path[height].Page, path[height + 1]);
        var rightBytes = edge switch { TreeEdge.Back => 0, TreeEdge.Front => page.Bytes, _ => page.Bytes / 2 };
        _other.Reset(height, pages.Allocate());
        page.MoveTo(_other, page.SplitPoint(Math.Min(rightBytes, TreePage.BytesMax)));
        var lowerBound = page.IsLeaf ? Separator(page[page.Count - 1].Key, _other[0].Key) : _other[0].Key;
        parent.InsertChild(child + 1, lowerBound, _other.Number, _other.Elements);
        parent.AddElements(child, -_other.Elements);
        if (!page.IsLeaf)
            _other.SetLowerBound(0, []);
        pages.Write(_other);
        _other.Reset();
        path.Invalidate();
    }

    private bool TryMerge(int height)
    {
        var (page, (parent, child)) = (path[height].Page, path[height + 1]);
        if (parent.Count == 1)
            return false;
        var rightChild = Math.Max(child, 1);
        pages.ReadChild(parent, child == 0 ? 1 : child - 1, ref _other);
        var lowerBound = page.IsLeaf ? [] : parent[rightChild].Key;
        var fits = page.Bytes + _other.Bytes + lowerBound.Length <= TreePage.BytesMax;
        if (fits)
        {
            if (child > 0)
                (path[height].Page, _other) = (_other, page);
            if (!page.IsLeaf)
                _other.SetLowerBound(0, lowerBound);
            parent.AddElements(rightChild - 1, _other.Elements);
            _other.MoveTo(path[height].Page, 0);
            Unlink(_other, parent, rightChild);
        }
        _other.Reset();
        return fits;
    }

    private void Unlink(TreePage page, TreePage parent, int child)
    {
        pages.Free(page);
        parent.Remove(child);
        if (child == 0 && parent.Count > 0)
            parent.SetLowerBound(0, []);
        path.Invalidate();
    }
}
