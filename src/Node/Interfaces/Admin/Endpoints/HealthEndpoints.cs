using Microsoft.AspNetCore.Http;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Interfaces.Admin.Metrics;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>For machines that watch the node. Health does not depend on a quorum: a cluster that lost its majority must
/// not have all its processes restarted.</summary>
internal sealed class HealthEndpoints(AdminContext context)
{
    private const ulong ApplyLagEntriesMax = 10_000;

    /// <summary>After so long it is the others that are missing, and this node is as well as it can be.</summary>
    private const long StartMs = 30_000;

    private volatile bool _hasStarted;

    private bool IsPastStart => (context.Source.Clock.MonotonicMicros / 1000) - context.Source.StartedMs > StartMs;

    public async Task HealthAsync(HttpContext http)
    {
        try
        {
            await context.Source.FiguresAsync(http.RequestAborted);
            await TextAsync(http, 200, ["ok"]);
        }
        catch (TimeoutException)
        {
            await TextAsync(http, 503, ["the node's event loop is not responding"]);
        }
    }

    /// <summary>For probes that know one question only, as a container's: at the start whether clients can come, later
    /// whether this node works, whatever the others do.</summary>
    public async Task StartedAsync(HttpContext http)
    {
        if (!_hasStarted)
        {
            var reasons = await ReasonsAsync(allowsLeaderless: false, http.RequestAborted);
            _hasStarted = reasons.Count == 0 || (IsPastStart && !context.Source.IsOpeningStores);
            if (!_hasStarted)
            {
                await TextAsync(http, 503, reasons);
                return;
            }
        }
        await HealthAsync(http);
    }

    /// <summary>With scope=node, a shard without a leader does not make every node unready, so a load balancer keeps
    /// sending clients for the other shards.</summary>
    public async Task ReadyAsync(HttpContext http)
    {
        var scope = (string?)http.Request.Query["scope"] ?? "cluster";
        if (scope is not ("cluster" or "node"))
            throw AdminProblem.BadQuery("scope", scope, "cluster or node");
        // Right after a start, a shard without a leader usually means that this node has not heard from it yet.
        var reasons = await ReasonsAsync(allowsLeaderless: scope == "node" && IsPastStart, http.RequestAborted);
        reasons.AddRange(context.Source.Departure switch
        {
            DepartureStage.Stopping => ["this node is stopping"],
            DepartureStage.Leaving => ["this node is being removed from the cluster"],
            DepartureStage.Drained when scope == "node" => ["this node has been drained"],
            _ => (string[])[],
        });
        await TextAsync(http, reasons.Count == 0 ? 200 : 503, reasons.Count == 0 ? ["ready"] : reasons);
    }

    public async Task MetricsAsync(HttpContext http)
    {
        var metrics = await MetricSet.CollectAsync(context, http.RequestAborted);
        http.Response.ContentType = PrometheusText.ContentType;
        await http.Response.WriteAsync(PrometheusText.Of(metrics), http.RequestAborted);
    }

    /// <summary>Why the node is not ready; empty if it is.</summary>
    public async Task<List<string>> ReasonsAsync(bool allowsLeaderless, CancellationToken cancellation)
    {
        try
        {
            var figures = await context.Source.FiguresAsync(cancellation);
            var reasons = Reasons(await context.ReadAsync(cancellation), figures, allowsLeaderless);
            if (!context.Source.Users.IsCurrent)
                reasons.Add(context.Source.Users.StaleReason ?? "this node has not loaded the cluster's users yet");
            return reasons;
        }
        catch (TimeoutException)
        {
            return ["the node's event loop is not responding"];
        }
    }

    private static List<string> Reasons(ClusterReading reading, NodeFigures figures, bool allowsLeaderless)
    {
        var reasons = new List<string>();
        var shards = reading.View.Map.Shards;
        if (reading.Conflict is { IsSuspended: true } conflict)
            reasons.Add(conflict.Text);
        if (shards.IsEmpty)
            reasons.Add("the cluster has not been bootstrapped yet");
        if (reading.Find(reading.SelfNode) is null)
            reasons.Add("this node has not joined the cluster yet");
        // A node that is cut off from the others sees no leader at all, and is of no use to clients.
        allowsLeaderless &= shards.Any(shard =>
            !ClusterViews.IsUnserved(reading, shard) && !figures.GroupsWithoutLeader.Contains((ulong)shard.Id));
        reasons.AddRange(figures.GroupsWithoutLeader.Where(_ => !allowsLeaderless).Select(group => group == 0
            ? "the metadata group has no leader"
            : $"shard {group} has no leader"));
        if (figures.ApplyLagEntries > ApplyLagEntriesMax)
            reasons.Add(
                $"{figures.ApplyLagEntries} log entries have not been applied yet; the limit is {ApplyLagEntriesMax}");
        // A replica without a leader has nothing to catch up with.
        var excused = allowsLeaderless ? figures.GroupsWithoutLeader.Count(group => group != 0) : 0;
        if (figures.ReplicasUnopened > 0)
            reasons.Add($"this node is starting, and {figures.OpeningProgress}");
        else if (figures.ReplicasBehind > excused)
            reasons.Add($"{figures.ReplicasBehind} replicas have not caught up with their leaders yet");
        var elsewhere = shards.Count(shard =>
            ClusterViews.IsUnserved(reading, shard) && !figures.GroupsWithoutLeader.Contains((ulong)shard.Id));
        if (elsewhere > 0 && !allowsLeaderless)
            reasons.Add($"{elsewhere} shards of other nodes have no leader");
        return reasons;
    }

    private static Task TextAsync(HttpContext http, int status, IEnumerable<string> lines)
    {
        http.Response.StatusCode = status;
        http.Response.ContentType = "text/plain; charset=utf-8";
        return http.Response.WriteAsync(string.Join('\n', lines) + "\n", http.RequestAborted);
    }
}
