using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Finds the passwords in a command, so that MONITOR, the slow log and error replies can leave them out. The
/// command may be malformed, unknown or wrapped in another one. In case of doubt, too much is hidden.</summary>
internal static class Secrets
{
    private const int WordBytesMax = 32;

    /// <summary>In Redis, these commands, options and parameters are followed by a password.</summary>
    private static readonly string[] s_words =
    [
        "auth", "auth2", "setuser", "requirepass", "masterauth", "primaryauth", "auth-pass", "sentinel-pass",
        "tls-key-file-pass", "tls-client-key-file-pass",
    ];

    public static ReadOnlySpan<byte> Placeholder => "(redacted)"u8;

    /// <summary>Returns the number of leading arguments that may be shown.</summary>
    public static int VisibleCount(ArgumentList arguments, ScriptDirectory scripts)
    {
        var spec = AllCommands.Table.Resolve(arguments);
        if (spec is null || InnerAt(spec) is not (> 0 and var innerAt))
            return VisibleCountOf(spec, arguments, scripts);
        // In a wrapper that lacks an argument, the command begins too early.
        for (var i = 1; i < Math.Min(innerAt, arguments.Count); i++)
        {
            var word = arguments[i];
            if (spec.InnerAt > 0 ? word.ContainsAnyExceptInRange((byte)'0', (byte)'9') : IsKeyword(word))
                return i + 1;
        }
        if (arguments.Count <= innerAt)
            return arguments.Count;
        var inner = arguments.Slice(innerAt);
        return innerAt + VisibleCountOf(AllCommands.Table.Resolve(inner), inner, scripts);
    }

    /// <summary>For arguments of unknown meaning: returns their number up to the first keyword, inclusive.</summary>
    public static int CountToKeyword(ArgumentList arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            if (IsKeyword(arguments[i]))
                return i + 1;
        }
        return arguments.Count;
    }

    /// <summary>Replaces the arguments that must not be shown by one placeholder.</summary>
    public static ArgumentList Redact(ArgumentList arguments, ScriptDirectory scripts)
    {
        var visible = VisibleCount(arguments, scripts);
        if (visible == arguments.Count)
            return arguments;
        var shown = new RespArguments();
        shown.AddAll(arguments.Slice(0, visible));
        shown.Add(Placeholder);
        return shown.List;
    }

    private static int InnerAt(CommandSpec spec) => spec.Name switch
    {
        "acl|dryrun" => 3,
        "command|getkeys" or "command|getkeysandflags" => 2,
        _ => spec.InnerAt,
    };

    /// <summary>A wrapper inside a wrapper is hidden as a whole.</summary>
    private static int VisibleCountOf(CommandSpec? spec, ArgumentList arguments, ScriptDirectory scripts) => spec switch
    {
        null or { IsListed: false } => CountToKeyword(arguments),
        _ when InnerAt(spec) > 0 => 1,
        _ when spec.Has(CommandFlags.NoAuthentication | CommandFlags.Secret) => spec.Name.Contains('|') ? 2 : 1,
        { Name: "script|load" or "function|load" or "function|restore" } when AnyQuotesKeyword(arguments) => 2,
        { IsScript: true } when arguments.Count > 1 => VisibleCountOfScript(spec, arguments, scripts),
        _ => arguments.Count,
    };

    /// <summary>If the code quotes a keyword, the password may be in the code or in any argument.</summary>
    private static int VisibleCountOfScript(CommandSpec spec, ArgumentList arguments, ScriptDirectory scripts)
    {
        if (spec.Name is "eval" or "eval_ro")
            return QuotesKeyword(arguments[1]) ? 1 : CountToKeyword(arguments);
        var name = RespErrorText.Show(arguments[1], FunctionLibrary.NameLengthMax);
        var source = spec.Name is "evalsha" or "evalsha_ro" ? scripts.FindScript(arguments[1])?.Source
            : scripts.State.Libraries.Values.FirstOrDefault(
                library => library.Functions.Any(function => function.Name == name))?.Source;
        return QuotesKeyword(source) ? 2 : CountToKeyword(arguments);
    }

    private static bool AnyQuotesKeyword(ArgumentList arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            if (QuotesKeyword(arguments[i]))
                return true;
        }
        return false;
    }

    private static bool QuotesKeyword(ReadOnlySpan<byte> code)
    {
        foreach (var piece in code.SplitAny("'\"[]"u8))
        {
            if (IsKeyword(code[piece]))
                return true;
        }
        return false;
    }

    private static bool IsKeyword(ReadOnlySpan<byte> word)
    {
        for (var i = 0; i < s_words.Length && word.Length <= WordBytesMax; i++)
        {
            if (Ascii.EqualsIgnoreCase(word, s_words[i]))
                return true;
        }
        return false;
    }
}
