using ShardStore.Engine;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Control.Recovery;

/// <summary>Asks a node for the transactions that its replicas of some shards have seen from a time on.</summary>
internal sealed record TraceQuery(int[] Shards, long SinceMs);

/// <summary>The answer to a <see cref="TraceQuery"/>.</summary>
/// <param name="Traces">The transactions.</param>
/// <param name="IsPartial">A log does not reach back far enough, or was too long to be reported as a whole.</param>
internal sealed record TraceReport(TransactionTrace[] Traces, bool IsPartial);

/// <summary>Answers a <see cref="TraceQuery"/> from the ends of this node's logs, without changing a replica.</summary>
internal static class TraceSurvey
{
    /// <summary>A prepare step, which has the keys, precedes its commit by no more than a few holds.</summary>
    private const long PrepareLeadMs = 10_000;

    /// <summary>These keep the answer within one message, and within the time for which the asking node waits.
    /// </summary>
    private const long ReportBytesMax = 512 << 10;
    private const long ReadBytesMax = 256 << 20;
    private const int TraceBytes = 200;
    private const int KeyOverheadBytes = 4;

    public static void Report(
        ReplicaHosts hosts, TraceQuery query, int bootstrapShards, Action<Answer<TraceReport>> done)
    {
        var wanted = query.Shards.ToHashSet();
        hosts.Collect(
            host => host.Groups.Where(group => group.Shard is { } shard && wanted.Contains(shard.ShardId))
                .Select(group => ((int)group.Id, group.Shard!.Commands.Intents.All, group.Machine.ClockMs)),
            replicas => hosts.First.Background.Compute<Answer<TraceReport>>(
                () => Read(hosts.First.Log, replicas, query.SinceMs, bootstrapShards), done,
                failure => done(new Refusal(failure.Message))));
    }

    /// <param name="replicas">Each with the time of the last entry that it has applied.</param>
    /// <param name="bootstrapShards">Shards with higher ids have inherited writes that were never in their logs.
    /// </param>
    public static TraceReport Read(
        AppendLog log, IEnumerable<(int Shard, Intent[] Intents, long ClockMs)> replicas, long sinceMs,
        int bootstrapShards = int.MaxValue)
    {
        var (traces, isPartial, readBytes, reportBytes) = (new List<TransactionTrace>(), false, 0L, 0L);
        foreach (var (shard, intents, clockMs) in replicas)
        {
            var tracer = new TransactionTracer(shard);
            var index = FindStart(log, (ulong)shard, sinceMs - PrepareLeadMs);
            // The checkpoint of an idle shard may have replaced all its entries.
            var startMs = TimeAfter(log, (ulong)shard, index) ?? clockMs;
            isPartial |= (index > 0 || shard > bootstrapShards) && startMs >= sinceMs;
            foreach (var payload in RaftLogAdapter.Payloads(log, (ulong)shard, index))
            {
                if ((readBytes += payload.Length) > ReadBytesMax)
                {
                    isPartial = true;
                    break;
                }
                tracer.Read(++index, payload);
            }
            traces.AddRange(tracer.Finish(sinceMs, intents));
        }
        TransactionTrace[] kept = [.. traces.OrderByDescending(trace => trace.LastMs)
            .TakeWhile(trace => (reportBytes += SizeOf(trace)) <= ReportBytesMax)];
        return new TraceReport(kept, isPartial || kept.Length < traces.Count);
    }

    private static long SizeOf(TransactionTrace trace) =>
        TraceBytes + trace.Keys.Sum(key => (long)key.Length + KeyOverheadBytes);

    /// <summary>Returns the last position that only older entries precede, or the start of the log.</summary>
    private static ulong FindStart(AppendLog log, ulong shard, long timeMs)
    {
        var (low, high) = (log.Base(shard).Position, log.LastPosition(shard));
        while (low < high)
        {
            var middle = low + ((high - low + 1) / 2);
            if (TimeAfter(log, shard, middle) < timeMs)
                low = middle;
            else
                high = middle - 1;
        }
        return low;
    }

    /// <summary>The time of the first entry after a position that has one.</summary>
    private static long? TimeAfter(AppendLog log, ulong shard, ulong position)
    {
        var records = new List<LogRecord>();
        for (; position < log.LastPosition(shard); position++, records.Clear())
        {
            if (log.Read(shard, position + 1, position + 1, bytesMax: 1, records) == 0)
                break;
            if ((EntryKind)records[0].Kind == EntryKind.Command && EntryCodec.TimeOf(records[0].Payload.Span) is { } ms)
                return ms;
        }
        return null;
    }
}
