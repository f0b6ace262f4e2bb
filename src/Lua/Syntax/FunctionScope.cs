namespace ShardStore.Lua;

/// <summary>Resolves the names in one function to stack slots and upvalues while it is parsed.</summary>
internal sealed class FunctionScope(FunctionScope? outer, Lexer lexer, int line)
{
    // The limits of Lua 5.1.
    private const int LocalsMax = 200;
    private const int UpvaluesMax = 60;

    private readonly List<Local> _visible = [];

    /// <summary>For each upvalue, the variable of the enclosing function that it refers to.</summary>
    public List<LexicalVariable> Captured { get; } = [];

    public bool IsVariadic { get; set; }
    public int LoopDepth { get; set; }
    public int SlotCount { get; private set; }
    public int VisibleCount => _visible.Count;

    public Local Declare(string name)
    {
        if (_visible.Count == LocalsMax)
            throw TooMany(LocalsMax, "local variables");
        _visible.Add(new Local(name, _visible.Count));
        SlotCount = Math.Max(SlotCount, _visible.Count);
        return _visible[^1];
    }

    /// <summary>Ends the scope of all local variables after the first <paramref name="count"/>.</summary>
    public void Truncate(int count) => _visible.RemoveRange(count, _visible.Count - count);

    /// <summary>Returns null for a global variable.</summary>
    public LexicalVariable? Resolve(string name)
    {
        if (_visible.FindLast(local => local.Name == name) is { } own)
            return own;
        if (Captured.FindIndex(variable => variable.Name == name) is >= 0 and var known)
            return new Upvalue(name, known);
        if (outer?.Resolve(name) is not { } found)
            return null;
        if (Captured.Count == UpvaluesMax)
            throw TooMany(UpvaluesMax, "upvalues");
        (found as Local)?.IsCaptured = true;
        Captured.Add(found);
        return new Upvalue(name, Captured.Count - 1);
    }

    private LuaException TooMany(int limit, string what) =>
        lexer.Error($"{(outer is null ? "main function" : $"function at line {line}")} has more than {limit} {what}");
}
