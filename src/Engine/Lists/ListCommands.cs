using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that find list elements by index or value. A list is one tree without keys.</summary>
internal static class ListCommands
{
    public static CommandSpec[] All =>
    [
        Inspect("llen", 2, (c, a) => c.Reply.WriteInteger(c.Open(a[1], KeyType.List).Count), "Get a list's length"),
        Read("lindex", 3, Slow, Get, "Get the element at an index"),
        Read("lrange", 4, Slow, GetRange, "Get a range of elements"),
        Read("lpos", -3, Slow, Search, "Find the indexes of an element"),
        Write("lset", 4, Grows, Set, "Replace the element at an index"),
        Write("linsert", 5, Grows, Insert, "Insert an element before or after another"),
        Write("lrem", 4, Slow, Remove, "Remove occurrences of an element"),
        Write("ltrim", 4, Slow, Trim, "Remove the elements outside a range"),
    ];

    private static bool TryRank(Collection list, ReadOnlySpan<byte> index, out long rank)
    {
        rank = Token.Integer(index);
        rank += rank < 0 ? list.Count : 0;
        return rank >= 0 && rank < list.Count;
    }

    private static Collection OpenRange(ReadContext context, ArgumentList arguments, out RankRange range)
    {
        var (first, last) = (Token.Integer(arguments[2]), Token.Integer(arguments[3]));
        var list = context.Open(arguments[1], KeyType.List);
        range = new RankRange(0, list.Count).ByIndexes(first, last);
        return list;
    }

    private static void Get(ReadContext context, ArgumentList arguments)
    {
        var list = context.Open(arguments[1], KeyType.List);
        if (list.Exists && TryRank(list, arguments[2], out var rank))
            context.WriteElement(list.Elements[rank].Value);
        else
            context.Reply.WriteNull();
    }

    private static void GetRange(ReadContext context, ArgumentList arguments)
    {
        var elements = OpenRange(context, arguments, out var range).Elements;
        context.Reply.WriteArrayHeader((int)range.Count);
        for (long i = 0; i < range.Count; i++)
            context.WriteElement(elements[range[i]].Value);
    }

    private static void Search(ReadContext context, ArgumentList arguments)
    {
        var (occurrence, count, lengthMax) = ParseSearch(arguments.Slice(3));
        var list = context.Open(arguments[1], KeyType.List);
        var range = new RankRange(0, list.Count, occurrence < 0).Limit(0, lengthMax == 0 ? -1 : lengthMax);
        var (start, skipped, found) = (context.Reply.Length, Math.Abs(occurrence) - 1, 0);
        for (long i = 0; i < range.Count && (count == 0 || found < (count ?? 1)); i++)
        {
            if (!list.Elements[range[i]].HasValue(arguments[2]) || skipped-- > 0)
                continue;
            context.Hold(sizeof(long));
            context.Reply.WriteInteger(range[i]);
            found++;
        }
        if (count is not null)
            context.Reply.InsertArrayHeader(start, found);
        else if (found == 0)
            context.Reply.WriteNull();
    }

    private static (long Occurrence, long? Count, long LengthMax) ParseSearch(ArgumentList options)
    {
        (long Occurrence, long? Count, long LengthMax) search = (1, null, 0);
        for (var i = 0; i < options.Count; i += 2)
        {
            CommandException.ThrowIf(i + 1 == options.Count);
            if (Token.Is(options[i], "RANK"u8))
                search.Occurrence = Token.Integer(options[i + 1], min: -long.MaxValue);
            else if (Token.Is(options[i], "COUNT"u8))
                search.Count = Token.Integer(options[i + 1], min: 0, "ERR COUNT can't be negative");
            else if (Token.Is(options[i], "MAXLEN"u8))
                search.LengthMax = Token.Integer(options[i + 1], min: 0, "ERR MAXLEN can't be negative");
            else
                throw new CommandException();
            CommandException.ThrowIf(search.Occurrence == 0, "ERR RANK can't be zero: use 1 to start from the first "
                + "match, 2 from the second ... or use negative to start from the end of the list");
        }
        return search;
    }

    private static void Set(ShardContext context, ArgumentList arguments)
    {
        var list = context.Open(arguments[1], KeyType.List);
        CommandException.ThrowIf(!list.Exists, RespErrorText.NoSuchKey);
        CommandException.ThrowIf(!TryRank(list, arguments[2], out var rank), "ERR index out of range");
        list.Elements.ReplaceAt(rank, arguments[3]);
        list.Save(arguments[1], "lset"u8);
        context.Reply.WriteOk();
    }

    private static void Insert(ShardContext context, ArgumentList arguments)
    {
        var isAfter = Token.Is(arguments[2], "AFTER"u8);
        CommandException.ThrowIf(!isAfter && !Token.Is(arguments[2], "BEFORE"u8));
        var list = context.Open(arguments[1], KeyType.List);
        for (long rank = 0; rank < list.Count; rank++)
        {
            if (!list.Elements[rank].HasValue(arguments[3]))
                continue;
            list.Elements.InsertAt(isAfter ? rank + 1 : rank, arguments[4]);
            list.Save(arguments[1], "linsert"u8);
            context.Reply.WriteInteger(list.Count);
            return;
        }
        context.Reply.WriteInteger(list.Exists ? -1 : 0);
    }

    private static void Remove(ShardContext context, ArgumentList arguments)
    {
        var count = Token.Integer(arguments[2]);
        var wanted = count is 0 or long.MinValue ? long.MaxValue : Math.Abs(count);
        var list = context.Open(arguments[1], KeyType.List);
        long removed = 0;
        for (long kept = 0; kept < list.Count && removed < wanted;)
        {
            var rank = count < 0 ? list.Count - 1 - kept : kept;
            if (!list.Elements[rank].HasValue(arguments[3]))
            {
                kept++;
                continue;
            }
            list.Elements.RemoveRange(rank, 1);
            removed++;
        }
        if (removed > 0)
            list.Save(arguments[1], "lrem"u8);
        context.Reply.WriteInteger(removed);
    }

    private static void Trim(ShardContext context, ArgumentList arguments)
    {
        var list = OpenRange(context, arguments, out var kept);
        var isChange = kept.Count < list.Count;
        list.Elements.RemoveRange(0, kept.Start);
        list.Elements.RemoveRange(kept.Count, list.Count - kept.Count);
        if (list.Exists)
            list.Save(arguments[1], "ltrim"u8, isChange);
        context.Reply.WriteOk();
    }
}
