using ShardStore.Engine;

namespace ShardStore.Node.Control.Recovery;

/// <summary>A transaction across shards that a recovery leaves applied in some of its shards only.</summary>
/// <param name="Applied">The shards that keep their part.</param>
/// <param name="Missing">The others. A shard that has lost even the prepare step has a trace without keys.</param>
internal sealed record IncompleteTransaction(TransactionTrace[] Applied, TransactionTrace[] Missing)
{
    /// <summary>The time of its commit, or 0 if that is no longer in any log.</summary>
    public long CommittedMs => CommitTimeOf(Applied);

    /// <summary>Compares what the shards know, and returns the oldest first. Deterministic.</summary>
    /// <param name="traces">Those of the replicas that continue.</param>
    /// <param name="lossAfterMs">See <see cref="RecoveryPlan.LossAfterMs"/>.</param>
    public static IncompleteTransaction[] Find(IEnumerable<TransactionTrace> traces, Func<int, long?> lossAfterMs) =>
    [
        .. traces.GroupBy(trace => trace.Id).Select(same => Of([.. same.OrderBy(trace => trace.Shard)], lossAfterMs))
            .OfType<IncompleteTransaction>().OrderBy(found => found.CommittedMs),
    ];

    private static IncompleteTransaction? Of(TransactionTrace[] traces, Func<int, long?> lossAfterMs)
    {
        // An intent is committed later exactly if the home still has the decision.
        var isDecided = Array.Exists(traces, trace => trace.Shard == trace.Home && trace.Stage == TraceStage.Committed);
        var applied = Array.FindAll(traces, trace =>
            trace.Stage >= TraceStage.Committed || (trace.Stage == TraceStage.Prepared && isDecided));
        if (applied.Length == 0)
            return null;
        // A shard without a trace has either finished long ago, or its log ends before the transaction.
        var unaware = traces.SelectMany(trace => trace.Participants.Append(trace.Home))
            .Except(traces.Select(trace => trace.Shard))
            .Where(shard => shard != 0 && CommitTimeOf(applied) >= lossAfterMs(shard))
            .Select(shard => new TransactionTrace(traces[0].Id, shard));
        TransactionTrace[] missing = [.. traces.Except(applied).Concat(unaware).OrderBy(trace => trace.Shard)];
        // Shards that have a majority keep working, and their logs are read at different moments.
        return Array.Exists(missing, trace => lossAfterMs(trace.Shard) is not null) ? new(applied, missing) : null;
    }

    private static long CommitTimeOf(TransactionTrace[] applied) =>
        applied.Where(trace => trace.Stage >= TraceStage.Committed).Min(trace => trace.CommitSentMs);
}
