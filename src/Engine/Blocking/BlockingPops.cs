using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>The blocking forms of the pops from lists and sorted sets.</summary>
internal static class BlockingPops
{
    public const string NegativeTimeout = "ERR timeout is negative";

    public static CommandSpec[] OfLists =>
    [
        PopOne("blpop", KeyType.List, isFromBack: false, "Pop the first element of a list, or wait for one"),
        PopOne("brpop", KeyType.List, isFromBack: true, "Pop the last element of a list, or wait for one"),
        PopMany("blmpop", KeyType.List, QueueCommands.PopFirst, "Pop elements from a list, or wait for some"),
        Move("blmove", 6, a => (QueueCommands.IsRight(a[3]), QueueCommands.IsRight(a[4])),
            "Move an element from one list to another, or wait for one"),
        Move("brpoplpush", 4, _ => (true, false), "Move a list's last element to another list, or wait for one"),
    ];

    public static CommandSpec[] OfSortedSets =>
    [
        PopOne("bzpopmin", KeyType.SortedSet, isFromBack: false, "Pop the lowest member, or wait for one"),
        PopOne("bzpopmax", KeyType.SortedSet, isFromBack: true, "Pop the highest member, or wait for one"),
        PopMany("bzmpop", KeyType.SortedSet, SortedSetCommands.PopFirst, "Pop members, or wait for some"),
    ];

    /// <summary>key ... timeout</summary>
    private static BlockingCommand PopOne(string name, KeyType type, bool isFromBack, string summary) => Waiting(
        Write(name, -3, type == KeyType.List ? Slow : Fast, (c, a) => PopFirst(c, a, type, isFromBack), summary)
            .On(Key(1, KeyPermissions.All) with { Last = -2 }),
        (a, level) => new WaitPlan(type, 1, a.Count - 2, TimeoutMs(a[^1], level)) { PopsFromBack = isFromBack });

    /// <summary>timeout numkeys key ... end [COUNT count]</summary>
    private static BlockingCommand PopMany(
        string name, KeyType type, Action<ShardContext, ArgumentList> popFirst, string summary) => Waiting(
        Write(name, -5, Slow, (c, a) => popFirst(c, a.Slice(2)), summary).On(KeysCountedAt(2, KeyPermissions.All)),
        (a, level) =>
        {
            var pop = type == KeyType.List
                ? new MultiPop(a.Slice(2), "LEFT"u8, "RIGHT"u8) : new MultiPop(a.Slice(2), "MIN"u8, "MAX"u8);
            return new WaitPlan(type, 3, pop.Keys.Count, TimeoutMs(a[1], level)) { PopsFromBack = pop.IsFromBack };
        });

    /// <summary>source destination [from to] timeout</summary>
    private static BlockingCommand Move(
        string name, int arity, Func<ArgumentList, (bool From, bool To)> isRight, string summary) => Waiting(
        Write(name, arity, Grows, (c, a) => QueueCommands.Move(c, a[1], a[2], isRight(a).From, isRight(a).To), summary)
            .On(Key(1, KeyPermissions.All), Key(2, KeyPermissions.Write)),
        (a, level) =>
        {
            _ = isRight(a);
            return new WaitPlan(KeyType.List, 1, 1, TimeoutMs(a[^1], level));
        });

    /// <summary>An attempt makes the plan too, so that an invalid timeout is also an error in a transaction.</summary>
    private static BlockingCommand Waiting(CommandSpec row, Func<ArgumentList, int, WaitPlan?> plan) =>
        new(row, arguments => plan(arguments, CommandLevel.Current))
        {
            OnShard = (context, arguments) =>
            {
                _ = plan(arguments, context.Level);
                row.OnShard!(context, arguments);
            },
        };

    private static void PopFirst(ShardContext context, ArgumentList arguments, KeyType type, bool isFromBack)
    {
        for (var i = 1; i < arguments.Count - 1; i++)
        {
            context.CloseCollections();
            if (context.Open(arguments[i], type) is not { Exists: true } collection)
                continue;
            context.Reply.WriteArrayHeader(type == KeyType.List ? 2 : 3);
            context.Reply.WriteBulk(arguments[i]);
            var scored = new ScoredReply(context, withScores: true) { IsNested = false };
            if (type == KeyType.List)
                QueueCommands.Pop(context, collection, arguments[i], isFromBack, count: 1);
            else
                SortedSetCommands.Pop(scored, new ScoredMembers(collection), arguments[i], isFromBack, count: 1);
            return;
        }
        context.Reply.WriteNullArray();
    }

    private static long TimeoutMs(ReadOnlySpan<byte> seconds, int level)
    {
        var readsHexadecimal = Features.NumberSyntax.IsEnabledAt(level);
        var isNumber = FloatText.TryParse(seconds, readsHexadecimal, out var value, out var isOutOfRange);
        CommandException.ThrowIf(
            !isNumber || (isOutOfRange && value != 0), "ERR timeout is not a float or out of range");
        // A tiny timeout must not become 0, which means no limit.
        var ms = isOutOfRange && double.IsPositive(value) ? 1 : Math.Ceiling(value * 1000);
        CommandException.ThrowIf(ms < 0, NegativeTimeout);
        CommandException.ThrowIf(ms >= long.MaxValue, "ERR timeout is out of range");
        return (long)ms;
    }
}
