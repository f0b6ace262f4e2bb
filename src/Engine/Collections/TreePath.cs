namespace ShardStore.Engine;

/// <summary>The pages from a tree's root down to one leaf. They are all that a tree keeps in memory, so its size is not
/// limited by memory, and neighboring elements are reached without a lookup. A changed page is written when another
/// takes its place.</summary>
internal sealed class TreePath(CollectionPages pages)
{
    // Indexed by height. Each inner page has the index of the child through which the path continues.
    private (TreePage Page, int Child)[] _steps = [(new TreePage(), 0)];
    private bool _isValid;

    // Computed on demand, because most lookups by key need no rank. It is negative until then.
    private long _leafStart;

    // A command usually looks an element up before it changes it.
    private int _lastIndex;

    public int Height { get; private set; }
    public TreePage Root => _steps[Height].Page;
    public TreePage Leaf => _steps[0].Page;

    /// <summary>The rank of the leaf's first element.</summary>
    public long LeafStart => _leafStart >= 0 ? _leafStart : _leafStart = CountBeforeLeaf();

    /// <summary>The separator to the left of the leaf, which is empty for the first leaf.</summary>
    public ReadOnlySpan<byte> Separator => LowestFork is ({ } page, var child) ? page[child].Key : [];

    /// <summary>The lowest step that does not continue through a first child. It has no page if there is none.
    /// </summary>
    public (TreePage? Page, int Child) LowestFork
    {
        get
        {
            foreach (var step in _steps.AsSpan(1, Height))
            {
                if (step.Child > 0)
                    return step;
            }
            return default;
        }
    }

    public ref (TreePage Page, int Child) this[int height] => ref _steps[height];

    public void Reset()
    {
        foreach (ref var step in _steps.AsSpan())
        {
            pages.Release(ref step.Page);
            step.Page.Reset();
        }
        SetHeight(0);
    }

    public void SetHeight(int height)
    {
        while (_steps.Length <= height)
            _steps = [.. _steps, (new TreePage(), 0)];
        (Height, _isValid) = (height, false);
    }

    /// <summary>Must be called after pages were split, merged or removed.</summary>
    public void Invalidate() => _isValid = false;

    /// <summary>Returns the index in the leaf. The rank after the last element belongs to the last leaf.</summary>
    public int Seek(long rank)
    {
        if (_isValid && (ulong)(rank - LeafStart) < (ulong)(Leaf.Count + (rank == Root.Elements ? 1 : 0)))
            return (int)(rank - LeafStart);
        var rest = rank;
        for (var height = Height; height > 0; height--)
            Descend(height, _steps[height].Page.FindChild(ref rest));
        (_leafStart, _isValid) = (rank - rest, true);
        return (int)rest;
    }

    /// <summary>Finds the leaf and the index at which a key is or would be inserted.</summary>
    public bool Seek(ReadOnlySpan<byte> key, out int index)
    {
        index = _lastIndex;
        if (_isValid && index < Leaf.Count && Leaf.KeyBeside(index, key).SequenceEqual(key))
            return true;
        if (_isValid && Leaf.Find(key, out index) is var isInLeaf && (isInLeaf || (index > 0 && index < Leaf.Count)))
            return isInLeaf;
        for (var height = Height; height > 0; height--)
        {
            var child = _steps[height].Page.Find(key, out var next) ? next : next - 1;
            Descend(height, child);
        }
        var isFound = Leaf.Find(key, out index);
        (_isValid, _leafStart, _lastIndex) = (true, -1, index);
        return isFound;
    }

    public void Descend(int height, int child)
    {
        _steps[height].Child = child;
        var (parent, page) = (_steps[height].Page, _steps[height - 1].Page);
        if (page.Number == parent.ChildAt(child))
            return;
        pages.Write(page);
        pages.ReadChild(parent, child, ref _steps[height - 1].Page);
    }

    /// <summary>Corrects the element counts along the path.</summary>
    public void AddElements(long change, int fromHeight = 1)
    {
        for (var height = fromHeight; height <= Height; height++)
            _steps[height].Page.AddElements(_steps[height].Child, change);
    }

    /// <summary>Writes the changed pages below the root.</summary>
    public void Flush()
    {
        for (var height = 0; height < Height; height++)
            pages.Write(_steps[height].Page);
    }

    private long CountBeforeLeaf()
    {
        long count = 0;
        foreach (var (page, child) in _steps.AsSpan(1, Height))
            count += page.ElementsBefore(child);
        return count;
    }
}
