using ShardStore.Resp;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>The commands with which a restore or an import writes and checks many keys of a shard at once. Each key is
/// followed by a <see cref="BulkRecord"/>, and the reply lists positions among the keys, from 0.</summary>
public static class BulkCommands
{
    public const string LoadName = "shardstore.load";
    public const string CompareName = "shardstore.compare";

    /// <summary>A larger load would delay the loop's other shards, and is faster without the write buffer.</summary>
    internal const int OnLoopBytesMax = 8 << 10;

    private const int FirstLoaded = 2;
    private const int PrefetchDistance = 8;

    private const CommandFlags Flags =
        CommandFlags.Bulk | CommandFlags.Metered | CommandFlags.NoScript | CommandFlags.NoMulti;

    internal static CommandSpec[] All =>
    [
        new(LoadName, -4, Flags | CommandFlags.Write | CommandFlags.DenyOutOfMemory,
            "Write the records of a restore or an import")
        {
            Keys = [KeysFrom(FirstLoaded, KeyPermissions.Write, step: 2)],
            OnShard = Load,
            Categories = CommandCategories.Dangerous,
            Level = Features.BulkLoads.Level,
        },
        new(CompareName, -3, Flags | CommandFlags.ReadOnly, "Compare keys with the records of a restore")
        {
            Keys = [KeysFrom(1, KeyPermissions.Read, step: 2)],
            OnKeys = Compare,
            Level = Features.BulkLoads.Level,
        },
    ];

    /// <summary>The size of the largest compressed value of a load, and of all of them.</summary>
    internal static (long Largest, long All) PackedBytesOf(ArgumentList arguments)
    {
        var (largest, all) = (0L, 0L);
        for (var i = FirstLoaded + 1; i < arguments.Count; i += 2)
        {
            if (arguments[i] is [(byte)BulkForm.Rdb, .. var rest])
                (largest, all) = (Math.Max(largest, rest.Length), all + rest.Length);
        }
        return (largest, all);
    }

    /// <summary>SHARDSTORE.LOAD KEEP|REPLACE key record [key record ...] replies with the keys that it has kept. An
    /// error leaves the earlier records written.</summary>
    private static void Load(ShardContext context, ArgumentList arguments)
    {
        var keeps = Token.Is(arguments[1], "KEEP"u8);
        CommandException.ThrowIf(arguments.Count % 2 != 0 || !(keeps || Token.Is(arguments[1], "REPLACE"u8)));
        var (start, keptCount) = (context.Reply.Length, 0);
        for (var i = FirstLoaded; i < arguments.Count; i += 2)
        {
            if (i + (2 * PrefetchDistance) is var ahead && ahead < arguments.Count)
                Prefetch(context.Keys, arguments[ahead]);
            if (keeps && context.Keys.TryRead(arguments[i]))
            {
                context.Reply.WriteInteger((i - FirstLoaded) / 2);
                keptCount++;
                continue;
            }
            try
            {
                Write(context, arguments[i], BulkRecord.Parse(arguments[i + 1]));
            }
            catch (CommandException error)
            {
                throw new CommandException($"{error.Message} (key '{RespErrorText.Show(arguments[i])}')");
            }
            context.EndCommand();
        }
        context.Reply.InsertArrayHeader(start, keptCount);
    }

    private static void Prefetch(Keyspace keys, ReadOnlySpan<byte> key)
    {
        keys.Store?.PrefetchIndex(keys.Space, key);
        keys.Buffer.Watcher?.Prefetch(keys.Database, key);
    }

    private static void Write(ShardContext context, ReadOnlySpan<byte> key, BulkRecord record)
    {
        if (record.Form == BulkForm.None || context.Keys.IsExpired(record.ExpireAtMs))
        {
            if (context.Keys.Delete(key))
                context.NotifyGeneric("del"u8, key);
            return;
        }
        if (record.Form == BulkForm.String)
        {
            context.Keys.Replace(key, record.Body, record.ExpireAtMs);
        }
        else if (record.Form == BulkForm.Rdb)
        {
            var reader = new RdbReader(record.Body, context.ValueBytesMax, context);
            var type = (RdbType)reader.ReadByte();
            DumpCommands.RestoreValue(context, key, type, reader, record.ExpireAtMs);
        }
        else if (!Append(context, key, record))
        {
            return;
        }
        context.NotifyGeneric("restore"u8, key);
    }

    /// <summary>Returns true if the piece has completed its collection.</summary>
    private static bool Append(ShardContext context, ReadOnlySpan<byte> key, BulkRecord record)
    {
        var piece = new CollectionPiece(record.Body);
        var collection = piece.Start == 0
            ? context.Create(key, KeyType.Unfinished) : context.Open(key, KeyType.Unfinished);
        CommandException.ThrowIf(
            collection.EntryCount != piece.Start, "ERR the earlier part of the value has been deleted or changed");
        try
        {
            piece.AppendTo(collection);
        }
        catch (CommandException)
        {
            // The stored head no longer matches the pages.
            if (collection.Exists)
                context.Keys.DeleteRecord(context.Keys.Space, key);
            collection.Abandon(key);
            throw;
        }
        if (!collection.Exists)
            context.Keys.Delete(key);
        var isComplete = collection.Type != KeyType.Unfinished;
        collection.ExpireAtMs = record.ExpireAtMs;
        collection.Save(key, []);
        return isComplete;
    }

    /// <summary>SHARDSTORE.COMPARE key record [key record ...] replies with the keys that are missing or differ.
    /// </summary>
    private static void Compare(ReadContext context, ArgumentList arguments)
    {
        CommandException.ThrowIf(arguments.Count % 2 == 0);
        var (start, count) = (context.Reply.Length, 0);
        for (var i = 1; i < arguments.Count; i += 2)
        {
            context.Keys.Budget.Charge(WorkBudget.Element + arguments.LengthOf(i + 1));
            if (!Matches(context, arguments[i], BulkRecord.Parse(arguments[i + 1])))
            {
                context.Reply.WriteInteger(i / 2);
                count++;
            }
            context.EndCommand();
        }
        context.Reply.InsertArrayHeader(start, count);
    }

    private static bool Matches(ReadContext context, ReadOnlySpan<byte> key, BulkRecord record)
    {
        CommandException.ThrowIf(record.Form == BulkForm.Rdb, "ERR a value in the RDB format cannot be compared");
        var stored = context.Keys.Record;
        if (!context.Keys.TryRead(key) || stored.Type == KeyType.Unfinished)
            return false;
        if (record.Form == BulkForm.None || stored.ExpireAtMs != record.ExpireAtMs)
            return record.Form == BulkForm.None;
        if (record.Form == BulkForm.Piece && stored.Type != KeyType.String)
            return new CollectionPiece(record.Body).IsPartOf(context.OpenLastRead(key));
        return record.Form == BulkForm.String && stored.IsString
            && StringValue.OfLastRead(context, key) is var value
            && value.Length == record.Body.Length && value.ReadAll().SequenceEqual(record.Body);
    }
}
