using Microsoft.AspNetCore.Http;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Purging;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Starts a purge, and takes all nodes through its steps.</summary>
internal sealed class PurgeEndpoints(AdminContext context)
{
    public async Task StartAsync(HttpContext http)
    {
        var reading = await context.ChangeAsync(
            new BeginPurge(), (result, view) => view.LastPurge >= result.Id, http.RequestAborted);
        await WriteAsync(http, reading.View.LastPurge);
    }

    public async Task GetAsync(HttpContext http)
    {
        var last = (await context.ReadAsync(http.RequestAborted)).View.LastPurge;
        if (Path.Number(http, "id") is not { } id || id < 1 || id > last)
            throw AdminProblem.UnknownPurge(Path.Text(http, "id"), last);
        await WriteAsync(http, id);
    }

    /// <summary>The nodes answer at different moments, between which a replica can move to one that has reported that
    /// it is done. The result therefore counts only if a second round confirms it.</summary>
    private async Task WriteAsync(HttpContext http, long id)
    {
        var view = await AskNodesAsync(id, http.RequestAborted);
        if (view.Nodes.All(node => node.WaitsFor is null))
        {
            var confirmed = await AskNodesAsync(id, http.RequestAborted);
            view = confirmed with { IsDone = confirmed.IsDone && view.IsDone };
        }
        await AdminContext.WriteAsync(http, view, AdminJson.Default.PurgeView);
    }

    private async Task<PurgeView> AskNodesAsync(long id, CancellationToken stop)
    {
        var reading = await context.ReadAsync(stop);
        var answers = await Task.WhenAll(reading.View.Nodes.Select(async node => (node.Name,
            Report: (await context.Source.AskAsync(node.Number, PurgeQuestions.Continue, id, stop)).Value)));
        NodePurgeView[] nodes =
        [
            .. from answer in answers
               let report = answer.Report
               where report is not null
               select new NodePurgeView(
                   answer.Name, report.ReplicasLeft, report.RewrittenBytes, report.WaitsFor, report.KeptFile),
        ];
        return new PurgeView(
            id, answers.All(answer => answer.Report is { WaitsFor: null, KeptFile: null }), nodes,
            [.. answers.Where(answer => answer.Report is null).Select(answer => answer.Name)]);
    }
}
