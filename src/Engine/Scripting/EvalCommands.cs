using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The commands that run a script or a function. They run only in a <see cref="ScriptBatch"/>.</summary>
internal static class EvalCommands
{
    public static CommandSpec[] All =>
    [
        Row("eval", "Execute a Lua script"),
        Row("evalsha", "Execute a Lua script by its SHA-1 digest"),
        Row("eval_ro", "Execute a read-only Lua script"),
        Row("evalsha_ro", "Execute a read-only Lua script by its SHA-1 digest"),
        Row("fcall", "Call a function"),
        Row("fcall_ro", "Call a read-only function"),
    ];

    private static CommandSpec Row(string name, string summary)
    {
        var isReadOnly = name.EndsWith("_ro", StringComparison.Ordinal);
        var notANumber = name is "fcall" or "fcall_ro" ? "ERR Bad number of keys provided" : RespErrorText.NotAnInteger;
        var flags = CommandFlags.Script | CommandFlags.NoScript | CommandFlags.Stale;
        return new(name, -3, isReadOnly ? flags | CommandFlags.ReadOnly : flags, summary)
        {
            Keys = [KeySpec.KeysCountedAt(2, isReadOnly ? KeyPermissions.Read : KeyPermissions.All)],
            OnShard = (context, arguments) => Run(context, arguments, isReadOnly, notANumber),
            Level = CommandLevel.Release12,
        };
    }

    private static void Run(ShardContext context, ArgumentList arguments, bool isReadOnly, string notANumber)
    {
        var run = context.ScriptRun ?? throw new CommandException("ERR scripts run only on the leader of a shard");
        var (program, error) = run.NextProgram();
        var keyCount = Token.Integer(arguments[2], error: notANumber);
        var rest = arguments.Slice(3);
        CommandException.ThrowIf(keyCount < 0, "ERR Number of keys can't be negative");
        CommandException.ThrowIf(keyCount > rest.Count, "ERR Number of keys can't be greater than number of args");
        if (program is null)
            context.Reply.WriteError(error!);
        else
            run.Execute(program, rest.Slice(0, (int)keyCount), rest.Slice((int)keyCount), isReadOnly);
    }
}
