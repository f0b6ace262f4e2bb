namespace ShardStore.Engine;

/// <summary>Evaluates a path depth-first. A query inside a filter stops at its first match, which the methods report by
/// returning true.</summary>
internal sealed class JsonQuery(JsonTree tree, JsonPath path, JsonMatches matches)
{
    private readonly int[] _position = new int[JsonLimits.DepthMax];
    private readonly JsonComparison _comparison = new(tree);
    private JsonItem _root;
    private JsonItem _found;
    private int _filters;

    public void Run(in JsonItem root)
    {
        (_root, _filters) = (root, 0);
        _comparison.Reset();
        matches.Clear();
        try
        {
            Visit(root, path[0].First);
        }
        finally
        {
            _root = _found = default;
        }
    }

    private bool Visit(in JsonItem value, int segment)
    {
        if (_filters == 0 && value.Depth > 0)
            _position[value.Depth - 1] = value.Index;
        if (segment != 0)
            return value.IsContainer && (Select(value, segment)
                || (path[segment].Kind == PathKind.Descendants && VisitChildren(value, segment)));
        if (_filters == 0)
            matches.Add(_position.AsSpan(0, value.Depth));
        else
            _found = value;
        return _filters > 0;
    }

    private bool Select(in JsonItem value, int segment)
    {
        var (next, mark, isArray) = (path[segment].Next, tree.Stack.Length, value.Kind == JsonKind.Array);
        for (var number = path[segment].First; number != 0; number = path[number].Next)
        {
            tree.Charge(1);
            ref var selector = ref path[number];
            var isDone = selector.Kind switch
            {
                PathKind.Name => tree.TryMember(value, selector.Text.Span, out var member) && Visit(member, next),
                PathKind.Index => isArray && VisitElement(value, selector.Start!.Value, next),
                PathKind.Slice => isArray && selector.Step != 0 && VisitSlice(value, selector, next),
                _ => VisitChildren(value, next, selector.First),
            };
            if (isDone)
                return true;
            tree.Stack.Length = mark;
        }
        return false;
    }

    private bool VisitChildren(in JsonItem parent, int segment, int condition = 0)
    {
        foreach (var child in tree.Children(parent))
        {
            if ((condition == 0 || Holds(condition, child)) && Visit(child, segment))
                return true;
        }
        return false;
    }

    private bool VisitElement(in JsonItem array, int index, int segment) =>
        tree.TryChild(array, index < 0 ? index + tree.CountOf(array) : index, out var element)
        && Visit(element, segment);

    private bool VisitSlice(in JsonItem array, in PathNode slice, int segment)
    {
        var (count, mark, isForward) = (tree.CountOf(array), tree.Stack.Length, slice.Step > 0);
        var (low, high) = isForward ? (0, count) : (-1, count - 1);
        var (end, element) = (Bound(slice.End) ?? (isForward ? high : low), default(JsonItem));
        for (long i = Bound(slice.Start) ?? (isForward ? low : high); isForward ? i < end : i > end; i += slice.Step)
        {
            element = isForward && !array.HasSection && !element.Text.IsEmpty
                ? tree.SiblingAt(array, element, (int)i) : tree.ChildAt(array, (int)i);
            if (Visit(element, segment))
                return true;
            tree.Stack.Length = mark;
        }
        return false;

        int? Bound(int? index) => index is { } given ? Math.Clamp(given < 0 ? given + count : given, low, high) : null;
    }

    private bool Holds(int condition, in JsonItem current)
    {
        var (kind, first, mark) = (path[condition].Kind, path[condition].First, tree.Stack.Length);
        if (kind is PathKind.Or or PathKind.And)
        {
            while (first != 0 && Holds(first, current) == (kind == PathKind.And))
                first = path[first].Next;
            return first == 0 == (kind == PathKind.And);
        }
        tree.Charge(1);
        var holds = kind switch
        {
            PathKind.Not => !Holds(first, current),
            PathKind.Literal => !path[condition].Text.Span.SequenceEqual("false"u8),
            PathKind.FromRoot or PathKind.FromCurrent => Evaluate(condition, current) is not null,
            _ => Evaluate(first, current) is { } left && Evaluate(path[first].Next, current) is { } right
                ? _comparison.Holds(kind, left, right) : kind == PathKind.NotEqual,
        };
        tree.Stack.Length = mark;
        return holds;
    }

    private JsonItem? Evaluate(int operand, in JsonItem current)
    {
        if (path[operand].Kind == PathKind.Literal)
            return new JsonItem(path[operand].Text);
        _filters++;
        var exists = Visit(path[operand].Kind == PathKind.FromRoot ? _root : current, path[operand].First);
        _filters--;
        return exists ? _found : null;
    }
}
