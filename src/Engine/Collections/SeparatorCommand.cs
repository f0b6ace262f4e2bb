using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Replaces the stale separators that a <see cref="SeparatorSweep"/> has found, and skips those that no longer
/// exist or whose key is locked. The command must go straight into a leader's log:
/// <code>shardstore.separators (database key tree separator)+</code></summary>
internal static class SeparatorCommand
{
    private const int FieldsPerSeparator = 4;

    public static CommandSpec Row => new(
        "shardstore.separators", -1 - FieldsPerSeparator,
        CommandFlags.Write | CommandFlags.Internal | CommandFlags.Metered)
    {
        OnShard = Renew,
        Level = Features.Purges.Level,
    };

    public static Invocation Begin()
    {
        var command = new Invocation { IsWrite = true, Level = Features.Purges.Level };
        command.Arguments.Add("shardstore.separators"u8);
        return command;
    }

    public static void Add(Invocation command, int database, byte[] key, int tree, byte[] separator)
    {
        command.Arguments.Add(database);
        command.Arguments.Add(key);
        command.Arguments.Add(tree);
        command.Arguments.Add(separator);
    }

    private static void Renew(ShardContext context, ArgumentList arguments)
    {
        var keys = context.Keys;
        for (var i = 1; i + FieldsPerSeparator <= arguments.Count; i += FieldsPerSeparator)
        {
            var key = arguments[i + 1];
            var database = (ulong)Token.Integer(arguments[i]);
            var tree = (ulong)Token.Integer(arguments[i + 2]);
            if (database >= Databases.CountMax)
                continue;
            using var selection = keys.Select((int)database);
            if (context.Intents?.HolderOf(key) is not null || !keys.TryRead(key) || keys.Record.Type == KeyType.String)
                continue;
            var collection = context.OpenLastRead(key);
            if (tree < (ulong)collection.TreeCount && collection.Tree((int)tree).RenewSeparator(arguments[i + 3]))
                collection.Save(key, [], isChange: false);
            context.CloseCollections();
        }
        context.Reply.WriteOk();
    }
}
