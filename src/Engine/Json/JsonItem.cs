namespace ShardStore.Engine;

internal enum JsonKind
{
    Null,
    Boolean,
    Number,
    String,
    Array,
    Object,
}

/// <summary>A value in a document or in an argument.</summary>
/// <param name="Text">Its canonical text, or only the opening bracket if it has a section.</param>
internal readonly record struct JsonItem(ReadOnlyMemory<byte> Text)
{
    /// <summary>The quoted name if the value is a member of an object, and otherwise empty.</summary>
    public ReadOnlyMemory<byte> Name { get; init; }

    /// <summary>The position among its parent's children.</summary>
    public int Index { get; init; }

    /// <summary>The number of containers around the value.</summary>
    public int Depth { get; init; }

    public JsonSection Section { get; init; }

    public bool HasSection => Section.Id != 0;

    public ReadOnlySpan<byte> Span => Text.Span;

    public JsonKind Kind => (char)Span[0] switch
    {
        '{' => JsonKind.Object,
        '[' => JsonKind.Array,
        '"' => JsonKind.String,
        't' or 'f' => JsonKind.Boolean,
        'n' => JsonKind.Null,
        _ => JsonKind.Number,
    };

    public bool IsContainer => Kind >= JsonKind.Array;

    /// <summary>The size of the name and its colon.</summary>
    public int LabelBytes => Name.IsEmpty ? 0 : Name.Length + 1;

    /// <summary>As JSON.TYPE returns it.</summary>
    public string TypeName => Kind switch
    {
        JsonKind.Object => "object",
        JsonKind.Array => "array",
        JsonKind.String => "string",
        JsonKind.Boolean => "boolean",
        JsonKind.Null => "null",
        _ => Span.ContainsAny(".e"u8) ? "number" : "integer",
    };
}

/// <summary>Where <see cref="JsonStore"/> keeps the children of a large container.</summary>
/// <param name="Id">It is unique in the document, and greater than that of the parent.</param>
/// <param name="FirstRank">The rank of the first child.</param>
/// <param name="Count">The number of children.</param>
internal readonly record struct JsonSection(long Id, int FirstRank, int Count);
