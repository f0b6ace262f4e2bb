using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>SORT and SORT_RO. BY and GET can refer to any key, so they work only in a transaction across shards.
/// </summary>
public static class SortCommand
{
    private const CommandCategories Categories =
        CommandCategories.List | CommandCategories.Set | CommandCategories.SortedSet | CommandCategories.Dangerous;

    private static readonly KeySpec s_destination = new(2, KeyPermissions.Write) { Keyword = "STORE"u8.ToArray() };

    internal static CommandSpec[] All =>
    [
        Write("sort", -2, Grows, (c, a) => Run(c, a, mayStore: true), "Sort a list, set or sorted set")
            .On(KeySpec.Key(1, KeyPermissions.Read), s_destination) with { Categories = Categories },
        Read("sort_ro", -2, Slow, (c, a) => Run(c, a, mayStore: false), "Sort a list, set or sorted set without STORE")
            with { Categories = Categories },
    ];

    /// <summary>Whether a command of any kind reads keys through patterns.</summary>
    public static bool HasPatterns(CommandSpec spec, ArgumentList arguments)
    {
        for (var i = 2; spec.Name is "sort" or "sort_ro" && i + 1 < arguments.Count; i++)
        {
            var word = arguments[i];
            if (Token.Is(word, "GET"u8) || (Token.Is(word, "BY"u8) && arguments[i + 1].Contains((byte)'*')))
                return true;
        }
        return false;
    }

    private static void Run(ReadContext context, ArgumentList arguments, bool mayStore)
    {
        var options = Parse(arguments, mayStore, hasAllKeys: context.Keys is Keyspace { Transaction: not null });
        var source = context.Open(arguments[1], KeyType.List, KeyType.Set, KeyType.SortedSet);
        // Redis does not let the arbitrary order of a set reach a key or a script.
        if (options.KeepsOrder && source.Type == KeyType.Set
            && (options.Destination > 0 || context is ShardContext { ScriptRun: not null }))
            options = options with { KeepsOrder = false, IsAlphabetic = true, By = 0 };
        var range = new RankRange(0, source.Count, options.Descends).Limit(Math.Max(0, options.Offset), options.Count);
        var sorted = options.KeepsOrder ? null
            : options.By == 0 ? Sort(context, source, options.IsAlphabetic)
            : SortBy(context, source, arguments[options.By], options.IsAlphabetic);
        var values = options.Gets is null ? null : new List<byte[]?>();
        foreach (var element in options.Gets is null ? [] : Hold(context, source, range, sorted))
        {
            foreach (var get in options.Gets!)
                values!.Add(SortPattern.Find(context, arguments[get], element));
        }
        var count = values?.Count ?? range.Count;
        var target = options.Destination == 0 ? null : context.Create(arguments[options.Destination], KeyType.List);
        if (target is null)
            context.Reply.WriteArrayHeader((int)count);
        else
            context.Reply.WriteInteger(count);
        for (long i = 0; i < count; i++)
        {
            var element = values is not null ? values[(int)i]
                : sorted is null ? ElementAt(source, range[i]) : sorted[(int)range[i]].Bytes;
            if (target is not null)
                target.Elements.InsertAt(i, element);
            else if (values is not null && values[(int)i] is null)
                context.Reply.WriteNull();
            else
                context.WriteElement(element);
        }
        target?.Save(arguments[options.Destination], "sortstore"u8);
    }

    private static List<ScoredElement> Sort(ReadContext context, Collection source, bool isAlphabetic)
    {
        List<ScoredElement> sorted = [];
        for (long rank = 0; rank < source.Count; rank++)
        {
            var element = ElementAt(source, rank);
            sorted.Add(ScoredElement.Hold(context, isAlphabetic ? 0 : ScoreOf(context, element), element));
        }
        sorted.Sort();
        return sorted;
    }

    /// <summary>A missing weight counts as 0, or comes before all texts.</summary>
    private static List<ScoredElement> SortBy(
        ReadContext context, Collection source, ReadOnlySpan<byte> pattern, bool isAlphabetic)
    {
        List<(ScoredElement Weight, ScoredElement Element)> weighted = [];
        foreach (var element in Hold(context, source, new RankRange(0, source.Count, false), sorted: null))
        {
            var weight = SortPattern.Find(context, pattern, element);
            weighted.Add((
                isAlphabetic ? new(weight is null ? 0 : 1, weight ?? []) : new(ScoreOf(context, weight), element),
                new(0, element)));
        }
        return [.. weighted.OrderBy(static each => each.Weight).Select(static each => each.Element)];
    }

    /// <summary>Copies the elements, because looking up a pattern closes the source.</summary>
    private static List<byte[]> Hold(
        ReadContext context, Collection source, RankRange range, List<ScoredElement>? sorted)
    {
        List<byte[]> held = [];
        for (long i = 0; i < range.Count; i++)
            held.Add((sorted?[(int)range[i]] ?? ScoredElement.Hold(context, 0, ElementAt(source, range[i]))).Bytes);
        return held;
    }

    private static double ScoreOf(ReadContext context, ReadOnlySpan<byte> text) => text.IsEmpty ? 0 : Score.Parse(
        text.TrimStart((byte)' '), context.Level, "ERR One or more scores can't be converted into double");

    private static ReadOnlySpan<byte> ElementAt(Collection source, long rank) => source.Type switch
    {
        KeyType.List => source.Elements[rank].Value,
        KeyType.Set => source.MemberAt(rank),
        _ => new ScoredMembers(source).MemberAt(rank),
    };

    private static Options Parse(ArgumentList arguments, bool mayStore, bool hasAllKeys)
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
                options.By = hasAllKeys ? i : throw Denied("BY");
            else if (following >= 1 && Token.Is(word, "GET"u8))
                (options.Gets ??= []).Add(hasAllKeys ? ++i : throw Denied("GET"));
            // Only the key that routing and access control have seen may be written.
            else if (mayStore && s_destination.Find(arguments).Start == i + 1)
                options.Destination = ++i;
            else
                throw new CommandException();
        }
        return options;
    }

    private static CommandException Denied(string option) =>
        new($"ERR {option} option of SORT denied in Cluster mode.") { IsRestriction = true };

    private record struct Options(bool Descends, bool IsAlphabetic, bool KeepsOrder, long Offset, long Count)
    {
        /// <summary>The index of the key after STORE, or 0.</summary>
        public int Destination { get; set; }

        // These are indexes of patterns.
        public int By { get; set; }
        public List<int>? Gets { get; set; }
    }
}

/// <summary>The patterns of BY and GET: # is the element, key* a string, and key*->field the field of a hash.</summary>
internal static class SortPattern
{
    public static byte[]? Find(ReadContext context, ReadOnlySpan<byte> pattern, byte[] element)
    {
        context.Hold(0);
        if (pattern.IndexOf((byte)'*') is not (>= 0 and var star))
            return pattern is [(byte)'#'] ? element : null;
        var suffix = pattern[(star + 1)..];
        var field = suffix.IndexOf("->"u8) is >= 0 and var arrow ? suffix[(arrow + 2)..] : [];
        byte[] key = [.. pattern[..star], .. element, .. field.IsEmpty ? suffix : suffix[..^(field.Length + 2)]];
        if (key.Length > ShardCommands.KeyBytesMax || !context.Keys.TryRead(key)
            || !(field.IsEmpty ? context.Keys.Record.IsString : context.Keys.Record.Type == KeyType.Hash))
            return null;
        if (field.IsEmpty)
            return ScoredElement.Hold(context, 0, StringValue.OfLastRead(context, key).ReadAll()).Bytes;
        context.CloseCollections();
        return HashFields.Open(context, key).TryGet(field, out var found)
            ? ScoredElement.Hold(context, 0, found.Value).Bytes : null;
    }
}
