using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Planned stops of a node: whether one is safe, and maintenance.</summary>
internal sealed class MaintenanceEndpoints(AdminContext context)
{
    public async Task CanStopAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var node = Find(http, reading);
        // Only the voters watch each other, and with DotNext only they know who votes.
        if (!reading.View.Voters.Contains(reading.SelfNode) && await context.TryRelayAsync(http, reading))
            return;
        var figures = await context.Source.FiguresAsync(http.RequestAborted);
        var view = await new StopCheck(context.Source, reading, figures, node).RunAsync(http.RequestAborted);
        await AdminContext.WriteAsync(http, view, AdminJson.Default.CanStopView);
    }

    public async Task BeginAsync(HttpContext http)
    {
        var hasBody = http.Request.ContentLength > 0 || http.Request.Headers.TransferEncoding.Count > 0;
        var minutes = hasBody
            ? (await AdminContext.BodyAsync(http, AdminJson.Default.MaintenanceRequest)).Minutes
            : MaintenanceRequest.MinutesDefault;
        if (minutes is < 1 or > MaintenanceRequest.MinutesMax)
        {
            throw AdminProblem.BadBody(
                $"minutes {minutes}: must be a whole number from 1 to {MaintenanceRequest.MinutesMax}");
        }
        await SetAsync(http, minutes * 60_000L);
    }

    public Task EndAsync(HttpContext http) => SetAsync(http, durationMs: 0);

    private async Task SetAsync(HttpContext http, long durationMs)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var node = Find(http, reading);
        var changed = await context.ChangeAsync(
            new SetMaintenance(node.Number, durationMs),
            (_, view) => view.Nodes.Any(now => now.Number == node.Number
                && (durationMs == 0 ? now.MaintenanceUntilMs == 0 : now.MaintenanceUntilMs != node.MaintenanceUntilMs)),
            http.RequestAborted);
        await AdminContext.WriteAsync(http, NodeViews.One(changed, node.Name), AdminJson.Default.NodeView);
    }

    private static NodeRecord Find(HttpContext http, ClusterReading reading)
    {
        var name = Path.Text(http, "name");
        return reading.Find(name) ?? throw AdminProblem.UnknownNode("node", name, reading.NodeNames);
    }
}
