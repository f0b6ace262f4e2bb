using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>SORT and SORT_RO. As in Redis Cluster, BY and GET cannot refer to other keys.</summary>
internal static class SortCommand
{
    private const CommandCategories Categories =
        CommandCategories.List | CommandCategories.Set | CommandCategories.SortedSet | CommandCategories.Dangerous;

    private static readonly KeySpec s_destination = new(2, KeyPermissions.Write) { Keyword = "STORE"u8.ToArray() };

    public static CommandSpec[] All =>
    [
        Write("sort", -2, Grows, (c, a) => Run(c, a, mayStore: true), "Sort a list, set or sorted set")
            .On(KeySpec.Key(1, KeyPermissions.Read), s_destination) with { Categories = Categories },
        Read("sort_ro", -2, Slow, (c, a) => Run(c, a, mayStore: false), "Sort a list, set or sorted set without STORE")
            with { Categories = Categories },
    ];

    private static void Run(ReadContext context, ArgumentList arguments, bool mayStore)
    {
        var options = Parse(arguments, mayStore);
        var source = context.Open(arguments[1], KeyType.List, KeyType.Set, KeyType.SortedSet);
        if (options is { KeepsOrder: true, Destination: > 0 } && source.Type == KeyType.Set)
            options = options with { KeepsOrder = false, IsAlphabetic = true };
        var sorted = options.KeepsOrder ? null : Sort(context, source, options.IsAlphabetic);
        var range = new RankRange(0, source.Count, options.Descends).Limit(Math.Max(0, options.Offset), options.Count);
        var target = options.Destination == 0 ? null : context.Create(arguments[options.Destination], KeyType.List);
        if (target is null)
            context.Reply.WriteArrayHeader((int)range.Count);
        else
            context.Reply.WriteInteger(range.Count);
        for (long i = 0; i < range.Count; i++)
        {
            var element = sorted is null ? ElementAt(source, range[i]) : sorted[(int)range[i]].Bytes;
            if (target is null)
                context.WriteElement(element);
            else
                target.Elements.InsertAt(i, element);
        }
        target?.Save(arguments[options.Destination], "sortstore"u8);
    }

    private static List<ScoredElement> Sort(ReadContext context, Collection source, bool isAlphabetic)
    {
        List<ScoredElement> sorted = [];
        for (long rank = 0; rank < source.Count; rank++)
        {
            var element = ElementAt(source, rank);
            var score = isAlphabetic || element.IsEmpty ? 0 : Score.Parse(
                element.TrimStart((byte)' '), context.Level, "ERR One or more scores can't be converted into double");
            sorted.Add(ScoredElement.Hold(context, score, element));
        }
        sorted.Sort();
        return sorted;
    }

    private static ReadOnlySpan<byte> ElementAt(Collection source, long rank) => source.Type switch
    {
        KeyType.List => source.Elements[rank].Value,
        KeyType.Set => source.MemberAt(rank),
        _ => new ScoredMembers(source).MemberAt(rank),
    };

    private static Options Parse(ArgumentList arguments, bool mayStore)
    {
        var options = new Options { Count = -1 };
        for (var i = 2; i < arguments.Count; i++)
        {
            var word = arguments[i];
            var following = arguments.Count - 1 - i;
            if (Token.Is(word, "ASC"u8) || Token.Is(word, "DESC"u8))
                options.Descends = Token.Is(word, "DESC"u8);
            else if (Token.Is(word, "ALPHA"u8))
                options.IsAlphabetic = true;
            else if (following >= 2 && Token.Is(word, "LIMIT"u8))
                (options.Offset, options.Count) = (Token.Integer(arguments[++i]), Token.Integer(arguments[++i]));
            else if (following >= 1 && Token.Is(word, "BY"u8) && !arguments[++i].Contains((byte)'*'))
                options.KeepsOrder = true;
            else if (following >= 1 && Token.Is(word, "BY"u8))
                throw new CommandException("ERR BY option of SORT denied in Cluster mode.") { IsRestriction = true };
            else if (following >= 1 && Token.Is(word, "GET"u8))
                throw new CommandException("ERR GET option of SORT denied in Cluster mode.") { IsRestriction = true };
            // Only the key that routing and access control have seen may be written.
            else if (mayStore && s_destination.Find(arguments).Start == i + 1)
                options.Destination = ++i;
            else
                throw new CommandException();
        }
        return options;
    }

    private record struct Options(bool Descends, bool IsAlphabetic, bool KeepsOrder, long Offset, long Count)
    {
        /// <summary>The index of the key after STORE, or 0.</summary>
        public int Destination { get; set; }
    }
}
