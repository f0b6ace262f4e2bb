using System.Collections.Immutable;
using ShardStore.Lua;

namespace ShardStore.Engine;

public sealed record FunctionDeclaration(string Name, byte[]? Description, ScriptFlags Flags);

/// <summary>A library of functions, as it is stored in the cluster metadata. It includes the declarations, so that
/// applying a change of the metadata runs no Lua code.</summary>
public sealed class FunctionLibrary(string name, byte[] source, ImmutableArray<FunctionDeclaration> functions)
{
    /// <summary>The name is part of a key in the metadata.</summary>
    public const int NameLengthMax = 256;

    private const int DeclarationBytes = 64;

    public string Name => name;
    public byte[] Source => source;
    public ImmutableArray<FunctionDeclaration> Functions => functions;

    internal bool IsRetired { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Loads a library outside a node, where no other scripts compete for memory.</summary>
    /// <exception cref="CommandException">The library is invalid.</exception>
    public static FunctionLibrary Load(byte[] source) => Load(source, new ScriptMemory(long.MaxValue));

    /// <summary>Compiles and runs a library to find its functions. This takes too long for an event loop.</summary>
    /// <exception cref="CommandException">The library is invalid.</exception>
    public static FunctionLibrary Load(byte[] source, ScriptMemory memory)
    {
        var draft = new FunctionLibrary(ParseName(source), source, []);
        var instance = new LuaInstance(memory, draft);
        try
        {
            instance.Start(LuaProgram.LoadLimits, randomSeed: 0);
            var found = instance.Functions.Values;
            CommandException.ThrowIf(found.Count == 0, "ERR No functions registered");
            return new FunctionLibrary(draft.Name, source, [.. found.Select(function => function.Declaration)]);
        }
        catch (LuaLimitException exceeded)
        {
            throw new CommandException("ERR Error registering functions: " + (exceeded.Limit == LuaLimit.Steps
                ? "FUNCTION LOAD timeout" : ScriptBudget.Describe(exceeded.Limit, memory)));
        }
        catch (LuaUnsupportedException unsupported)
        {
            throw new CommandException($"ERR Error registering functions: {unsupported.Message}");
        }
        finally
        {
            instance.Drop();
        }
    }

    public static void CheckLoadedBytes(long bytes) => CommandException.ThrowIf(bytes > LuaProgram.SourceBytesMax,
        $"ERR one command can load at most {LuaProgram.SourceBytesMax} bytes of code and declarations");

    public long StoredBytes() => DeclarationBytes + name.Length + source.Length
        + functions.Sum(each => (long)DeclarationBytes + each.Name.Length + (each.Description?.Length ?? 0));

    public IEnumerable<LuaProgram> Programs() => functions.Select(function => new Function(this, function));

    /// <exception cref="CommandException">The shebang line is invalid.</exception>
    public static string ParseName(ReadOnlySpan<byte> source)
    {
        var (engine, options, _) = Split(source);
        if (Array.Find(options, option => !option.StartsWith("name=", StringComparison.OrdinalIgnoreCase)) is { } other)
            throw new CommandException($"ERR Invalid metadata value given: {other}");
        var name = options switch
        {
            [] => throw new CommandException("ERR Library name was not given"),
            [var only] => only["name=".Length..],
            _ => throw new CommandException("ERR Invalid metadata value, name argument was given multiple times"),
        };
        CommandException.ThrowIf(!FunctionRegistration.IsValidName(name), $"ERR {FunctionRegistration.InvalidName}");
        CommandException.ThrowIf(name.Length > NameLengthMax,
            $"ERR the library name has {name.Length} characters; at most {NameLengthMax} are allowed");
        return engine.Equals("lua", StringComparison.OrdinalIgnoreCase) ? name
            : throw new CommandException($"ERR Engine '{engine}' not found");
    }

    /// <summary>Each state compiles the code itself, so that its memory is counted and freed with the state.</summary>
    internal void RunTopLevel(LuaInstance instance)
    {
        var state = instance.State;
        LuaChunk? chunk = null;
        state.Host = instance;
        try
        {
            chunk = new LuaChunk("user_function", Split(source).Code, state.Meter);
            state.Invoke(chunk.Main);
        }
        catch (LuaException error)
        {
            throw new CommandException(chunk is null ? $"ERR Error compiling function: {error.Message}"
                : $"ERR Error registering functions: {RedisLibrary.MessageOf(error)}");
        }
        state.Globals = RedisLibrary.FunctionGlobals;
    }

    private static (string Engine, string[] Options, string Code) Split(ReadOnlySpan<byte> source) =>
        source.StartsWith("#!"u8)
            ? LuaProgram.SplitShebang(LuaProgram.DecodeSource(source), "ERR Invalid library metadata")
            : throw new CommandException("ERR Missing library metadata");

    private sealed class Function(FunctionLibrary library, FunctionDeclaration declaration) : LuaProgram
    {
        public override string Name => declaration.Name;

        internal override ScriptFlags? Flags => declaration.Flags;

        internal override FunctionLibrary Library => library;

        internal override LuaValue Call(LuaInstance instance, LuaTable keys, LuaTable arguments) =>
            instance.State.Invoke(instance.Functions[Name].Callback, keys, arguments);
    }
}
