namespace ShardStore.Engine;

/// <summary>A position in a document, at which values are read and changed. The position is a list of child indexes, so
/// it survives changes at and after it. The values along it are cached. A change cannot fail, so the caller must check
/// the limits first.</summary>
internal sealed class JsonCursor(JsonTree tree)
{
    private readonly int[] _indexes = new int[JsonLimits.DepthMax];
    private readonly (JsonItem Value, int StackLength)[] _levels = new (JsonItem, int)[JsonLimits.DepthMax + 1];
    private int _depth;
    private int _cached;
    private int _used;

    /// <summary>During a move, the level that still holds another child of the same parent, or 0.</summary>
    private int _siblingLevel;

    /// <summary>Reading it invalidates all values of the tree other than its ancestors.</summary>
    public JsonItem Value
    {
        get
        {
            tree.Stack.Length = _cached == 0 ? 0 : _levels[_cached - 1].StackLength;
            for (_used = Math.Max(_used, _depth + 1); _cached <= _depth; _cached++)
                _levels[_cached] = (Load(_cached), tree.Stack.Length);
            _siblingLevel = 0;
            return _levels[_depth].Value;
        }
    }

    public void Reset()
    {
        Array.Clear(_levels, 0, _used);
        (_depth, _cached, _used, _siblingLevel) = (0, 0, 0, 0);
    }

    public JsonItem MoveTo(ReadOnlySpan<int> position)
    {
        var shared = position.CommonPrefixLength(_indexes) + 1;
        (_siblingLevel, _cached) = (shared < _cached ? shared : 0, Math.Min(_cached, shared));
        _depth = position.Length;
        position.CopyTo(_indexes);
        return Value;
    }

    public void Enter(int index)
    {
        _indexes[_depth++] = index;
        _cached = Math.Min(_cached, _depth);
    }

    /// <summary>Moves to the parent, and returns the index of the child.</summary>
    public int Leave() => _indexes[--_depth];

    public void Replace(ReadOnlySpan<byte> text)
    {
        var value = Value;
        if (!value.HasSection)
        {
            Splice(0, value.Text.Length, text);
            return;
        }
        tree.Store.TextBytes += text.Length - tree.Store.Free(value.Section, value.Kind == JsonKind.Object);
        Store(_depth, text);
    }

    /// <summary>Inserts elements, or appends members, which are separated by commas.</summary>
    public void Insert(int index, ReadOnlySpan<byte> children)
    {
        var value = Value;
        var count = tree.CountOf(value);
        if (value.HasSection)
        {
            tree.Store.Insert(value.Section, index, children, value.Kind == JsonKind.Object);
            tree.Store.TextBytes += children.Length + Math.Min(count, 1);
            _cached = _depth;
        }
        else if (index < count)
        {
            Splice(OffsetOf(value, index), 0, children, ","u8);
        }
        else
        {
            Splice(value.Text.Length - 1, 0, count > 0 ? ","u8 : [], children);
        }
    }

    public void Remove(int index, int count)
    {
        if (count == 0)
            return;
        var value = Value;
        if (value.HasSection)
        {
            tree.Store.TextBytes -= tree.Store.Remove(value.Section, index, count, value.Kind == JsonKind.Object);
            _cached = _depth;
            return;
        }
        var (start, end) = (OffsetOf(value, index), OffsetOf(value, index + count));
        start -= index > 0 && end == value.Text.Length - 1 ? ",".Length : 0;
        Splice(start, end - start, []);
    }

    /// <summary>Replaces a part of the text of the value that was read last, by rewriting the entry around it.
    /// </summary>
    public void Splice(int start, int length, ReadOnlySpan<byte> text, ReadOnlySpan<byte> more = default)
    {
        var level = _depth;
        while (level > 0 && !_levels[level - 1].Value.HasSection)
            level--;
        var entry = _levels[level].Value.Span;
        entry.Overlaps(_levels[_depth].Value.Span, out var offset);
        var (room, mark, growth) = (tree.Stack, tree.Stack.Length, text.Length + more.Length - length);
        room.Reserve(entry.Length + growth);
        room.Add(entry[..(offset + start)]);
        room.Add(text);
        room.Add(more);
        room.Add(entry[(offset + start + length)..]);
        tree.Store.TextBytes += growth;
        Store(level, room.From(mark).Span);
    }

    /// <summary>Consecutive matches are often neighbors in a text, which then need not be scanned again.</summary>
    private JsonItem Load(int level)
    {
        if (level == 0)
            return tree.LoadRoot();
        var (parent, index) = (_levels[level - 1].Value, _indexes[level - 1]);
        var isFurther = level == _siblingLevel && !parent.HasSection && _levels[level].Value.Index < index;
        return isFurther ? tree.SiblingAt(parent, _levels[level].Value, index) : tree.ChildAt(parent, index);
    }

    /// <summary>Where a child begins in its parent's text, or else the closing bracket.</summary>
    private int OffsetOf(in JsonItem parent, int index) =>
        tree.TryChild(parent, index, out var child) && parent.Span.Overlaps(child.Span, out var offset)
            ? offset - child.LabelBytes : parent.Text.Length - 1;

    private void Store(int level, ReadOnlySpan<byte> text)
    {
        var value = _levels[level].Value;
        if (level == 0)
            tree.Store.SetRoot(text);
        else
            tree.Store.Replace(_levels[level - 1].Value.Section, value.Index, value.Name.Span, text);
        _cached = level;
    }
}
