using ShardStore.Resp;
using ShardStore.Storage.Files;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>The commands on sets. A set is one tree of <see cref="MemberKey"/>s with empty values.</summary>
internal static class SetCommands
{
    public static CommandSpec[] All =>
    [
        Write("sadd", -3, Fast | Grows, (c, a) => Change(c, a, adds: true), "Add members to a set"),
        Write("srem", -3, Fast, (c, a) => Change(c, a, adds: false), "Remove members from a set"),
        ReadWrite("spop", -2, Fast, Pop, "Remove and return random members of a set"),
        Write("smove", 4, Fast, Move, "Move a member from one set to another")
            .On(Key(1, KeyPermissions.All), Key(2, KeyPermissions.Write)),
        Inspect("scard", 2, (c, a) => c.Reply.WriteInteger(c.Open(a[1], KeyType.Set).Count), "Count a set's members"),
        Inspect("sismember", 3, WriteMemberships, "Check whether a set contains a member"),
        Read("smismember", -3, Fast, ContainsMany, "Check whether a set contains each of several members"),
        Read("smembers", 2, Slow, (c, a) => WriteAll(c, c.Open(a[1], KeyType.Set)), "Get all members of a set"),
        Read("sscan", -3, Slow, (c, a) => MemberReplies.Scan(c, a, KeyType.Set), "Iterate over the members of a set"),
        Read("srandmember", -2, Slow, (c, a) => MemberReplies.Sample(c, a, KeyType.Set, []),
            "Get random members of a set"),
        Read("sintercard", -3, Slow, CountIntersection, "Count the members of the intersection of sets")
            .On(KeysCountedAt(1, KeyPermissions.Read)),
        .. Combining("sunion", SetOperation.Union, "union"),
        .. Combining("sinter", SetOperation.Intersection, "intersection"),
        .. Combining("sdiff", SetOperation.Difference, "difference"),
    ];

    private static CommandSpec[] Combining(string name, SetOperation operation, string noun)
    {
        var eventName = System.Text.Encoding.ASCII.GetBytes(name + "store");
        return
        [
            Read(name, -2, Slow, (c, a) => Combine(c, a, operation), $"Get the {noun} of sets")
                .On(KeysFrom(1, KeyPermissions.Read)),
            Write(name + "store", -3, Grows, (c, a) => Store(c, a, operation, eventName), $"Store the {noun} of sets")
                .On(Key(1, KeyPermissions.Write), KeysFrom(2, KeyPermissions.Read)),
        ];
    }

    private static void Change(ShardContext context, ArgumentList arguments, bool adds)
    {
        var (set, changed) = (context.Open(arguments[1], KeyType.Set), 0);
        for (var i = 2; i < arguments.Count; i++)
        {
            var key = set.KeyOf(arguments[i]);
            changed += (adds ? set.Elements.Set(key, []) : set.Elements.Remove(key)) ? 1 : 0;
        }
        if (changed > 0)
            set.Save(arguments[1], adds ? "sadd"u8 : "srem"u8);
        context.Reply.WriteInteger(changed);
    }

    private static void Pop(ShardContext context, ArgumentList arguments)
    {
        CommandException.ThrowIf(arguments.Count > 3);
        var wanted = arguments.Count == 3 ? Token.Integer(arguments[2], min: 0, RespErrorText.NotPositive) : 1;
        var set = context.Open(arguments[1], KeyType.Set);
        var count = Math.Min(wanted, set.Count);
        if (arguments.Count == 3)
            context.Reply.WriteSetHeader((int)count);
        else if (count == 0)
            context.Reply.WriteNull();
        if (count == 0)
            return;
        // Only replicated state may go into the seed. The counter makes it differ within one millisecond.
        var seed = ((ulong)context.NowMs << 22) + (ulong)set.Counters[0]++ + Crc32C.Compute(arguments[1]);
        var random = new RandomRanks(seed, set.Count);
        context.Hold(count * sizeof(long));
        var ranks = count == 1 ? stackalloc long[1] : new long[count];
        foreach (ref var rank in ranks)
            context.WriteElement(set.MemberAt(rank = count == 1 ? random.Next() : random.NextDistinct()));
        ranks.Sort();
        for (var i = 0; i < ranks.Length; i++)
            set.Elements.RemoveRange(ranks[i] - i, 1);
        set.Save(arguments[1], "spop"u8);
    }

    private static void Move(ShardContext context, ArgumentList arguments)
    {
        var source = context.Open(arguments[1], KeyType.Set);
        var target = source.Exists && !arguments[1].SequenceEqual(arguments[2])
            ? context.Open(arguments[2], KeyType.Set) : source;
        context.Reply.WriteInteger(source.Contains(arguments[3]) ? 1 : 0);
        if (target == source || !source.Elements.Remove(source.KeyOf(arguments[3])))
            return;
        source.Save(arguments[1], "srem"u8);
        if (target.Elements.Set(target.KeyOf(arguments[3]), []))
            target.Save(arguments[2], "sadd"u8);
    }

    private static void ContainsMany(ReadContext context, ArgumentList arguments)
    {
        context.Reply.WriteArrayHeader(arguments.Count - 2);
        WriteMemberships(context, arguments);
    }

    private static void WriteMemberships(ReadContext context, ArgumentList arguments)
    {
        var set = context.Open(arguments[1], KeyType.Set);
        for (var i = 2; i < arguments.Count; i++)
            context.Reply.WriteInteger(set.Contains(arguments[i]) ? 1 : 0);
    }

    private static void WriteAll(ReadContext context, Collection set)
    {
        context.Reply.WriteSetHeader((int)set.Count);
        new MemberReplies(context, set).WriteAll(members: true, values: false);
    }

    private static void Combine(ReadContext context, ArgumentList arguments, SetOperation operation)
    {
        var (start, count) = (context.Reply.Length, 0);
        for (var result = new SetAlgebra(context, arguments.Slice(1), operation); result.MoveNext(); count++)
            context.WriteElement(result.Member);
        context.Reply.InsertArrayHeader(start, count, isSet: true);
    }

    private static void Store(ShardContext context, ArgumentList arguments, SetOperation operation, byte[] eventName)
    {
        var target = context.Create(arguments[1], KeyType.Set);
        var result = new SetAlgebra(context, arguments.Slice(2), operation);
        while (result.MoveNextInto(target, arguments[1]))
            target.Elements.Set(result.Key, []);
        target.Save(arguments[1], eventName);
        context.Reply.WriteInteger(target.Count);
    }

    private static void CountIntersection(ReadContext context, ArgumentList arguments)
    {
        var keys = Token.Integer(arguments[1], min: 1, "ERR numkeys should be greater than 0");
        CommandException.ThrowIf(keys > arguments.Count - 2, "ERR Number of keys can't be greater than number of args");
        var limit = SetAlgebra.ParseLimit(arguments.Slice(2 + (int)keys));
        var result = new SetAlgebra(context, arguments.Slice(2, (int)keys), SetOperation.Intersection);
        context.Reply.WriteInteger(result.Count(limit));
    }
}
