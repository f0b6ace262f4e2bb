using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands on single members of a sorted set.</summary>
internal static class SortedSetCommands
{
    public static CommandSpec[] All =>
    [
        Write("zadd", -4, Fast | Grows, (c, a) => Add(c, a, default), "Add members or change their scores"),
        ReadWrite("zincrby", 4, Fast | Grows, (c, a) => Add(c, a, new AddOptions { Increments = true }),
            "Increment the score of a member"),
        Write("zrem", -3, Fast, Remove, "Remove members from a sorted set"),
        ReadWrite("zpopmin", -2, Fast, (c, a) => Pop(c, a, isMax: false), "Pop the members with the lowest scores"),
        ReadWrite("zpopmax", -2, Fast, (c, a) => Pop(c, a, isMax: true), "Pop the members with the highest scores"),
        Write("zmpop", -4, Slow, (c, a) => PopFirst(c, a.Slice(1)), "Pop members from the first sorted set that exists")
            .On(KeySpec.KeysCountedAt(1, KeyPermissions.All)),
        Inspect("zcard", 2, (c, a) => c.Reply.WriteInteger(ScoredMembers.Open(c, a[1]).Count),
            "Count a sorted set's members"),
        Read("zscore", 3, Fast, WriteScores, "Get the score of a member"),
        Read("zmscore", -3, Fast, GetScores, "Get the scores of several members"),
        Ranking("zrank", isReversed: false, "Get a member's rank, lowest score first"),
        Ranking("zrevrank", isReversed: true, "Get a member's rank, highest score first"),
        Read("zscan", -3, Slow, (c, a) => MemberReplies.Scan(c, a, KeyType.SortedSet), "Iterate over a sorted set"),
        Read("zrandmember", -2, Slow, (c, a) => MemberReplies.Sample(c, a, KeyType.SortedSet, "WITHSCORES"u8),
            "Get random members of a sorted set"),
    ];

    /// <summary>Removes members and writes them to the reply, without a header.</summary>
    public static void Pop(ScoredReply reply, ScoredMembers members, ReadOnlySpan<byte> key, bool isMax, long count)
    {
        var range = new RankRange(0, members.Count, isMax).Limit(0, count);
        if (range.Count == 0)
            return;
        reply.Write(members, range);
        members.Remove(range);
        members.Collection.Save(key, isMax ? "zpopmax"u8 : "zpopmin"u8);
    }

    /// <summary>ZMPOP, whose arguments begin at numkeys.</summary>
    public static void PopFirst(ShardContext context, ArgumentList arguments)
    {
        var pop = new MultiPop(arguments, "MIN"u8, "MAX"u8);
        if (pop.OpenFirst(context, KeyType.SortedSet, out var key) is not { } collection)
            return;
        var reply = new ScoredReply(context, withScores: true) { IsNested = true };
        reply.WriteHeader(Math.Min(pop.Count, collection.Count));
        Pop(reply, new ScoredMembers(collection), key, pop.IsFromBack, pop.Count);
    }

    private static void Pop(ShardContext context, ArgumentList arguments, bool isMax)
    {
        CommandException.ThrowIf(arguments.Count > 3);
        var hasCount = arguments.Count == 3;
        var count = hasCount ? Token.Integer(arguments[2], min: 0, RespErrorText.NotPositive) : 1;
        var members = ScoredMembers.Open(context, arguments[1]);
        var reply = new ScoredReply(context, withScores: true) { IsNested = hasCount && context.Reply.Protocol >= 3 };
        reply.WriteHeader(Math.Min(count, members.Count));
        Pop(reply, members, arguments[1], isMax, count);
    }

    private static void Add(ShardContext context, ArgumentList arguments, AddOptions options)
    {
        var pairs = options.Parse(arguments.Slice(2), context.Level);
        var members = ScoredMembers.Open(context, arguments[1]);
        var (before, changed, result) = (members.Count, 0, (double?)null);
        for (var i = 0; i < pairs.Count; i += 2)
        {
            var old = members.ScoreOf(pairs[i + 1]);
            result = options.NewScore(old, Score.Parse(pairs[i], context.Level));
            if (result is not { } score || score == old)
                continue;
            members.Set(pairs[i + 1], score, old);
            changed++;
        }
        if (changed > 0)
            members.Collection.Save(arguments[1], options.Increments ? "zincr"u8 : "zadd"u8);
        if (options.Increments)
            WriteScore(context, result);
        else
            context.Reply.WriteInteger(options.CountsChanged ? changed : members.Count - before);
    }

    private static void Remove(ShardContext context, ArgumentList arguments)
    {
        var (members, removed) = (ScoredMembers.Open(context, arguments[1]), 0);
        for (var i = 2; i < arguments.Count; i++)
            removed += members.Remove(arguments[i]) ? 1 : 0;
        if (removed > 0)
            members.Collection.Save(arguments[1], "zrem"u8);
        context.Reply.WriteInteger(removed);
    }

    private static void GetScores(ReadContext context, ArgumentList arguments)
    {
        context.Reply.WriteArrayHeader(arguments.Count - 2);
        WriteScores(context, arguments);
    }

    private static void WriteScores(ReadContext context, ArgumentList arguments)
    {
        var members = ScoredMembers.Open(context, arguments[1]);
        for (var i = 2; i < arguments.Count; i++)
            WriteScore(context, members.ScoreOf(arguments[i]));
    }

    private static void WriteScore(ReadContext context, double? score)
    {
        if (score is null)
            context.Reply.WriteNull();
        else
            context.WriteScore(score.Value);
    }

    private static CommandSpec Ranking(string name, bool isReversed, string summary) =>
        Read(name, -3, Fast, (c, a) => Rank(c, a, isReversed), summary);

    private static void Rank(ReadContext context, ArgumentList arguments, bool isReversed)
    {
        Token.CheckCount(arguments, context.HasNewerOptions ? 4 : 3, isReversed ? "zrevrank" : "zrank");
        var withScore = arguments.Count == 4;
        CommandException.ThrowIf(withScore && !Token.Is(arguments[3], "WITHSCORE"u8));
        var members = ScoredMembers.Open(context, arguments[1]);
        if (members.RankOf(arguments[2]) is var rank and >= 0)
        {
            if (withScore)
                context.Reply.WriteArrayHeader(2);
            context.Reply.WriteInteger(isReversed ? members.Count - 1 - rank : rank);
            if (withScore)
                context.WriteScore(members.ScoreAt(rank));
        }
        else if (withScore)
        {
            context.Reply.WriteNullArray();
        }
        else
        {
            context.Reply.WriteNull();
        }
    }

    private struct AddOptions
    {
        public bool Increments;
        public bool CountsChanged;
        private bool _onlyNew;
        private bool _onlyExisting;
        private bool _onlyGreater;
        private bool _onlyLess;

        /// <summary>Returns the scores and members that follow the options, after checking them.</summary>
        public ArgumentList Parse(ArgumentList arguments, int level)
        {
            while (arguments.Count > 0 && TrySet(arguments[0]))
                arguments = arguments.Slice(1);
            CommandException.ThrowIf(arguments.Count == 0 || arguments.Count % 2 == 1);
            if (_onlyNew && _onlyExisting)
                throw new CommandException("ERR XX and NX options at the same time are not compatible");
            if (_onlyNew ? _onlyGreater || _onlyLess : _onlyGreater && _onlyLess)
                throw new CommandException("ERR GT, LT, and/or NX options at the same time are not compatible");
            if (Increments && arguments.Count > 2)
                throw new CommandException("ERR INCR option supports a single increment-element pair");
            for (var i = 0; i < arguments.Count; i += 2)
                Score.Parse(arguments[i], level);
            return arguments;
        }

        /// <summary>Returns null if a condition forbids the change.</summary>
        public readonly double? NewScore(double? old, double score)
        {
            if (old is null ? _onlyExisting : _onlyNew)
                return null;
            score += Increments ? old ?? 0 : 0;
            CommandException.ThrowIf(double.IsNaN(score), "ERR resulting score is not a number (NaN)");
            return (_onlyGreater && score <= old) || (_onlyLess && score >= old) ? null : score;
        }

        private bool TrySet(scoped ReadOnlySpan<byte> word) =>
            TrySet(word, "NX"u8, ref _onlyNew) || TrySet(word, "XX"u8, ref _onlyExisting)
            || TrySet(word, "GT"u8, ref _onlyGreater) || TrySet(word, "LT"u8, ref _onlyLess)
            || TrySet(word, "CH"u8, ref CountsChanged) || TrySet(word, "INCR"u8, ref Increments);

        private static bool TrySet(ReadOnlySpan<byte> word, ReadOnlySpan<byte> name, ref bool option)
        {
            var matches = Token.Is(word, name);
            option |= matches;
            return matches;
        }
    }
}
