using System.Buffers;
using System.Text;
using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>What a script or function declares about itself. The values are stored.</summary>
[Flags]
public enum ScriptFlags
{
    None = 0,
    NoWrites = 1,
    AllowOutOfMemory = 2,
    AllowStale = 4,
    NoCluster = 8,
    AllowCrossSlotKeys = 16,
}

/// <summary>What this node has seen of a program's use of keys that it does not declare.</summary>
public enum ScriptReach
{
    OwnShard,
    Unknown,
    OtherShards,
}

/// <summary>A script or a function. Several shards may run it at the same time.</summary>
public abstract class LuaProgram
{
    /// <summary>Source code must fit into one message between nodes.</summary>
    public const int SourceBytesMax = 512 << 10;

    /// <summary>The memory of one run, in which each byte of a string counts twice.</summary>
    internal const int MemoryBytesMax = 128 << 20;

    /// <summary>For compiling source code and running the top level of a library.</summary>
    internal static readonly LuaLimits LoadLimits = new(StepsMax: 50_000_000, MemoryBytesMax);

    private static readonly string[] s_flagNames =
        ["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"];

    private static readonly SearchValues<string> s_handOvers = SearchValues.Create(
        ["push", "linsert", "lmove", "xadd", "zadd", "publish"], StringComparison.OrdinalIgnoreCase);

    private bool? _mayHandOver;

    /// <summary>The SHA-1 digest of a script, or the name of a function.</summary>
    public abstract string Name { get; }

    public ScriptReach Reach { get; set; } = ScriptReach.Unknown;

    /// <summary>The source mentions a command that hands work to another client, or a run has called one. What
    /// readers see does not depend on this. It keeps a job from outliving its data if the client's node fails.
    /// </summary>
    public bool MayHandOver
    {
        get => _mayHandOver ??= Encoding.Latin1
            .GetString(Library?.Source ?? ((EvalScript)this).Source).AsSpan().ContainsAny(s_handOvers);
        set => _mayHandOver = value;
    }

    /// <summary>It has declared that it does not write.</summary>
    public bool IsReadOnly => (Flags & ScriptFlags.NoWrites) == ScriptFlags.NoWrites;

    /// <summary>Null for a script without a shebang line, which is checked only when it calls a command.</summary>
    internal abstract ScriptFlags? Flags { get; }

    /// <summary>Null for a script.</summary>
    internal virtual FunctionLibrary? Library => null;

    public static string[] NamesOf(ScriptFlags flags) => [.. s_flagNames.Where(name => (flags & FlagNamed(name)) != 0)];

    /// <summary>Returns <see cref="ScriptFlags.None"/> for an unknown name.</summary>
    internal static ScriptFlags FlagNamed(string? name) =>
        Array.IndexOf(s_flagNames, name) is >= 0 and var bit ? (ScriptFlags)(1 << bit) : ScriptFlags.None;

    internal static string DecodeSource(ReadOnlySpan<byte> source) => source.Length <= SourceBytesMax
        ? LuaValue.Decode(source)
        : throw new CommandException($"ERR the code has {source.Length} bytes; at most {SourceBytesMax} are allowed");

    /// <summary>Splits off the line that begins with "#!". The code keeps the line break, and so its line numbers.
    /// </summary>
    internal static (string Engine, string[] Options, string Code) SplitShebang(string source, string error)
    {
        var end = source.IndexOf('\n');
        CommandException.ThrowIf(end < 0, error);
        var words = source[..end].Replace("\"", "").Replace("'", "")
            .Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
        return (words[0][2..], words[1..], source[end..]);
    }

    internal abstract LuaValue Call(LuaInstance instance, LuaTable keys, LuaTable arguments);
}
