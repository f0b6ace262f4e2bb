using ShardStore.Resp;

namespace ShardStore.Engine;

internal enum RangeKind
{
    Rank,
    Score,
    Lex,
}

/// <summary>Selects members of a sorted set from the arguments "key start stop [options]". The kind of the range and
/// its direction are null if the options may choose them, as in ZRANGE.</summary>
internal struct RangeQuery(RangeKind? kind, bool? isReversed)
{
    private const long NoLimit = -1;

    private long _offset;
    private long _count = NoLimit;

    public bool WithScores { get; private set; }

    public (ScoredMembers Members, RankRange Range) Run(
        ReadContext context, ArgumentList arguments, bool stores = false)
    {
        ParseOptions(arguments.Slice(3), stores);
        var descends = isReversed == true;
        if (kind is null or RangeKind.Rank)
        {
            var (first, last) = (Token.Integer(arguments[1]), Token.Integer(arguments[2]));
            var all = ScoredMembers.Open(context, arguments[0]);
            return (all, new RankRange(0, all.Count, descends).ByIndexes(first, last));
        }
        var min = new Bound(arguments[descends ? 2 : 1], kind.Value, context.Level);
        var max = new Bound(arguments[descends ? 1 : 2], kind.Value, context.Level);
        var members = ScoredMembers.Open(context, arguments[0]);
        var (end, start) = (max.CountBelow(members, !max.IsExclusive), min.CountBelow(members, min.IsExclusive));
        return (members, new RankRange(start, end - start, descends).Limit(_offset, _count));
    }

    private void ParseOptions(scoped ArgumentList options, bool stores)
    {
        for (var i = 0; i < options.Count; i++)
        {
            if (!stores && Token.Is(options[i], "WITHSCORES"u8))
                WithScores = true;
            else if (i + 2 < options.Count && Token.Is(options[i], "LIMIT"u8))
                (_offset, _count) = (Token.Integer(options[++i]), Token.Integer(options[++i]));
            else if (isReversed is null && Token.Is(options[i], "REV"u8))
                isReversed = true;
            else if (kind is null && Token.Is(options[i], "BYSCORE"u8))
                kind = RangeKind.Score;
            else if (kind is null && Token.Is(options[i], "BYLEX"u8))
                kind = RangeKind.Lex;
            else
                throw new CommandException();
        }
        CommandException.ThrowIf(_count != NoLimit && kind is null or RangeKind.Rank,
            "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        CommandException.ThrowIf(WithScores && kind == RangeKind.Lex,
            "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
    }

    private readonly ref struct Bound
    {
        private readonly ReadOnlySpan<byte> _text;
        private readonly double? _score;

        public Bound(ReadOnlySpan<byte> text, RangeKind kind, int level)
        {
            _text = text;
            if (kind == RangeKind.Score)
                _score = Score.ParseBound(IsExclusive ? text[1..] : text, level);
            else if (text is not ([(byte)'-' or (byte)'+'] or [(byte)'(' or (byte)'[', ..]))
                throw new CommandException("ERR min or max not valid string range item");
        }

        public bool IsExclusive => _text is [(byte)'(', ..];

        public long CountBelow(ScoredMembers members, bool orEqual) =>
            _score is { } score ? members.CountBelow(score, orEqual)
            : _text[0] == '-' || members.Count == 0 ? 0
            : _text[0] == '+' ? members.Count
            : members.CountBelow(_text[1..], orEqual);
    }
}
