using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>How far a transaction has got in one shard.</summary>
public enum TraceStage
{
    /// <summary>The shard does not have all parts of its intent.</summary>
    Preparing,
    Prepared,
    Aborted,
    Committed,

    /// <summary>The home has committed it, and has since deleted the decision.</summary>
    Forgotten,
}

/// <summary>What one shard knows about a transaction across shards.</summary>
public sealed record TransactionTrace(long Id, int Shard)
{
    public TraceStage Stage { get; set; }

    /// <summary>Is 0 if the prepare step is no longer in the log.</summary>
    public int Home { get; set; }

    /// <inheritdoc cref="Intent.Participants"/>
    public int[] Participants { get; set; } = [];

    /// <summary>The keys that it has read or written in this shard.</summary>
    public List<byte[]> Keys { get; set; } = [];

    public bool HasAllKeys { get; set; }

    /// <summary>The time in its commit step, or 0. The steps that caused it were not logged later than this.</summary>
    public long CommitSentMs { get; set; }

    /// <summary>The time of the entry with its last step.</summary>
    public long LastMs { get; set; }
}

/// <summary>Follows the steps of transactions through the end of a shard's log, without applying them. A shard's state
/// keeps nothing of a transaction that has ended, so only the log can show that another shard lacks its part.</summary>
public sealed class TransactionTracer(int shard)
{
    private readonly Dictionary<long, TransactionTrace> _traces = [];
    private readonly EntryParts _parts = new();
    private int[] _ends = new int[16];

    /// <summary>Reads the next entry, whose payload is empty if it only concerns Raft. The first one may be anywhere in
    /// the log.</summary>
    public void Read(ulong index, ReadOnlyMemory<byte> payload)
    {
        if (!EntryParts.IsPart(payload.Span))
        {
            if (!_parts.IsInterleaving)
                _parts.Discard();
        }
        else if ((!_parts.IsEmpty || EntryParts.IsFirst(payload.Span)) && _parts.Add(index, payload) is { } pieces)
        {
            payload = EntryParts.Join(pieces);
        }
        if (EntryCodec.KindOf(payload.Span) != ShardEntryKind.Commands)
            return;
        var entry = new EntryReader(index, payload.Span);
        for (var i = 0; i < entry.Count; i++)
        {
            var arguments = entry.ReadCommand(ref _ends, out _);
            if (ShardCommands.Table.Find(arguments[0]) is TransactionStep { Kind: >= StepKind.Prepare } step)
                Follow(step, arguments).LastMs = entry.ClockMs;
        }
    }

    /// <summary>Returns the transactions that have a step from that time on, and those that have not ended.</summary>
    /// <param name="sinceMs">The time.</param>
    /// <param name="intents">The replica's intents from before the log was read, whose steps may be older.</param>
    public IEnumerable<TransactionTrace> Finish(long sinceMs, Intent[] intents)
    {
        foreach (var intent in intents)
        {
            var trace = TraceOf(intent.Id);
            Describe(trace, intent);
            (trace.HasAllKeys, trace.LastMs) = (trace.HasAllKeys || intent.Keys.HasAll, long.MaxValue);
            trace.Keys.AddRange(intent.Keys.Names);
            var stage = intent.IsDecision ? TraceStage.Committed
                : intent.Parts.IsComplete ? TraceStage.Prepared : TraceStage.Preparing;
            trace.Stage = stage > trace.Stage ? stage : trace.Stage;
        }
        // A prepare step that is in the log but was not applied has no intent yet.
        return _traces.Values.Where(trace => trace.LastMs >= sinceMs || trace.Stage == TraceStage.Prepared);
    }

    private static void Describe(TransactionTrace trace, Intent header)
    {
        trace.Home = header.Home;
        // A step that only locks keys does not name the participants.
        if (header.Participants.Length > 0)
            trace.Participants = header.Participants;
    }

    private TransactionTrace Follow(TransactionStep step, ArgumentList arguments)
    {
        if (step.Kind == StepKind.Prepare)
            return Prepare(arguments);
        var trace = TraceOf(Token.Integer(arguments[1]));
        trace.Stage = (step.Kind, trace.Stage) switch
        {
            (StepKind.Forget, _) => TraceStage.Forgotten,
            (_, >= TraceStage.Aborted) => trace.Stage,
            (StepKind.Commit, _) when trace.Stage == TraceStage.Prepared || trace.Home == 0 => TraceStage.Committed,
            _ => TraceStage.Aborted,
        };
        if (step.Kind == StepKind.Commit && trace.CommitSentMs == 0)
            trace.CommitSentMs = step.SentAtMs(arguments);
        return trace;
    }

    private TransactionTrace Prepare(ArgumentList step)
    {
        var fields = new FieldReader(step[3]);
        var (claim, header) = (Claim.Of(step), Intent.ReadHeader(ref fields));
        var trace = TraceOf(header.Id);
        Describe(trace, header);
        trace.HasAllKeys |= claim.HasAllKeys;
        for (var i = TransactionStep.FirstKey; i < step.Count; i++)
            trace.Keys.Add(step[i].ToArray());
        if (trace.Stage == TraceStage.Preparing && !claim.HasMoreParts)
            trace.Stage = TraceStage.Prepared;
        return trace;
    }

    private TransactionTrace TraceOf(long id) =>
        _traces.TryGetValue(id, out var trace) ? trace : _traces[id] = new TransactionTrace(id, shard);
}
