namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The requests of one loop that have started and are not answered, and the bytes of those that have not
/// started.</summary>
public readonly record struct ClientBacklog(long StartedRequests, long UnreadBytes);

/// <summary>What clients have sent since the start, or since CONFIG RESETSTAT.</summary>
public readonly record struct ClientTotals(long Requests, long Bytes);

/// <summary>Turns the backlog of a node's clients into <see cref="NodeUtilization.UnservedShare"/>. One thread.
/// </summary>
public sealed class UnservedSampler
{
    /// <summary>Pipelines, syncs and garbage collections cause shorter waits on a node that keeps up.</summary>
    private const double WaitSecondsMin = 0.05;

    /// <summary>A backlog counts as the additional rate that would remove it in this time. Clients that wait send less,
    /// so it often stops growing although the node remains overloaded.</summary>
    private const double DrainSeconds = 1;

    /// <summary>After a pause of the process, the node has served next to nothing.</summary>
    private const double ShareMax = 1.5;

    /// <summary>A saturated node serves its requests in large batches, and loses that saving when a shard leaves. Its
    /// backlog may then drain although the next small delay would renew it. For a few samples, such a node therefore
    /// still reports a small share while its CPU stays this busy.</summary>
    private const double StillBusyShare = 0.85;
    private const int StillBusySamples = 5;
    private const float StillUnservedShare = 0.05f;

    private int _stillBusySamples;
    private ClientTotals _totals;
    private long _sampledMs;
    private double _waiting;

    public float Sample(IEnumerable<ClientBacklog> loops, ClientTotals totals, double cpuShare, long nowMs)
    {
        var share = BacklogShare(loops, totals, nowMs);
        if (share > 0)
        {
            _stillBusySamples = StillBusySamples;
            return share;
        }
        if (_stillBusySamples == 0)
            return 0;
        _stillBusySamples--;
        return cpuShare >= StillBusyShare ? StillUnservedShare : 0;
    }

    private float BacklogShare(IEnumerable<ClientBacklog> loops, ClientTotals totals, long nowMs)
    {
        var (served, bytes) = (totals.Requests - _totals.Requests, totals.Bytes - _totals.Bytes);
        var (seconds, before) = ((nowMs - _sampledMs) / 1000.0, _waiting);
        (_totals, _sampledMs) = (totals, nowMs);
        _waiting = served <= 0 || bytes <= 0 ? 0
            : loops.Sum(loop => loop.StartedRequests + ((double)loop.UnreadBytes * served / bytes));
        if (_waiting * seconds <= WaitSecondsMin * Math.Max(0, served))
            return 0;
        return (float)Math.Clamp((_waiting - before + (_waiting * seconds / DrainSeconds)) / served, 0, ShareMax);
    }
}
