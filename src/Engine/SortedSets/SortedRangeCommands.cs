using System.Text;
using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>The commands that read, count, store or remove a range of a sorted set.</summary>
internal static class SortedRangeCommands
{
    public static CommandSpec[] All =>
    [
        Listing("zrange", new(kind: null, isReversed: null), "Get a range of members by rank, score or name"),
        Listing("zrevrange", new(RangeKind.Rank, isReversed: true), "Get members by rank, in descending order"),
        Listing("zrangebyscore", new(RangeKind.Score, isReversed: false), "Get members by score"),
        Listing("zrevrangebyscore", new(RangeKind.Score, isReversed: true), "Get members by descending score"),
        Listing("zrangebylex", new(RangeKind.Lex, isReversed: false), "Get members by name"),
        Listing("zrevrangebylex", new(RangeKind.Lex, isReversed: true), "Get members by name, in descending order"),
        Read("zcount", 4, Fast, (c, a) => Count(c, a, RangeKind.Score), "Count the members in a range of scores"),
        Read("zlexcount", 4, Fast, (c, a) => Count(c, a, RangeKind.Lex), "Count the members in a range of names"),
        Removing("zremrangebyrank", RangeKind.Rank, "Remove the members in a range of ranks"),
        Removing("zremrangebyscore", RangeKind.Score, "Remove the members in a range of scores"),
        Removing("zremrangebylex", RangeKind.Lex, "Remove the members in a range of names"),
        Write("zrangestore", -5, Grows, Store, "Store a range of a sorted set in another key")
            .On(Key(1, KeyPermissions.Write), Key(2, KeyPermissions.Read)),
    ];

    private static CommandSpec Listing(string name, RangeQuery query, string summary) =>
        Read(name, -4, Slow, (context, arguments) => List(context, arguments, query), summary);

    private static CommandSpec Removing(string name, RangeKind kind, string summary)
    {
        var eventName = Encoding.ASCII.GetBytes(name);
        return Write(name, 4, Slow, (context, arguments) => Remove(context, arguments, kind, eventName), summary);
    }

    private static void List(ReadContext context, ArgumentList arguments, RangeQuery query)
    {
        var (members, range) = query.Run(context, arguments.Slice(1));
        var reply = new ScoredReply(context, query.WithScores);
        reply.WriteHeader(range.Count);
        reply.Write(members, range);
    }

    private static void Count(ReadContext context, ArgumentList arguments, RangeKind kind)
    {
        var (_, range) = new RangeQuery(kind, isReversed: false).Run(context, arguments.Slice(1));
        context.Reply.WriteInteger(range.Count);
    }

    private static void Remove(ShardContext context, ArgumentList arguments, RangeKind kind, byte[] eventName)
    {
        var (members, range) = new RangeQuery(kind, isReversed: false).Run(context, arguments.Slice(1));
        members.Remove(range);
        if (range.Count > 0)
            members.Collection.Save(arguments[1], eventName);
        context.Reply.WriteInteger(range.Count);
    }

    private static void Store(ShardContext context, ArgumentList arguments)
    {
        var query = new RangeQuery(kind: null, isReversed: null);
        var (source, range) = query.Run(context, arguments.Slice(2), stores: true);
        var target = new ScoredMembers(context.Create(arguments[1], KeyType.SortedSet));
        for (long i = 0; i < range.Count; i++)
            target.Set(source.MemberAt(range[i]), source.ScoreAt(range[i]));
        target.Collection.Save(arguments[1], "zrangestore"u8);
        context.Reply.WriteInteger(range.Count);
    }
}
