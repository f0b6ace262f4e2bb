namespace ShardStore.Lua;

/// <summary>Adds up the memory that is reachable from the stack. Code that keeps a value while other Lua code runs must
/// therefore push it. The walk is charged in steps, so a script that stays just below its limit still ends.</summary>
internal sealed class HeapWalk(LuaMeter meter)
{
    /// <summary>Shorter strings are counted at every reference, which costs less than remembering them.</summary>
    private const int SharedLengthMin = 32;
    private const int StepsPerObject = 30;

    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Stack<object> _pending = new();
    private long _bytes;

    public long Measure(ReadOnlySpan<LuaValue> roots, List<LuaFunction> kept)
    {
        kept.ForEach(Add);
        foreach (var root in roots)
            Add(root.Reference);
        while (_pending.TryPop(out var next))
            Visit(next);
        return _bytes + ((long)roots.Length * LuaMeter.ValueBytes);
    }

    public void Add(object? reference)
    {
        meter.Charge(2);
        if (reference is string text)
            _bytes += text.Length < SharedLengthMin || _seen.Add(text) ? LuaMeter.StringBytes(text.Length) : 0;
        else if (reference is LuaTable or LuaFunction or Cell or LuaChunk && _seen.Add(reference))
            _pending.Push(reference);
    }

    private void Visit(object reference)
    {
        meter.Charge(StepsPerObject);
        _bytes += LuaMeter.ObjectBytes;
        switch (reference)
        {
            case LuaTable table:
                table.AddContentTo(this);
                _bytes += table.Bytes;
                break;
            case Closure closure:
                Add(closure.Code.Chunk);
                Array.ForEach(closure.Upvalues, Add);
                _bytes += closure.Upvalues.Length * sizeof(long);
                break;
            case Builtin builtin:
                Array.ForEach(builtin.Captured, Add);
                break;
            case Cell cell:
                Add(cell.Value.Reference);
                break;
            case LuaChunk chunk:
                _bytes += chunk.Bytes;
                break;
        }
    }
}
