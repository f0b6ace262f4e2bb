using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Writes values as JSON text, directly into a reply.</summary>
internal ref struct JsonPrinter(JsonCall call, RespWriter output)
{
    /// <summary>The output is counted against the limits of a reply in steps of this size.</summary>
    private const int CountedBytes = 4096;

    private readonly int _start = output.Length;
    private long _uncounted;
    private int _level;
    private bool _isEmpty;

    public ReadOnlySpan<byte> Indent { get; set; }

    public ReadOnlySpan<byte> NewLine { get; set; }

    public ReadOnlySpan<byte> Space { get; set; }

    public void Write(scoped in JsonItem value)
    {
        if (!value.HasSection && (!value.IsContainer || Indent.Length + NewLine.Length + Space.Length == 0))
        {
            Add(value.Span);
            return;
        }
        Open(value.Kind);
        foreach (var child in call.Tree.Children(value))
        {
            BeginChild(child.Name.Span);
            Write(child);
        }
        Close(value.Kind);
    }

    /// <summary>Writes the matches of the current path as an array, or else only the first one.</summary>
    public void WriteMatches(bool isLegacy)
    {
        if (isLegacy)
        {
            Write(call.Matches.Count > 0 ? call.MoveTo(0) : throw call.Path.Missing());
            return;
        }
        Open(JsonKind.Array);
        for (var i = 0; i < call.Matches.Count; i++)
        {
            BeginChild([]);
            Write(call.MoveTo(i));
        }
        Close(JsonKind.Array);
    }

    public void Open(JsonKind kind)
    {
        Add(kind == JsonKind.Array ? "["u8 : "{"u8);
        (_level, _isEmpty) = (_level + 1, true);
    }

    public void BeginChild(scoped ReadOnlySpan<byte> name)
    {
        Add(_isEmpty ? [] : ","u8);
        _isEmpty = false;
        BreakLine();
        if (name.IsEmpty)
            return;
        Add(name);
        Add(":"u8);
        Add(Space);
    }

    public void Close(JsonKind kind)
    {
        _level--;
        if (!_isEmpty)
            BreakLine();
        _isEmpty = false;
        Add(kind == JsonKind.Array ? "]"u8 : "}"u8);
    }

    /// <summary>Turns everything that was written into one bulk string.</summary>
    public readonly void EndBulk()
    {
        call.CountOutput(_uncounted);
        var end = output.Length;
        output.WriteBulkHeader(end - _start);
        output.MoveTail(end, _start);
        output.WriteRaw("\r\n"u8);
    }

    private void BreakLine()
    {
        Add(NewLine);
        for (var i = 0; i < _level && !Indent.IsEmpty; i++)
            Add(Indent);
    }

    private void Add(scoped ReadOnlySpan<byte> text)
    {
        if ((_uncounted += text.Length) > CountedBytes)
        {
            call.CountOutput(_uncounted);
            _uncounted = 0;
        }
        if (!text.IsEmpty)
            output.WriteRaw(text);
    }
}
