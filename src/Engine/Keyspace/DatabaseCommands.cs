using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The commands that name a database. A key's slot does not depend on its database, so MOVE stays within a
/// shard.</summary>
public static class DatabaseCommands
{
    public const int DefaultCount = 16;

    /// <summary>Stands for SELECT in a transaction, and among the logged writes of a script.</summary>
    public const string SelectName = "shardstore.select";

    internal const string SameObject = "ERR source and destination objects are the same";

    private const CommandFlags Write =
        CommandFlags.Write | CommandFlags.Fast | CommandFlags.Metered | CommandFlags.NamesDatabase;

    internal static CommandSpec[] All =>
    [
        new(SelectName, 2, CommandFlags.ReadOnly | CommandFlags.Internal)
            { OnShard = Select, Level = Features.Databases.Level },
        new("move", 3, Write | CommandFlags.Rewrites, "Move a key to another database")
            { Keys = [KeySpec.Key(1, KeyPermissions.All)], OnShard = Move, Level = Features.Databases.Level },
        new("swapdb", 3, Write | CommandFlags.AllShards | CommandFlags.ArbitraryKeys, "Swap two databases")
        {
            OnShard = Swap, Level = Features.Databases.Level, Since = "4.0.0",
            Group = "server", Categories = CommandCategories.Keyspace | CommandCategories.Dangerous,
        },
    ];

    /// <summary>Returns the error if a command names a database that does not exist. The number of databases is a
    /// setting of the node, so it must be checked before the command is logged, and not by the replicas.</summary>
    public static string? CheckRange(CommandSpec spec, ArgumentList arguments, int count) =>
        spec.InnerAt > 0 || spec.Has(CommandFlags.NamesDatabase) ? FindOutOfRange(spec, arguments, count) : null;

    /// <summary>Appends a SELECT to the commands of a transaction or of a script's effects.</summary>
    public static void AddSelect(RespArguments commands, int database)
    {
        commands.Add(2);
        commands.Add("shardstore.select"u8);
        commands.Add(database);
    }

    internal static int Parse(ReadOnlySpan<byte> text, string error = RespErrorText.NotAnInteger)
    {
        var number = Token.Integer(text, error: error);
        return number is >= 0 and < Databases.CountMax
            ? (int)number : throw new CommandException(OutOfRange(number, Databases.CountMax));
    }

    private static string? FindOutOfRange(CommandSpec spec, ArgumentList arguments, int count)
    {
        if (ShardCommands.Table.Unwrap(spec, ref arguments) is not { } inner)
            return null;
        for (var named = new NamedDatabases(inner, arguments); named.MoveToNumber(out var number);)
        {
            if (number < 0 || number >= count)
                return OutOfRange(number, count);
        }
        return null;
    }

    private static string OutOfRange(long number, int count) =>
        $"{RespErrorText.DbIndexOutOfRange}: {number} is not between 0 and {count - 1}";

    private static void Select(ShardContext context, ArgumentList arguments)
    {
        context.Keys.Database = Parse(arguments[1]);
        context.Reply.WriteOk();
    }

    private static void Swap(ShardContext context, ArgumentList arguments)
    {
        var change = new DatabaseChange(
            Parse(arguments[1], "ERR invalid first DB index"), Parse(arguments[2], "ERR invalid second DB index"));
        if (change.Database != change.Other)
            context.Keys.Change(change);
        context.Reply.WriteOk();
    }

    private static void Move(ShardContext context, ArgumentList arguments)
    {
        var (keys, target) = (context.Keys, Parse(arguments[2]));
        var key = arguments[1];
        CommandException.ThrowIf(target == keys.Database, SameObject);
        var moves = !keys.TryReadIn(target, key) && keys.TryRead(key);
        if (moves)
        {
            KeyspaceCommands.Move(context, key, key, target);
            context.NotifyGeneric("move_from"u8, key);
            keys.Events?.Notify(target, KeyEventKinds.Generic, "move_to"u8, key);
        }
        context.Reply.WriteInteger(moves ? 1 : 0);
    }
}
