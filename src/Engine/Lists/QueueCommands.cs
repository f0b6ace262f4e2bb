using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>The commands that push and pop at the ends of a list.</summary>
internal static class QueueCommands
{
    public static CommandSpec[] All =>
    [
        Write("lpush", -3, Fast | Grows, (c, a) => Push(c, a, isRight: false), "Prepend elements to a list"),
        Write("rpush", -3, Fast | Grows, (c, a) => Push(c, a, isRight: true), "Append elements to a list"),
        Write("lpushx", -3, Fast | Grows, (c, a) => Push(c, a, isRight: false, mustExist: true),
            "Prepend elements to a list only if it exists"),
        Write("rpushx", -3, Fast | Grows, (c, a) => Push(c, a, isRight: true, mustExist: true),
            "Append elements to a list only if it exists"),
        ReadWrite("lpop", -2, Fast, (c, a) => Pop(c, a, isRight: false), "Remove and return the first elements"),
        ReadWrite("rpop", -2, Fast, (c, a) => Pop(c, a, isRight: true), "Remove and return the last elements"),
        Write("lmpop", -4, Slow, (c, a) => PopFirst(c, a.Slice(1)), "Pop elements from the first list that exists")
            .On(KeysCountedAt(1, KeyPermissions.All)),
        Write("lmove", 5, Grows, (c, a) => Move(c, a[1], a[2], IsRight(a[3]), IsRight(a[4])),
            "Move an element from one list to another").On(Key(1, KeyPermissions.All), Key(2, KeyPermissions.Write)),
        Write("rpoplpush", 3, Grows, (c, a) => Move(c, a[1], a[2], fromRight: true, toRight: false),
            "Move the last element of a list to the front of another")
            .On(Key(1, KeyPermissions.All), Key(2, KeyPermissions.Write)),
    ];

    public static bool IsRight(ReadOnlySpan<byte> word) =>
        Token.Is(word, "RIGHT"u8) || (Token.Is(word, "LEFT"u8) ? false : throw new CommandException());

    public static ReadOnlySpan<byte> PushEvent(bool isRight) => isRight ? "rpush"u8 : "lpush"u8;

    /// <summary>Removes elements and writes them to the reply, without a header.</summary>
    public static void Pop(ShardContext context, Collection list, ReadOnlySpan<byte> key, bool isRight, long count)
    {
        var range = new RankRange(0, list.Count, isRight).Limit(0, count);
        for (long i = 0; i < range.Count; i++)
            context.WriteElement(list.Elements[range[i]].Value);
        list.Elements.RemoveRange(range.Start, range.Count);
        if (range.Count > 0)
            list.Save(key, PopEvent(isRight));
    }

    /// <summary>LMPOP, whose arguments begin at numkeys.</summary>
    public static void PopFirst(ShardContext context, ArgumentList arguments)
    {
        var pop = new MultiPop(arguments, "LEFT"u8, "RIGHT"u8);
        if (pop.OpenFirst(context, KeyType.List, out var key) is not { } list)
            return;
        context.Reply.WriteArrayHeader((int)Math.Min(pop.Count, list.Count));
        Pop(context, list, key, pop.IsFromBack, pop.Count);
    }

    public static void Move(
        ShardContext context, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool fromRight, bool toRight)
    {
        if (context.Open(from, KeyType.List) is not { Exists: true } source)
        {
            context.Reply.WriteNull();
            return;
        }
        var target = from.SequenceEqual(to) ? source : context.Open(to, KeyType.List);
        var rank = fromRight ? source.Count - 1 : 0;
        var element = context.Scratch(source.Elements[rank].Value.Length);
        source.Elements[rank].Value.CopyTo(element);
        source.Elements.RemoveRange(rank, 1);
        target.Elements.InsertAt(toRight ? target.Count : 0, element);
        target.Save(to, PushEvent(toRight));
        source.Save(from, PopEvent(fromRight));
        context.Reply.WriteBulk(element);
    }

    private static void Push(ShardContext context, ArgumentList arguments, bool isRight, bool mustExist = false)
    {
        var list = context.Open(arguments[1], KeyType.List);
        if (list.Exists || !mustExist)
        {
            for (var i = 2; i < arguments.Count; i++)
                list.Elements.InsertAt(isRight ? list.Count : 0, arguments[i]);
            list.Save(arguments[1], PushEvent(isRight));
        }
        context.Reply.WriteInteger(list.Count);
    }

    private static void Pop(ShardContext context, ArgumentList arguments, bool isRight)
    {
        if (arguments.Count > 3)
            throw new CommandException(RespErrorText.WrongArity(isRight ? "rpop" : "lpop"));
        var hasCount = arguments.Count == 3;
        var count = hasCount ? Token.Integer(arguments[2], min: 0, RespErrorText.NotPositive) : 1;
        var list = context.Open(arguments[1], KeyType.List);
        if (hasCount && list.Exists)
            context.Reply.WriteArrayHeader((int)Math.Min(count, list.Count));
        else if (hasCount)
            context.Reply.WriteNullArray();
        else if (!list.Exists)
            context.Reply.WriteNull();
        Pop(context, list, arguments[1], isRight, count);
    }

    private static ReadOnlySpan<byte> PopEvent(bool isRight) => isRight ? "rpop"u8 : "lpop"u8;
}
