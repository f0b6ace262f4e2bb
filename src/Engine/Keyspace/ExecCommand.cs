using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Executes a transaction on its shard. The arguments are the number of watched keys, each key with its
/// version, the number of commands, and each command as its argument count and its arguments. A count of 0 is followed
/// by a reply that the connection has already produced.</summary>
public static class ExecCommand
{
    public const string Name = "shardstore.exec";

    /// <summary>Without a bound, a transaction that returns a large value many times would overflow the buffer.
    /// </summary>
    private const int ReplyBytesMax = 512 << 20;

    /// <summary>Replies such as OK or a counter are kept beyond the bound.</summary>
    private const int ShortReplyBytesMax = 128;

    internal static CommandSpec Row => new(Name, -3, CommandFlags.Write | CommandFlags.Internal | CommandFlags.Metered)
    {
        OnShard = (context, arguments) => Run(context, arguments, ReplyBytesMax),
    };

    /// <summary>The reply that crosses the limit is kept, so that any single value can be returned.</summary>
    internal static void Run(ShardContext context, ArgumentList arguments, int replyBytesMax)
    {
        var at = 1;
        if (!WatchesHold(context, arguments, ref at))
        {
            context.Reply.WriteNullArray();
            return;
        }
        using var coalescing = context.Keys.Buffer.Coalesce();
        var commandCount = TakeNumber(arguments, ref at);
        context.Reply.WriteArrayHeader((int)commandCount);
        var reply = context.Reply;
        if (commandCount > 1 && context.Keys.Buffer.Store is { } store)
            Prefetch(store, Databases.KeysOf(context.Keys.Database), arguments);
        for (var i = 0; i < commandCount; i++)
        {
            var start = reply.Length;
            RunNext(context, arguments, ref at);
            if (start <= replyBytesMax || reply.Length - start <= ShortReplyBytesMax)
                continue;
            if (context.IsTentative)
                context.Refuse($"ERR the replies of this transaction exceed {replyBytesMax} bytes");
            reply.Truncate(start);
            reply.WriteError("ERR the command was executed, but its reply was dropped because the replies of this "
                + $"transaction exceed {replyBytesMax} bytes");
        }
    }

    /// <summary>
    /// Does for the first commands of a transaction what <see cref="EntryPrefetch"/> does for an entry.
    /// </summary>
    private static void Prefetch(IKeyValueStore store, KeySpace space, ArgumentList arguments)
    {
        Span<long> keys = stackalloc long[EntryPrefetch.GroupCommands];
        var count = 0;
        for (var queued = new Queued(arguments); count < keys.Length && queued.MoveNext();)
        {
            if (queued.Current.Count > 1)
                keys[count++] = store.PrefetchIndex(space, queued.Current[1]);
        }
        store.PrefetchRecords(keys[..count]);
    }

    private static void RunNext(ShardContext context, ArgumentList arguments, ref int at)
    {
        var count = (int)TakeNumber(arguments, ref at);
        if (count == 0)
        {
            context.Reply.WriteRaw(arguments[at++]);
            return;
        }
        var command = arguments.Slice(at, count);
        at += count;
        var spec = ShardCommands.Table.Resolve(command)!;
        if (spec.IsWrite || !context.Reply.IsUnread || spec.Name == DatabaseCommands.SelectName)
            CommandExecutor.Execute(spec, context, command);
    }

    /// <summary>The watched keys, each followed by its <see cref="KeyVersion"/>.</summary>
    public static ArgumentList Watched(ArgumentList arguments) =>
        arguments.Slice(2, 2 * (int)Token.Integer(arguments[1]));

    /// <summary>Whether any command of the transaction matches.</summary>
    public static bool Any(ArgumentList arguments, Predicate<ArgumentList> matches)
    {
        foreach (var command in new Queued(arguments))
        {
            if (matches(command))
                return true;
        }
        return false;
    }

    /// <summary>Whether all keys that the transaction watches or uses lie in a range.</summary>
    internal static bool StaysIn(ShardRange range, ArgumentList arguments)
    {
        var at = 1;
        for (var left = TakeNumber(arguments, ref at); left > 0; left--, at += 2)
        {
            if (!range.Holds(HashSlot.Of(arguments[at])))
                return false;
        }
        return !Any(arguments, command => !ShardCommands.StaysIn(range, command));
    }

    private static bool WatchesHold(ShardContext context, ArgumentList arguments, ref int at)
    {
        var holds = true;
        for (var left = TakeNumber(arguments, ref at); left > 0; left--)
        {
            var key = arguments[at++];
            holds &= WatchCommand.Holds(context.Keys, key, KeyVersion.Of(TakeNumber(arguments, ref at)));
        }
        return holds;
    }

    private static long TakeNumber(ArgumentList arguments, ref int at)
    {
        if (!Token.TryInteger(arguments[at++], out var number))
            throw new InvalidDataException($"Argument {at - 1} of a transaction is not a number.");
        return number;
    }

    /// <summary>Enumerates the commands of a transaction that run on the shard.</summary>
    internal ref struct Queued(ArgumentList arguments)
    {
        private readonly ArgumentList _arguments = arguments;
        private int _at = 3 + (2 * (int)Token.Integer(arguments[1]));

        public ArgumentList Current { get; private set; }

        public readonly Queued GetEnumerator() => this;

        public bool MoveNext()
        {
            while (_at < _arguments.Count)
            {
                var count = (int)TakeNumber(_arguments, ref _at);
                Current = _arguments.Slice(_at, count);
                _at += Math.Max(count, 1);
                if (count > 0)
                    return true;
            }
            return false;
        }
    }
}
