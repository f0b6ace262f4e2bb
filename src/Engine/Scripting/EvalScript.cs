using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>A script for EVAL. It is compiled by its first run, whose limits keep that work off the event loop if the
/// script is long.</summary>
public sealed class EvalScript : LuaProgram
{
    private volatile LuaChunk? _chunk;

    /// <exception cref="CommandException">The source is too long, or its shebang line is invalid.</exception>
    public EvalScript(ReadOnlySpan<byte> source)
    {
        var text = DecodeSource(source);
        (Name, Source, Length) = (DigestOf(source), source.ToArray(), text.Length);
        if (!source.StartsWith("#!"u8))
            return;
        var (engine, options, code) = SplitShebang(text, "ERR Invalid script shebang");
        Length = code.Length;
        CommandException.ThrowIf(engine != "lua", $"ERR Unexpected engine in script shebang: #!{engine}");
        Flags = options.Aggregate(ScriptFlags.None, (flags, option) => flags | ParseOption(option));
    }

    public override string Name { get; }

    public byte[] Source { get; }

    /// <summary>The length of the code, which follows any shebang line.</summary>
    public int Length { get; }

    /// <summary>Is called after each compilation with an upper bound for the memory of the syntax tree.</summary>
    public Action<EvalScript, long>? Compiled { get; set; }

    public bool HasSyntaxError { get; private set; }

    internal override ScriptFlags? Flags { get; }

    [SuppressMessage("Security", "CA5350", Justification = "The protocol names scripts by their SHA-1 digest.")]
    public static string DigestOf(ReadOnlySpan<byte> source) => Convert.ToHexStringLower(SHA1.HashData(source));

    /// <exception cref="CommandException">The script has a syntax error.</exception>
    public void Compile() => Compile(new LuaState(RedisLibrary.FunctionGlobals).Meter);

    /// <summary>Frees the syntax tree once no run uses it. Any thread.</summary>
    public void DropTree() => _chunk = null;

    internal override LuaValue Call(LuaInstance instance, LuaTable keys, LuaTable arguments)
    {
        var state = instance.State;
        state.Globals["KEYS"] = keys;
        state.Globals["ARGV"] = arguments;
        return state.Invoke((_chunk ?? Compile(state.Meter)).Main);
    }

    private static ScriptFlags ParseOption(string option)
    {
        if (option.Split('=', 2) is not ["flags", var names])
            throw new CommandException($"ERR Unknown lua shebang option: {option}");
        var flags = ScriptFlags.None;
        foreach (var name in names.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            CommandException.ThrowIf(FlagNamed(name) == 0, $"ERR Unexpected flag in script shebang: {name}");
            flags |= FlagNamed(name);
        }
        return flags;
    }

    private LuaChunk Compile(LuaMeter meter)
    {
        try
        {
            var code = DecodeSource(Source)[^Length..];
            var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
            var chunk = _chunk = new LuaChunk("user_script", code, meter);
            Compiled?.Invoke(this, GC.GetAllocatedBytesForCurrentThread() - allocatedBefore);
            return chunk;
        }
        catch (LuaException error)
        {
            HasSyntaxError = true;
            throw new CommandException($"ERR Error compiling script (new function): {error.Message}");
        }
    }
}
