using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Builds the command table's rows for commands on collections, whose key is usually the first argument.
/// </summary>
internal static class CollectionRows
{
    public const CommandFlags Slow = CommandFlags.None;
    public const CommandFlags Fast = CommandFlags.Fast;
    public const CommandFlags Grows = CommandFlags.DenyOutOfMemory;

    public static CommandSpec Read(
        string name, int arity, CommandFlags flags, Action<ReadContext, ArgumentList> handler, string summary) =>
        Row(name, arity, flags | CommandFlags.ReadOnly, KeyPermissions.Read, summary) with { OnKeys = handler };

    /// <summary>A read that returns no elements, and so needs no read permission.</summary>
    public static CommandSpec Inspect(
        string name, int arity, Action<ReadContext, ArgumentList> handler, string summary) =>
        Row(name, arity, Fast | CommandFlags.ReadOnly, KeyPermissions.Any, summary) with { OnKeys = handler };

    public static CommandSpec Write(
        string name, int arity, CommandFlags flags, Action<ShardContext, ArgumentList> handler, string summary) =>
        Row(name, arity, flags | CommandFlags.Write, KeyPermissions.Write, summary) with
        {
            OnShard = (context, arguments) =>
            {
                CheckSize(arguments.Bytes.Length);
                handler(context, arguments);
            },
        };

    /// <summary>A write that returns elements, and so needs read permission too.</summary>
    public static CommandSpec ReadWrite(
        string name, int arity, CommandFlags flags, Action<ShardContext, ArgumentList> handler, string summary) =>
        Write(name, arity, flags, handler, summary).On(KeySpec.Key(1, KeyPermissions.All));

    public static CommandSpec On(this CommandSpec row, params KeySpec[] keys) => row with { Keys = keys };

    /// <summary>Limits the number of arguments of a command whose arity is only a minimum.</summary>
    public static CommandSpec AtMost(this CommandSpec row, int count)
    {
        return row.OnKeys is { } read ? row with { OnKeys = Checked(read) }
            : row with { OnShard = Checked(row.OnShard!) };

        Action<T, ArgumentList> Checked<T>(Action<T, ArgumentList> handler)
            where T : ReadContext => (context, arguments) =>
        {
            if (Features.SurplusArguments.IsEnabledAt(context.Level))
                Token.CheckCount(arguments, count, row.Name);
            handler(context, arguments);
        };
    }

    /// <summary>Makes commands wait for a feature.</summary>
    public static CommandSpec[] Gate(this Feature feature, params CommandSpec[] rows) =>
        Array.ConvertAll(rows, row => row with { Level = feature.Level });

    public static void CheckSize(long bytes)
    {
        if (bytes > Collection.ElementBytesMax)
        {
            throw new CommandException(
                $"ERR the elements have {bytes} bytes; at most {Collection.ElementBytesMax} can be added at once")
            { IsRestriction = true };
        }
    }

    private static CommandSpec Row(string name, int arity, CommandFlags flags, KeyPermissions needs, string summary) =>
        new(name, arity, flags | CommandFlags.Metered, summary)
        {
            Keys = [KeySpec.Key(1, needs)],
            Level = CommandLevel.Release12,
        };
}
