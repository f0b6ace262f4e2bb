using ShardStore.Resp;
using ShardStore.Storage;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Keys as such: whether they exist, their names, what is known about them.</summary>
internal static class KeyspaceCommands
{
    private const CommandFlags Read = CommandFlags.ReadOnly | CommandFlags.Fast;
    private const CommandFlags Write = CommandFlags.Write;
    private const CommandFlags Copies = CommandFlags.Rewrites | CommandFlags.Metered;
    private const int EmbeddedBytesMax = 44;

    /// <summary>What a record costs beside its key and value: header, index entry, alignment. Unit: bytes.</summary>
    private const int RecordOverheadBytes = 64;

    public static CommandSpec[] All =>
    [
        new("del", -2, Write, "Delete keys of one shard")
            { Keys = [KeysFrom(1, KeyPermissions.Write)], OnShard = Delete },
        new("unlink", -2, Write | CommandFlags.Fast, "Delete keys of one shard")
            { Keys = [KeysFrom(1, KeyPermissions.Write)], OnShard = Delete },
        new("exists", -2, Read, "Count how many of the keys exist")
            { Keys = [KeysFrom(1, KeyPermissions.Any)], OnKeys = Count },
        new("touch", -2, Read, "Count how many of the keys exist")
            { Keys = [KeysFrom(1, KeyPermissions.Any)], OnKeys = Count },
        new("type", 2, Read, "Return the type of a value") { Keys = [Key(1, KeyPermissions.Any)], OnKeys = Type },
        new("rename", 3, Write | Copies, "Rename a key within its shard")
        {
            Keys = [Key(1, KeyPermissions.All), Key(2, KeyPermissions.Write)],
            OnShard = (c, a) => Rename(c, a, false),
        },
        new("renamenx", 3, Write | CommandFlags.Fast | Copies,
            "Rename a key within its shard if the new name is free")
        {
            Keys = [Key(1, KeyPermissions.All), Key(2, KeyPermissions.Write)],
            OnShard = (c, a) => Rename(c, a, true),
        },
        new("copy", -3, Write | CommandFlags.DenyOutOfMemory | Copies | CommandFlags.NamesDatabase,
            "Copy a key within its shard")
            { Keys = [Key(1, KeyPermissions.Read), Key(2, KeyPermissions.Write)], OnShard = Copy },
        new("object", -2, CommandFlags.None) { Subcommands = ObjectCommands },
        new("memory", -2, CommandFlags.None) { Subcommands = MemoryCommands },
        new(WatchCommand.OlderName, -2, Read | CommandFlags.Internal)
            { Keys = [KeysFrom(1, KeyPermissions.Read)], OnKeys = Versions },
        new(WatchCommand.Name, -2, Read | CommandFlags.Internal)
        {
            Keys = [KeysFrom(1, KeyPermissions.Read)],
            OnKeys = WatchCommand.Run,
            Level = Features.MissingKeyWatches.Level,
        },
    ];

    private static CommandSpec[] ObjectCommands =>
    [
        new("object|encoding", 3, CommandFlags.ReadOnly) { Keys = [Key(2, KeyPermissions.Any)], OnKeys = Encoding },
        new("object|refcount", 3, CommandFlags.ReadOnly)
            { Keys = [Key(2, KeyPermissions.Any)], OnKeys = ReferenceCount },
        .. UsageCommands.All,
        CommandSpec.Help("object") with { Categories = CommandCategories.Keyspace },
    ];

    private static CommandSpec[] MemoryCommands =>
    [
        new("memory|usage", -3, CommandFlags.ReadOnly) { Keys = [Key(2, KeyPermissions.Any)], OnKeys = Usage },
        CommandSpec.Help("memory"),
    ];

    private static void Delete(ShardContext context, ArgumentList arguments)
    {
        var count = 0;
        for (var i = 1; i < arguments.Count; i++)
        {
            // A pop that has emptied a list has also removed its key.
            PendingPops.Cancel(context.Keys, arguments[i]);
            if (!context.Keys.Delete(arguments[i]))
                continue;
            count++;
            context.NotifyGeneric("del"u8, arguments[i]);
        }
        context.Reply.WriteInteger(count);
    }

    private static void Count(ReadContext context, ArgumentList arguments)
    {
        var count = 0;
        for (var i = 1; i < arguments.Count; i++)
            count += context.Keys.TryRead(arguments[i]) ? 1 : 0;
        context.Reply.WriteInteger(count);
    }

    private static void Type(ReadContext context, ArgumentList arguments) =>
        context.Reply.WriteSimple(context.Keys.TryRead(arguments[1]) ? context.Keys.Record.Type.Name : "none");

    private static void Rename(ShardContext context, ArgumentList arguments, bool onlyIfFree)
    {
        if (!context.Keys.TryRead(arguments[1]))
        {
            context.Reply.WriteError(RespErrorText.NoSuchKey);
            return;
        }
        var isSame = arguments[1].SequenceEqual(arguments[2]);
        var isTaken = onlyIfFree && (isSame || context.Keys.TryRead(arguments[2]));
        if (!isSame && !isTaken)
        {
            Move(context, arguments[1], arguments[2], context.Keys.Database);
            context.NotifyGeneric("rename_from"u8, arguments[1]);
            context.NotifyGeneric("rename_to"u8, arguments[2]);
        }
        if (onlyIfFree)
            context.Reply.WriteInteger(isTaken ? 0 : 1);
        else
            context.Reply.WriteOk();
    }

    /// <summary>Pages belong to a slot, so they are copied if the key changes its slot.</summary>
    internal static void Move(ShardContext context, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, int target)
    {
        context.Keys.TryRead(from);
        if (context.Keys.Record.Type != KeyType.String && HashSlot.Of(from) == HashSlot.Of(to))
        {
            var collection = context.OpenLastRead(from);
            using (context.Keys.Select(target))
                context.Keys.Delete(to);
            collection.Rename(from, to, target);
            return;
        }
        CopyLastRead(context, from, to, target);
        context.Keys.TryRead(from);
        context.Keys.RemoveLastRead(from);
    }

    private static void CopyLastRead(ShardContext context, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, int target)
    {
        var value = context.Keys.ReadRange(from, ValueRange.All);
        using var selection = context.Keys.Select(target);
        var record = context.Keys.Record;
        context.Keys.Transaction?.CheckCopy(record.StoredBytes);
        if (record.Type == KeyType.String)
        {
            context.Keys.Replace(to, value, record.ExpireAtMs);
            return;
        }
        var copy = context.Create(to, record.Type);
        copy.CopyFrom(context.OpenLastRead(from));
        context.Keys.Delete(to);
        copy.Save(to, []);
    }

    private static void Copy(ShardContext context, ArgumentList arguments)
    {
        var (replaces, target) = (false, context.Keys.Database);
        for (var i = 3; i < arguments.Count; i++)
        {
            if (Token.Is(arguments[i], "REPLACE"u8))
                replaces = true;
            else if (Token.Is(arguments[i], "DB"u8) && ++i < arguments.Count
                && (Features.Databases.IsEnabledAt(context.Level) || arguments[i].SequenceEqual("0"u8)))
                target = DatabaseCommands.Parse(arguments[i]);
            else
                throw new CommandException(RespErrorText.Syntax);
        }
        CommandException.ThrowIf(
            target == context.Keys.Database && arguments[1].SequenceEqual(arguments[2]), DatabaseCommands.SameObject);
        var isTaken = !replaces && context.Keys.TryReadIn(target, arguments[2]);
        var copies = context.Keys.TryRead(arguments[1]) && !isTaken;
        if (copies)
        {
            CopyLastRead(context, arguments[1], arguments[2], target);
            context.Keys.Events?.Notify(target, KeyEventKinds.Generic, "copy_to"u8, arguments[2]);
        }
        context.Reply.WriteInteger(copies ? 1 : 0);
    }

    private static void Encoding(ReadContext context, ArgumentList arguments)
    {
        if (!context.Keys.TryRead(arguments[2]))
            context.Reply.WriteNull();
        else if (context.Keys.Record.Type != KeyType.String)
            context.Reply.WriteBulk(EncodingOf(context.OpenLastRead(arguments[2])));
        else if (context.Keys.Record.WholeLength > EmbeddedBytesMax)
            context.Reply.WriteBulk("raw"u8);
        else if (Token.TryInteger(context.Keys.ReadRange(arguments[2], ValueRange.All), out _))
            context.Reply.WriteBulk("int"u8);
        else
            context.Reply.WriteBulk("embstr"u8);
    }

    /// <summary>Tools know only the names of Redis, so its compact encoding stands for a single record.</summary>
    private static string EncodingOf(Collection collection) => collection switch
    {
        { Type: KeyType.Stream } => "stream",
        { Type: KeyType.Json or KeyType.BloomFilter or KeyType.PagedString } => "raw",
        { IsPaged: false } => "listpack",
        { Type: KeyType.List } => "quicklist",
        { Type: KeyType.SortedSet } => "skiplist",
        _ => "hashtable",
    };

    private static void ReferenceCount(ReadContext context, ArgumentList arguments)
    {
        if (context.Keys.TryRead(arguments[2]))
            context.Reply.WriteInteger(1);
        else
            context.Reply.WriteNull();
    }

    private static void Usage(ReadContext context, ArgumentList arguments)
    {
        var isValid = arguments.Count == 3
            || (arguments.Count == 5 && Token.Is(arguments[3], "SAMPLES"u8) && Token.TryInteger(arguments[4], out _));
        if (!isValid)
            context.Reply.WriteError(RespErrorText.Syntax);
        else if (!context.Keys.TryRead(arguments[2]))
            context.Reply.WriteNull();
        else
            context.Reply.WriteInteger(arguments[2].Length + RecordOverheadBytes + context.Keys.Record.StoredBytes);
    }

    private static void Versions(ReadContext context, ArgumentList arguments)
    {
        context.Reply.WriteArrayHeader(arguments.Count - 1);
        for (var i = 1; i < arguments.Count; i++)
            context.Reply.WriteInteger((long)context.Keys.VersionOf(arguments[i]));
    }
}
