using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The internal reads that create, read and drop a <see cref="ShardSnapshot"/>. The first argument of each is
/// its ID. If all shards confirm their snapshots after all have begun, these show the cluster at one instant.</summary>
public static class SnapshotCommands
{
    /// <summary>Is followed by the memory limit, and replies with the databases that have keys.</summary>
    public const string Begin = "shardstore.snapshot.begin";

    /// <summary>The same, but the leader also delays writes for a moment, or until <see cref="Resume"/>.</summary>
    public const string PauseAndBegin = "shardstore.snapshot.pause";

    /// <summary>Replies with 1 if no key has been written since, and no transaction across shards is open.</summary>
    public const string Confirm = "shardstore.snapshot.confirm";

    public const string Resume = "shardstore.snapshot.resume";

    /// <summary>Is followed by a cursor, and replies like a page of the internal scan.</summary>
    public const string ChangedKeys = "shardstore.snapshot.changed";

    /// <summary>Is followed by keys. See <see cref="DumpCommands.DumpRecords"/> for the reply.</summary>
    public const string Records = "shardstore.snapshot.records";

    public const string End = "shardstore.snapshot.end";

    /// <summary>A further one replaces the oldest, whose reader may have failed.</summary>
    private const int SnapshotsMax = 3;

    private const int KeysPerPage = 256;
    private const CommandFlags Flags = CommandFlags.ReadOnly | CommandFlags.Internal;

    internal static CommandSpec[] All => Features.RdbSnapshots.Gate(
        new(Begin, 3, Flags) { OnShard = Create },
        new(PauseAndBegin, 3, Flags) { OnShard = Create },
        new(Confirm, 2, Flags) { OnShard = CheckUnchanged },
        new(Resume, 2, Flags) { OnShard = static (context, _) => context.Reply.WriteOk() },
        new(ChangedKeys, 3, Flags) { OnShard = ListChanged },
        new(Records, -3, Flags | CommandFlags.Metered) { OnShard = Dump },
        new(End, 2, Flags) { OnShard = Drop });

    private static void Create(ShardContext context, ArgumentList arguments)
    {
        var (id, keys) = (Token.Integer(arguments[1]), context.Keys);
        keys.Snapshots =
        [
            .. keys.Snapshots.Where(each => each.Id != id).TakeLast(SnapshotsMax - 1),
            new ShardSnapshot(id, keys, Token.Integer(arguments[2])),
        ];
        int[] used = [.. Enumerable.Range(0, Databases.CountMax).Where(each => keys.Store.CountOf(each).Keys > 0)];
        context.Reply.WriteArrayHeader(used.Length);
        Array.ForEach(used, database => context.Reply.WriteInteger(database));
    }

    private static void CheckUnchanged(ShardContext context, ArgumentList arguments) => context.Reply.WriteInteger(
        Find(context, arguments) is { IsOutdated: false, Failure: null } && context.Intents?.AnyHolder() is null
            ? 1 : 0);

    private static void ListChanged(ShardContext context, ArgumentList arguments)
    {
        var changed = Open(context, arguments).ChangedKeys;
        var first = (int)Math.Clamp(Token.Integer(arguments[2]), 0, changed.Count);
        var page = Enumerable.Range(first, Math.Min(KeysPerPage, changed.Count - first)).Select(i => changed[i])
            .Where(each => each.Database == context.Keys.Database).ToList();
        context.Reply.WriteInteger(first + KeysPerPage < changed.Count ? first + KeysPerPage : 0);
        context.Reply.WriteArrayHeader(page.Count);
        page.ForEach(each => context.Reply.WriteBulk(each.Key));
    }

    private static void Dump(ShardContext context, ArgumentList arguments)
    {
        var snapshot = Open(context, arguments);
        if (context.Keys.Budget.IsLimited && !context.Keys.Store.IsInMemory)
            WorkBudget.Exceed();
        var keys = new KeyReader(snapshot, context.Keys.Budget)
        {
            NowMs = snapshot.TimeMs,
            Database = context.Keys.Database,
        };
        var reader = new ReadContext(keys) { Reply = context.Reply, IsRead = true };
        try
        {
            DumpCommands.DumpRecords(reader, arguments.Slice(1));
        }
        finally
        {
            reader.EndCommand();
            keys.Record.Release();
        }
    }

    private static void Drop(ShardContext context, ArgumentList arguments)
    {
        var dropped = Find(context, arguments);
        context.Keys.Snapshots = Array.FindAll(context.Keys.Snapshots, each => each != dropped);
        context.Reply.WriteOk();
    }

    private static ShardSnapshot? Find(ShardContext context, ArgumentList arguments)
    {
        var id = Token.Integer(arguments[1]);
        return Array.Find(context.Keys.Snapshots, each => each.Id == id);
    }

    private static ShardSnapshot Open(ShardContext context, ArgumentList arguments) => Find(context, arguments) switch
    {
        null => throw new CommandException("ERR its leader has changed, or too many snapshots run at once"),
        { Failure: { } failure } => throw new CommandException($"ERR {failure}"),
        var snapshot => snapshot,
    };
}
