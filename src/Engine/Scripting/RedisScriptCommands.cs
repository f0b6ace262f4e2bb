using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>What a script may call in Redis 8.8 or Valkey 9.1. A call that would fail there too is an ordinary error,
/// whereas one that fails only here rolls the script back.</summary>
internal static class RedisScriptCommands
{
    private const int NameBytesMax = 32;

    private static readonly HashSet<string> s_missing = Words("""
        arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget armset arnext arop
        arring arscan arseek arset migrate trimslots vadd vcard vdim vemb vgetattr vinfo vismember
        vlinks vrandmember vrange vrem vsetattr vsim xidmprecord
        cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|cancelslotmigrations
        cluster|count-failure-reports cluster|delslots cluster|delslotsrange cluster|failover cluster|flushslot
        cluster|flushslots cluster|forget cluster|getslotmigrations cluster|meet cluster|migrateslots cluster|migration
        cluster|replicate cluster|saveconfig cluster|set-config-epoch cluster|setslot cluster|syncslots
        """);

    /// <summary>The prefixes of the commands that the official modules add, as in JSON.SET.</summary>
    private static readonly HashSet<string> s_modules = Words("bf cf cms ft json tdigest topk ts");

    private static readonly HashSet<string> s_missingOptions = Words("geosearch|bypolygon geosearchstore|bypolygon");

    /// <summary>These are missing until an upgrade is finalized.</summary>
    private static readonly HashSet<string> s_newerOptions = Words("""
        set|ifeq set|ifne set|ifdeq set|ifdne bitop|diff bitop|diff1 bitop|andor bitop|one xadd|keepref xadd|delref
        xadd|acked xadd|idmp xadd|idmpauto xtrim|keepref xtrim|delref xtrim|acked xreadgroup|claim
        """);

    /// <summary>Whether Redis does not let scripts call the command either.</summary>
    public static bool IsForbidden(CommandSpec spec) => spec.Name switch
    {
        "wait" or "slowlog|get" or "slowlog|len" or "slowlog|reset" => false,
        "waitaof" or "commandlog|get" or "commandlog|len" or "commandlog|reset" => false,
        "debug" or "shutdown" or "cluster|reset" => true,
        _ => spec.Has(CommandFlags.NoScript) || spec.InnerAt > 0,
    };

    /// <summary>Returns the name of a command that is unknown here, if Redis or Valkey has it.</summary>
    public static string? FindCommand(ArgumentList arguments)
    {
        var name = NameOf(arguments[0]);
        if (s_missing.Contains(name) || (name.Split('.') is [var module, _] && s_modules.Contains(module)))
            return name;
        return arguments.Count > 1 && s_missing.TryGetValue($"{name}|{NameOf(arguments[1])}", out var sub) ? sub : null;
    }

    /// <summary>Returns the option that explains a syntax error, if only Redis or Valkey has it.</summary>
    public static string? FindOption(CommandSpec spec, ArgumentList arguments, bool hasNewer)
    {
        for (var i = 1; i < arguments.Count; i++)
        {
            var name = $"{spec.Name}|{NameOf(arguments[i])}";
            if (s_missingOptions.TryGetValue(name, out var option)
                || (!hasNewer && s_newerOptions.TryGetValue(name, out option)))
                return option;
        }
        return null;
    }

    private static string NameOf(ReadOnlySpan<byte> word) =>
        word.Length <= NameBytesMax ? Encoding.ASCII.GetString(word) : "";

    private static HashSet<string> Words(string text) =>
        new(text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries), StringComparer.OrdinalIgnoreCase);
}
