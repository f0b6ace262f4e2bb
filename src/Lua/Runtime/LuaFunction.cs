namespace ShardStore.Lua;

public abstract class LuaFunction
{
    private protected LuaFunction()
    {
    }
}

/// <summary>Returns its only result, or pushes any number of them and returns <see cref="LuaValue.Pushed"/>.</summary>
public delegate LuaValue BuiltinBody(LuaCall call);

/// <summary>A function that is implemented in C#.</summary>
public sealed class Builtin(string name, BuiltinBody body) : LuaFunction
{
    internal string Name => name;
    internal BuiltinBody Body => body;

    /// <summary>The strings that the body keeps alive, which count toward the memory limit.</summary>
    internal string[] Captured { get; init; } = [];
}

/// <summary>A function that is written in Lua, with the outer variables that it uses.</summary>
internal sealed class Closure(FunctionCode code, Cell[] upvalues) : LuaFunction
{
    public FunctionCode Code => code;
    public Cell[] Upvalues => upvalues;
}

/// <summary>Holds a local variable that a closure has captured.</summary>
internal sealed class Cell(LuaValue value, long run)
{
    public LuaValue Value = value;

    public void Assign(LuaValue assigned, LuaJournal journal)
    {
        if (run != journal.Run)
            journal.Add(this, LuaValue.Nil, Value);
        Value = assigned;
    }
}

internal sealed record FunctionCode(LuaChunk Chunk, Local[] Parameters, bool IsVariadic, int SlotCount, Block Body);

/// <summary>Compiled source code. It is immutable, so any number of states can run it at the same time.</summary>
public sealed class LuaChunk
{
    private const int StepsPerCharacter = 10;

    /// <summary>Throws a <see cref="LuaException"/> if the source has a syntax error.</summary>
    public LuaChunk(string name, string source, LuaMeter meter)
    {
        Name = name;
        Bytes = BytesFor(source);
        meter.Allocate(Bytes);
        meter.Charge((long)source.Length * StepsPerCharacter);
        Main = new Closure(new Parser(this, new Lexer(name, source, meter)).ParseChunk(), []);
    }

    public string Name { get; }

    public LuaFunction Main { get; }

    internal long Bytes { get; }

    /// <summary>Estimates the size of the syntax tree for dense code.</summary>
    private static long BytesFor(string source) => 512 + (32L * source.Length);
}
