namespace ShardStore.Engine;

/// <summary>Navigates the values of a document, whether they are text or have sections. Entries are copied onto a
/// stack, so a traversal holds only the values between the root and its position.</summary>
internal sealed class JsonTree
{
    private const int BytesPerStep = 32;
    private const long StepsMin = 1 << 20;
    private const long StepsPerByte = 4;

    private long _stepsLeft;

    public JsonStore Store { get; private set; }

    /// <summary>Whoever shortens it invalidates the values that were loaded since.</summary>
    public TextBuffer Stack { get; } = new();

    public WorkBudget Budget => Store.Collection.Keys.Budget;

    public void Open(Collection collection)
    {
        (Store, Stack.Length) = (new JsonStore(collection), 0);
        _stepsLeft = StepsMin + (StepsPerByte * Store.TextBytes);
    }

    /// <summary>A command must not fail once it has begun to change the document.</summary>
    public void LiftStepLimit() => _stepsLeft = long.MaxValue;

    /// <summary>Bounds the work of a command, which nested wildcards and filters could make exponential.</summary>
    public void Charge(long steps)
    {
        Budget.Charge(steps * WorkBudget.Element);
        if ((_stepsLeft -= steps) < 0)
            throw JsonLimits.Exceeded("the JSON path visits the same values too often; use fewer '..' and filters");
    }

    public void ChargeBytes(long bytes) => Charge(1 + (bytes / BytesPerStep));

    public JsonItem LoadRoot() => Decode(Stack.Copy(Store.Root));

    /// <summary>Each child is valid until the next one is requested. A scalar has none.</summary>
    public Enumerator Children(in JsonItem parent, int first = 0) => new(this, parent, first);

    public int CountOf(in JsonItem parent)
    {
        if (parent.HasSection)
            return parent.Section.Count;
        var count = 0;
        foreach (var _ in Children(parent))
            count++;
        return count;
    }

    public JsonItem ChildAt(in JsonItem parent, int index) =>
        TryChild(parent, index, out var child) ? child : throw new ArgumentOutOfRangeException(nameof(index));

    /// <summary>Continues to scan a parent's text after one of its children.</summary>
    public JsonItem SiblingAt(in JsonItem parent, in JsonItem earlier, int index)
    {
        var children = Children(parent, index);
        children.SkipPast(earlier);
        return children.MoveNext() ? children.Current : throw new ArgumentOutOfRangeException(nameof(index));
    }

    public bool TryChild(in JsonItem parent, int index, out JsonItem child)
    {
        var children = Children(parent, index);
        var exists = index >= 0 && children.MoveNext();
        child = children.Current;
        return exists;
    }

    public bool TryMember(in JsonItem parent, ReadOnlySpan<byte> name, out JsonItem member)
    {
        member = default;
        if (parent.Kind != JsonKind.Object)
            return false;
        ChargeBytes(name.Length);
        if (parent.HasSection)
            return TryChild(parent, Store.IndexOf(parent.Section, name), out member);
        foreach (var child in Children(parent))
        {
            if (!child.Name.Span.SequenceEqual(name))
                continue;
            member = child;
            return true;
        }
        return false;
    }

    /// <summary>The length of the value as compact text.</summary>
    public long SizeOf(in JsonItem value)
    {
        if (!value.HasSection)
            return value.Text.Length;
        long bytes = 1;
        foreach (var child in Children(value))
            bytes += child.LabelBytes + SizeOf(child) + 1;
        return Math.Max(bytes, "[]".Length);
    }

    /// <summary>The order of members does not matter, but an integer differs from the same number as a double.
    /// </summary>
    public bool AreEqual(in JsonItem left, in JsonItem right)
    {
        ChargeBytes(Math.Min(left.Text.Length, right.Text.Length));
        if (!left.HasSection && !right.HasSection && (!left.IsContainer || left.Text.Length != right.Text.Length))
            return left.Span.SequenceEqual(right.Span);
        if (left.Kind != right.Kind || CountOf(left) != CountOf(right))
            return false;
        foreach (var child in Children(right))
        {
            var exists = child.Name.IsEmpty
                ? TryChild(left, child.Index, out var other) : TryMember(left, child.Name.Span, out other);
            if (!exists || !AreEqual(other, child))
                return false;
        }
        return true;
    }

    private JsonItem Decode(ReadOnlyMemory<byte> stored)
    {
        ChargeBytes(stored.Length);
        return JsonStore.IsReference(stored.Span)
            ? new(stored[..1]) { Section = Store.Resolve(stored.Span) } : new(stored);
    }

    public struct Enumerator(JsonTree tree, JsonItem parent, int first)
    {
        private readonly int _stackLength = tree.Stack.Length;
        private readonly JsonKind _kind = parent.Kind;
        private int _index = parent.HasSection ? first : 0;
        private int _at = 1;

        public JsonItem Current { get; private set; }

        public readonly Enumerator GetEnumerator() => this;

        public void SkipPast(in JsonItem child)
        {
            parent.Span.Overlaps(child.Span, out var offset);
            (_at, _index) = (offset + child.Text.Length + 1, child.Index + 1);
        }

        public bool MoveNext()
        {
            tree.Stack.Length = _stackLength;
            // A reader on another thread may see pages of different states, which must not make it recurse forever.
            ArgumentOutOfRangeException.ThrowIfGreaterThan(parent.Depth, JsonLimits.DepthMax);
            var (hasSection, start) = (parent.HasSection, _at);
            if (!hasSection && _kind == JsonKind.Array)
                SkipScalars();
            while (hasSection ? _index < parent.Section.Count : _kind >= JsonKind.Array && _at < parent.Text.Length - 1)
            {
                var rest = hasSection
                    ? tree.Stack.Copy(tree.Store.EntryAt(parent.Section, _index)) : parent.Text[_at..];
                var valueAt = _kind == JsonKind.Object ? JsonText.LengthOf(rest.Span) + 1 : 0;
                var end = hasSection ? rest.Length : valueAt + JsonText.LengthOf(rest.Span[valueAt..]);
                _at += end + 1;
                if (_index++ < first)
                    continue;
                // The skipped elements of a text, and the name, have been scanned as well.
                tree.Charge((_at - start - end + valueAt) / BytesPerStep);
                var (name, value) = (rest[..Math.Max(0, valueAt - 1)], tree.Decode(rest[valueAt..end]));
                Current = value with { Name = name, Index = _index - 1, Depth = parent.Depth + 1 };
                return true;
            }
            tree.Charge((_at - start) / BytesPerStep);
            return false;
        }

        /// <summary>Where there are no strings and no containers, every comma ends an element.</summary>
        private void SkipScalars()
        {
            const int runBytes = 64;
            while (first - _index >= runBytes / 2 && _at + runBytes < parent.Text.Length
                && parent.Span.Slice(_at, runBytes) is var run && !run.ContainsAny("\"[{"u8) && run.Contains((byte)','))
                (_index, _at) = (_index + run.Count((byte)','), _at + run.LastIndexOf((byte)',') + 1);
        }
    }
}
