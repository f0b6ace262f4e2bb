using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Commands that cover all keys of a shard. A node sends them to each shard that it leads.</summary>
public static class WholeShardCommands
{
    /// <summary>Stands for SCAN in a transaction or script, and returns all matching keys as one page.</summary>
    public static ReadOnlySpan<byte> ScanAllName => "shardstore.scanall"u8;

    private const int RandomRecords = 32;
    private const int ScanSliceRecords = 1024;
    private const CommandFlags Read = CommandFlags.ReadOnly | CommandFlags.AllShards;
    private const CommandFlags Write =
        CommandFlags.Write | CommandFlags.Metered | CommandFlags.AllShards | CommandFlags.ArbitraryKeys;
    private const CommandFlags Internal = CommandFlags.ReadOnly | CommandFlags.Internal;

    internal static CommandSpec[] All =>
    [
        new("dbsize", 1, Read | CommandFlags.Fast, "Return the number of keys on this node")
            { OnShard = DbSize, Group = "server", Categories = CommandCategories.Keyspace },
        Flush("flushall", FlushAll, "Remove all keys of the shards this node leads"),
        Flush("flushdb", FlushDatabase, "Remove all keys of the selected database"),
        new("keys", 2, Read, "Find all keys matching the given pattern")
            { OnShard = Keys, Categories = CommandCategories.Dangerous },
        new("randomkey", 1, Read | CommandFlags.ArbitraryKeys, "Return a random key") { OnShard = RandomKey },
        new("shardstore.keycount", 1, Internal) { OnShard = KeyCount },
        new("shardstore.scan", -2, Internal) { OnShard = ScanShard },
        new("shardstore.scanall", -2, Read | Internal) { OnShard = ScanAll, Level = Features.Transactions.Level },
        new("shardstore.slotkeys", 3, Internal) { OnShard = SlotKeys },
    ];

    public static bool IsFlushMode(ArgumentList arguments) =>
        arguments.Count == 1 || (arguments.Count == 2
            && (Token.Is(arguments[1], "SYNC"u8) || Token.Is(arguments[1], "ASYNC"u8)));

    /// <summary>Returns the error for a malformed flush. It must not reach a log, where its arguments are ignored.
    /// </summary>
    public static string? CheckFlush(CommandSpec spec, ArgumentList arguments) =>
        spec.Name is "flushall" or "flushdb" && !IsFlushMode(arguments) ? RespErrorText.Syntax : null;

    private static CommandSpec Flush(string name, Action<ShardContext, ArgumentList> handler, string summary) =>
        new(name, -1, Write, summary)
        {
            OnShard = handler,
            Group = "server",
            Categories = CommandCategories.Keyspace | CommandCategories.Dangerous,
        };

    private static void DbSize(ShardContext context, ArgumentList arguments) =>
        context.Reply.WriteInteger(context.Keys.CountStored()
            + context.Keys.Buffer.CountAddedKeys(context.Keys.Database, context.Keys.Record));

    /// <summary>Returns the numbers of keys and of expiring keys for each database up to the last that has keys. Older
    /// releases have only the first pair. The average TTL of each follows the array, unless it is unknown.</summary>
    private static void KeyCount(ShardContext context, ArgumentList arguments)
    {
        var store = context.Keys.Store;
        List<KeyCounts> counts = [store.CountOf(0)];
        for (var left = store.KeyCount - counts[0].Keys; left > 0; left -= counts[^1].Keys)
            counts.Add(store.CountOf(counts.Count));
        context.Reply.WriteArrayHeader(2 * counts.Count);
        foreach (var (keys, expiring) in counts)
        {
            context.Reply.WriteInteger(keys);
            context.Reply.WriteInteger(expiring);
        }
        if (store is not { ExpiringCount: > 0, IsInMemory: true })
            return;
        var sample = new TtlSample(context.NowMs, counts.Count);
        store.ScanKeys(default, TtlSample.Records, sample);
        for (var database = 0; database < counts.Count; database++)
            context.Reply.WriteInteger(sample.AverageMsOf(database));
    }

    private static void FlushDatabase(ShardContext context, ArgumentList arguments)
    {
        context.Keys.Change(new DatabaseChange(context.Keys.Database, DatabaseChange.None));
        context.Reply.WriteOk();
    }

    private static void FlushAll(ShardContext context, ArgumentList arguments)
    {
        context.Keys.Clear();
        context.Reply.WriteOk();
    }

    /// <summary>Returns the token of the next page, followed by the keys of the page at the given token.</summary>
    private static void ScanShard(ShardContext context, ArgumentList arguments)
    {
        ScanOptions.TryParse(arguments, out var options);
        Token.TryInteger(arguments[1], out var token);
        var collector = new KeyCollector(context.Keys, arguments, options);
        var next = collector.Scan(context.Cursors.Recall((ulong)token), options.Count);
        context.Reply.WriteInteger((long)context.Cursors.Remember(next));
        collector.WriteTo(context.Reply);
    }

    private static void ScanAll(ShardContext context, ArgumentList arguments)
    {
        CommandException.ThrowIf(!Token.TryCursor(arguments[1], out _), RespErrorText.InvalidCursor);
        if (ScanOptions.TryParse(arguments, out var options) is { } error)
            throw new CommandException(error);
        context.Reply.WriteArrayHeader(2);
        context.Reply.WriteBulkInteger(0);
        WriteKeys(context, arguments, options);
    }

    private static void Keys(ShardContext context, ArgumentList arguments) =>
        WriteKeys(context, arguments, new ScanOptions(PatternIndex: 1));

    private static void WriteKeys(ShardContext context, ArgumentList arguments, ScanOptions options)
    {
        context.IsReplyLocal = true;
        var collector = new KeyCollector(context.Keys, arguments, options);
        KeyCursor cursor = default;
        do
        {
            cursor = Collect(context, collector, cursor);
        }
        while (cursor != default);
        collector.WriteTo(context.Reply);
    }

    private static KeyCursor Collect(ShardContext context, KeyCollector collector, KeyCursor cursor)
    {
        var before = collector.Bytes;
        cursor = collector.Scan(cursor, ScanSliceRecords);
        context.HoldBuffer(collector.Bytes - before);
        return cursor;
    }

    /// <summary>One of some records from where the last call stopped: cheap, and every key gets its turn. If that
    /// part holds only expired keys, another is tried.</summary>
    private static void RandomKey(ShardContext context, ArgumentList arguments)
    {
        var collector = new KeyCollector(context.Keys, arguments, new ScanOptions());
        var wraps = 0;
        while (collector.Count == 0 && wraps < 2)
        {
            context.RandomCursor = collector.Scan(context.RandomCursor, RandomRecords);
            wraps += context.RandomCursor == default ? 1 : 0;
        }
        collector.WriteOne(context.Reply, context.Random);
    }

    private static void SlotKeys(ShardContext context, ArgumentList arguments)
    {
        Token.TryInteger(arguments[1], out var slot);
        Token.TryInteger(arguments[2], out var countMax);
        var collector = new KeyCollector(context.Keys, arguments, new ScanOptions()) { Slot = (int)slot };
        KeyCursor cursor = default;
        do
        {
            cursor = Collect(context, collector, cursor);
        }
        while (cursor != default && collector.Count < countMax);
        collector.WriteTo(context.Reply, (int)Math.Min(countMax, int.MaxValue));
    }
}
