using System.Runtime.InteropServices;
using ShardStore.Resp;

namespace ShardStore.Engine;

internal enum PathKind
{
    // A query lists its segments, and a segment lists its selectors.
    FromRoot,
    FromCurrent,
    Children,
    Descendants,
    Name,
    Index,
    Slice,
    Wildcard,
    Filter,

    // An expression lists its operands.
    Literal,
    Or,
    And,
    Not,
    Equal,
    NotEqual,
    LessOrEqual,
    GreaterOrEqual,
    Less,
    Greater,
    Matches,
}

/// <summary>A node in the syntax tree of a path. Nodes refer to each other by number, and 0 ends a list.</summary>
internal record struct PathNode(PathKind Kind, int First = 0, int Next = 0)
{
    /// <summary>A quoted name or a literal, as canonical JSON.</summary>
    public ReadOnlyMemory<byte> Text { get; init; }

    public int? Start { get; init; }

    public int? End { get; init; }

    public int Step { get; init; }
}

/// <summary>A parsed path, whose memory is reused for the next one. Node 0 is the whole query.</summary>
internal sealed class JsonPath
{
    private const int NodesMax = 4096;

    private readonly List<PathNode> _nodes = [];
    private ReadOnlyMemory<byte> _source;

    public TextBuffer Texts { get; } = new();

    /// <summary>A legacy path stands for one value, whereas JSONPath stands for a list of matches.</summary>
    public bool IsLegacy { get; private set; }

    public bool IsRoot => this[0].First == 0;

    public ref PathNode this[int number] => ref CollectionsMarshal.AsSpan(_nodes)[number];

    public static bool IsLegacyText(ReadOnlySpan<byte> text) =>
        text is not ([(byte)'$'] or [(byte)'$', (byte)'.' or (byte)'[', ..]);

    public void Parse(ReadOnlySpan<byte> text)
    {
        if (text.Length > JsonLimits.PathBytesMax)
            throw JsonLimits.Exceeded($"the JSON path is longer than {JsonLimits.PathBytesMax} bytes");
        _nodes.Clear();
        Texts.Clear();
        Add(new(PathKind.FromRoot));
        IsLegacy = IsLegacyText(text);
        Texts.Add(!IsLegacy ? [] : text is [(byte)'.', ..] ? "$"u8 : "$."u8);
        Texts.Add(text is [(byte)'.'] ? [] : text);
        _source = Texts.From(0);
        if (_source.Length > 1)
            new JsonPathParser(_source.Span, this).Parse();
    }

    public int Add(in PathNode node)
    {
        if (_nodes.Count == NodesMax)
            throw JsonLimits.Exceeded($"the JSON path has more than {NodesMax} parts");
        _nodes.Add(node);
        return _nodes.Count - 1;
    }

    /// <summary>Turns a path of single names and indexes into that of its parent, and returns the last selector.
    /// </summary>
    public PathNode RemoveLast()
    {
        for (var (previous, link) = (0, this[0].First); ; (previous, link) = (link, this[link].Next))
        {
            var (segment, selector) = (this[link], this[this[link].First]);
            if (segment.Kind != PathKind.Children || selector is not { Kind: PathKind.Name or PathKind.Index, Next: 0 })
                throw new CommandException("ERR wrong static path");
            if (segment.Next != 0)
                continue;
            this[previous] = previous == 0 ? new(PathKind.FromRoot) : this[previous] with { Next = 0 };
            return selector;
        }
    }

    public CommandException Missing(string alternative = "") =>
        new($"ERR Path '{RespErrorText.Show(_source.Span)}' does not exist{alternative}");
}
