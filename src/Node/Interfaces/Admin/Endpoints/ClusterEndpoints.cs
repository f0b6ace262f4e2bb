using Microsoft.AspNetCore.Http;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>What the cluster is, and taking members out of use.</summary>
internal sealed class ClusterEndpoints(AdminContext context)
{
    public async Task ClusterAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var alerts = context.AlertsOf(reading);
        var controller = await context.ControllerSummaryAsync(http, reading);
        var view = ClusterViews.Of(reading, context.Source.DefaultPolicy, alerts.Count) with
        {
            Outlook = context.Source.LatestRound is { } round
                ? OutlookViews.Of(reading, round)
                : controller?.Outlook ?? OutlookViews.Without(reading),
            Problems = AlertGroups.Of(reading, alerts, controller?.Problems ?? []),
        };
        await AdminContext.WriteAsync(http, view, AdminJson.Default.ClusterView);
    }

    public async Task BootstrapAsync(HttpContext http)
    {
        if ((await context.Source.ViewAsync(http.RequestAborted)).Shards.Length > 0)
            throw AdminProblem.Refused("the cluster has already been bootstrapped");
        if (!await context.Source.ForceBootstrapAsync(http.RequestAborted))
        {
            throw AdminProblem.Later("the bootstrap was not confirmed; a majority of the initial nodes must be "
                + "connected, and none may belong to an existing cluster");
        }
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task KeepAsync(HttpContext http)
    {
        if (context.Source.Conflict is not { IsSuspended: true })
        {
            throw AdminProblem.Refused(context.Source.Conflict is { } conflict
                ? $"this cluster has not stopped serving: {conflict.Text}"
                : "this cluster has not stopped serving because of an older one, so there is nothing to decide");
        }
        await context.Source.KeepClusterAsync();
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task NodesAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        await AdminContext.WriteAsync(http, NodeViews.All(reading), AdminJson.Default.IReadOnlyListNodeView);
    }

    public async Task TopologyAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        await AdminContext.WriteAsync(http, TopologyViews.Of(reading), AdminJson.Default.TopologyView);
    }

    public async Task NodeAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var view = NodeViews.One(reading, Path.Text(http, "name"));
        await AdminContext.WriteAsync(http, view, AdminJson.Default.NodeView);
    }

    public Task DrainAsync(HttpContext http) => SetDrainingAsync(http, draining: true);

    public Task UndrainAsync(HttpContext http) => SetDrainingAsync(http, draining: false);

    public async Task ShardsAsync(HttpContext http)
    {
        var isWanted = Query.Filter(http, "shards");
        var reading = await context.ReadAsync(http.RequestAborted);
        // The demand of every shard is known where the history is kept.
        if (await context.TryRelayAsync(http, reading))
            return;
        var views = ShardViews.All(reading, context.Source.Telemetry).Where(shard => isWanted(shard.Id)).ToArray();
        await AdminContext.WriteAsync(http, views, AdminJson.Default.IReadOnlyListShardView);
    }

    public async Task EventsAsync(HttpContext http)
    {
        var after = Query.Number(http, "after", 0, (0, long.MaxValue));
        var limit = (int)Query.Number(http, "limit", MetaState.EventsKept, (1, MetaState.EventsKept));
        var reading = await context.ReadAsync(http.RequestAborted);
        var views = EventViews.After(reading, after, limit);
        await AdminContext.WriteAsync(http, views, AdminJson.Default.IReadOnlyListEventView);
    }

    public async Task AlertsAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        // The controller also sees what is coming; without it, what is already wrong must still be told.
        if (reading.Conflict is null && await context.TryRelayAsync(http, reading))
            return;
        await AdminContext.WriteAsync(http, context.AlertsOf(reading), AdminJson.Default.IReadOnlyListAlertView);
    }

    public static Task RunbookAsync(HttpContext http) =>
        AdminContext.WriteAsync(http, Runbook.Entries, AdminJson.Default.IReadOnlyListRunbookEntryView);

    private async Task SetDrainingAsync(HttpContext http, bool draining)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var name = Path.Text(http, "name");
        var node = reading.Find(name) ?? throw AdminProblem.UnknownNode("node", name, reading.NodeNames);
        var changed = await context.ChangeAsync(
            new SetDraining(node.Number, draining),
            (_, view) => view.Nodes.Any(now => now.Number == node.Number && now.Draining == draining),
            http.RequestAborted);
        await AdminContext.WriteAsync(http, NodeViews.One(changed, name), AdminJson.Default.NodeView);
    }
}
