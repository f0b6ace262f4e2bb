using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>Transfers pending entries to another consumer. Both commands begin with key, group, consumer and the
/// minimum idle time.</summary>
internal static class ClaimCommands
{
    private const int FirstId = 5;
    private const int DefaultCount = 100;

    /// <summary>XAUTOCLAIM examines at most this many entries for each one that it may return.</summary>
    private const int ExaminedPerCount = 10;

    public static CommandSpec[] All =>
    [
        Write("xclaim", -6, Fast, ClaimGiven, "Transfer pending entries to another consumer"),
        Write("xautoclaim", -6, Fast, ClaimIdle, "Find idle pending entries and transfer them"),
    ];

    /// <summary>... id ... [IDLE ms] [TIME ms] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID id].</summary>
    private static void ClaimGiven(ShardContext context, ArgumentList arguments)
    {
        var group = ConsumerGroup.Open(context, arguments[1], arguments[2]);
        var claim = new Claim(context, arguments, group)
        {
            IdleMsMin = Token.Integer(arguments[4], error: "ERR Invalid min-idle-time argument for XCLAIM"),
        };
        var end = FirstId;
        while (end < arguments.Count && StreamId.TryParse(arguments[end], out _))
            end++;
        var lastId = claim.ParseOptions(arguments.Slice(end));
        if (lastId > group.LastDeliveredId)
            (group with { LastDeliveredId = lastId }).Store(arguments[2]);
        for (var i = FirstId; i < end && !claim.IsFull; i++)
            claim.Examine(StreamId.Parse(arguments[i]));
        claim.End(hasOtherChanges: lastId > group.LastDeliveredId);
    }

    /// <summary>... start [COUNT count] [JUSTID].</summary>
    private static void ClaimIdle(ShardContext context, ArgumentList arguments)
    {
        const string badCount = "ERR COUNT must be > 0";
        var idleMsMin = Token.Integer(arguments[4], error: "ERR Invalid min-idle-time argument for XAUTOCLAIM");
        var (lowest, count, isIdOnly) = (StreamId.ParseStart(arguments[FirstId]), (long)DefaultCount, false);
        for (var at = FirstId + 1; at < arguments.Count; at++)
        {
            if (Token.Is(arguments[at], "JUSTID"u8))
                isIdOnly = true;
            else if (Token.Is(arguments[at], "COUNT"u8) && ++at < arguments.Count)
                count = Token.Integer(arguments[at], min: 1, badCount);
            else
                throw new CommandException();
            ThrowIf(count > long.MaxValue / ExaminedPerCount, badCount);
        }
        var group = ConsumerGroup.Open(context, arguments[1], arguments[2]);
        var reply = context.Reply;
        reply.WriteArrayHeader(3);
        var claim = new Claim(context, arguments, group) { IdleMsMin = idleMsMin, IsIdOnly = isIdOnly };
        // These ranks are those from before the deleted entries were dropped.
        var (rank, end) = (group.Pending.RankOf(lowest), group.Pending.End);
        var stop = rank + Math.Min(end - rank, count * ExaminedPerCount);
        for (; rank < stop && claim.Count + claim.Deleted.Count < count && !claim.IsFull; rank++)
            claim.Examine(group.Pending.IdAt(rank - claim.Deleted.Count));
        var cursor = rank < end ? group.Pending.IdAt(rank - claim.Deleted.Count) : StreamId.Zero;
        claim.End(hasOtherChanges: false);
        var cursorAt = reply.Length;
        cursor.WriteTo(reply);
        reply.MoveTail(cursorAt, claim.ReplyStart);
        reply.WriteArrayHeader(claim.Deleted.Count);
        foreach (var id in claim.Deleted)
            id.WriteTo(reply);
    }

    private ref struct Claim(ShardContext context, ArgumentList arguments, ConsumerGroup group)
    {
        private readonly ShardContext _context = context;
        private readonly ArgumentList _arguments = arguments;
        private StreamEntryWriter _entries = new(context);
        private Consumer? _consumer;
        private long _timeMs = context.NowMs;
        private long _deliveryCount = -1;
        private bool _isForced;

        public long IdleMsMin { get; init; }
        public bool IsIdOnly { get; set; }
        public int ReplyStart { get; } = context.Reply.Length;
        public int Count { get; private set; }

        /// <summary>The pending entries that were dropped because the stream no longer has them.</summary>
        public List<StreamId> Deleted { get; } = [];

        public readonly bool IsFull => _entries.IsFull;

        /// <summary>Returns the value of LASTID.</summary>
        public StreamId ParseOptions(scoped ArgumentList options)
        {
            var lastId = StreamId.Zero;
            for (var at = 0; at < options.Count; at++)
            {
                var word = options[at];
                var hasValue = at + 1 < options.Count;
                if (Token.Is(word, "FORCE"u8))
                    _isForced = true;
                else if (Token.Is(word, "JUSTID"u8))
                    IsIdOnly = true;
                else if (hasValue && Token.Is(word, "IDLE"u8))
                    _timeMs = _context.NowMs - Number(options[++at], "IDLE");
                else if (hasValue && Token.Is(word, "TIME"u8))
                    _timeMs = Number(options[++at], "TIME");
                else if (hasValue && Token.Is(word, "RETRYCOUNT"u8))
                    _deliveryCount = Number(options[++at], "RETRYCOUNT");
                else if (hasValue && Token.Is(word, "LASTID"u8))
                    lastId = StreamId.Parse(options[++at]);
                else
                    throw new CommandException($"ERR Unrecognized XCLAIM option '{RespErrorText.Show(word)}'");
            }
            if (_timeMs < 0 || _timeMs > _context.NowMs)
                _timeMs = _context.NowMs;
            return lastId;

            static long Number(ReadOnlySpan<byte> value, string option) => Token.TryInteger(value, out var number)
                ? number : throw new CommandException($"ERR Invalid {option} option argument for XCLAIM");
        }

        public void Examine(StreamId id)
        {
            _entries.CountId();
            if (!group.Stream.Find(id, out var rank))
            {
                if (group.Acknowledge(id))
                    Deleted.Add(id);
                return;
            }
            var previous = group.FindDelivery(id);
            if (previous is null ? !_isForced : !previous.Value.IsIdleFor(IdleMsMin, _context.NowMs))
                return;
            _consumer ??= group.Touch(_context, _arguments[1], _arguments[3], isActive: true);
            var deliveries = _deliveryCount >= 0 ? _deliveryCount
                : IsIdOnly ? previous?.Count ?? 1 : previous?.NextCount(_context) ?? 2;
            group.Assign(new Delivery(id, _consumer.Value.Number, _timeMs, deliveries));
            Count++;
            if (IsIdOnly)
                id.WriteTo(_context.Reply);
            else
                _entries.Write(group.Stream, rank);
        }

        public readonly void End(bool hasOtherChanges)
        {
            _context.Reply.InsertArrayHeader(ReplyStart, Count);
            var (isChanged, isKnown) = (hasOtherChanges || Count + Deleted.Count > 0, false);
            if ((Count == 0 && group.TryNoteAttempt(_context, _arguments[1], _arguments[3], out isKnown)) || isChanged)
                group.Stream.SaveRead(_arguments[1], isIdle: isKnown && !isChanged);
        }
    }
}
