using System.Collections.Immutable;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The rules by which routing, the status, repair and the planner judge a node. A node is <i>down</i> once it
/// has been silent or stalled for too long, and <i>unstable</i> for a while after repeated failures. Every node keeps
/// this history, so a new controller already has it. One thread observes, and any thread may read.</summary>
public sealed class NodeHealth(ClusterTelemetry telemetry)
{
    public const long DownAfterMs = 10_000;

    /// <summary>The newest sample of a healthy node is younger, also if the controller relays it.</summary>
    public const long FreshMs = 3_500;

    /// <summary>An outage of this length has interrupted the node's shards, although it was not down yet.</summary>
    private const long FailureMs = 5_000;

    /// <summary>The probation after the second failure. It doubles with each further one.</summary>
    private const long ProbationMs = 30_000;
    private const int DoublingsMax = 3;

    /// <summary>Longer than any probation, so that a node which fails right after one does not start over.</summary>
    private const long ForgetMs = 300_000;

    private volatile ImmutableDictionary<int, Failures> _failures = ImmutableDictionary<int, Failures>.Empty;
    private long _observedMs;
    private long _blindMs;

    /// <summary>How long a node has been silent or stalled. One that was never heard counts from
    /// <paramref name="sinceMs"/>, when this node began to listen.</summary>
    public long OutageMs(int node, long nowMs, long sinceMs) =>
        telemetry.Node(node)?.OutageMs(nowMs) ?? nowMs - sinceMs;

    public bool IsDown(int node, long nowMs, long sinceMs) => OutageMs(node, nowMs, sinceMs) > DownAfterMs;

    /// <summary>Null unless the node is unstable.</summary>
    public Probation? ProbationOf(int node, long nowMs) =>
        _failures.GetValueOrDefault(node) is { Count: > 1 and var count, SeenMs: var seenMs }
        && seenMs + (ProbationMs << Math.Min(count - 2, DoublingsMax)) - nowMs is > 0 and var leftMs
            ? new Probation(count, leftMs)
            : null;

    /// <summary>Must be called at least once a second.</summary>
    /// <param name="members">The nodes that are expected to run.</param>
    /// <param name="nowMs">On the clock of the samples.</param>
    public void Observe(IEnumerable<int> members, long nowMs)
    {
        var nodes = members.Select(telemetry.Node).OfType<KnownNode>().ToArray();
        // A node that was paused or cut off itself must not blame the others for their silence.
        if (nowMs - _observedMs > FreshMs || 2 * nodes.Count(node => node.AgeMs(nowMs) < FreshMs) < nodes.Length)
            _blindMs = nowMs;
        _observedMs = nowMs;
        var all = _failures.RemoveRange(
            _failures.Where(each => nowMs - each.Value.SeenMs > ForgetMs).Select(each => each.Key));
        foreach (var node in nodes)
        {
            var (number, outageMs) = (node.Utilization.Node, node.OutageMs(nowMs));
            var known = all.GetValueOrDefault(number);
            if (outageMs > FailureMs && (known.IsOngoing || nowMs - _blindMs > FailureMs))
                all = all.SetItem(number, new Failures(known.Count + (known.IsOngoing ? 0 : 1), nowMs, true));
            else if (known.IsOngoing && outageMs < FreshMs)
                all = all.SetItem(number, known with { IsOngoing = false });
        }
        _failures = all;
    }

    private readonly record struct Failures(int Count, long SeenMs, bool IsOngoing);
}

/// <summary>How often an unstable node has failed, and how much longer it must work before it is used again.</summary>
public readonly record struct Probation(int Failures, long LeftMs);
