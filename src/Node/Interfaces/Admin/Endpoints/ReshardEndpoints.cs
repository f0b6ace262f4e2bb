using Microsoft.AspNetCore.Http;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Lists, starts and cancels splits and merges.</summary>
internal sealed class ReshardEndpoints(AdminContext context)
{
    private const string AskedFor = "requested by an operator";

    /// <summary>Only the controller knows the proposals. Without it, the response has the rest.</summary>
    public async Task AllAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var round = context.Source.LatestRound;
        if (round is null && await context.TryRelayAsync(http, reading))
            return;
        await AdminContext.WriteAsync(http, ReshardViews.All(reading, round), AdminJson.Default.ReshardsView);
    }

    public async Task OneAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        await WriteAsync(http, reading, Find(http, reading).Id);
    }

    public async Task StartAsync(HttpContext http)
    {
        Query.Only(http);
        var request = await AdminContext.BodyAsync(http, AdminJson.Default.ReshardRequest);
        var reading = await context.ReadAsync(http.RequestAborted);
        var start = request.Kind switch
        {
            "split" => SplitOf(request, reading.View.Map),
            "merge" => MergeOf(request, reading.View.Map),
            _ => throw AdminProblem.BadBody($"kind '{request.Kind}': must be split or merge"),
        };
        reading.RequireInitialNodes($"A {request.Kind}");
        var id = 0L;
        var changed = await context.ChangeAsync(
            start, (result, view) => view.Reshards.Records.ContainsKey(id = result.Id), http.RequestAborted);
        http.Response.StatusCode = StatusCodes.Status202Accepted;
        http.Response.Headers.Location = $"/api/v1/reshards/{id}";
        await WriteAsync(http, changed, id);
    }

    public async Task CancelAsync(HttpContext http)
    {
        Query.Only(http);
        var record = Find(http, await context.ReadAsync(http.RequestAborted));
        if (!ReshardRules.IsLegal(record.Stage, ReshardStage.Failed))
        {
            throw AdminProblem.Refused($"{ReshardRules.Name(record)} is in stage {record.Stage}; it can be cancelled "
                + "only in the stages Aligning and Copying");
        }
        var changed = await context.ChangeAsync(
            new AdvanceReshard(record.Id, record.Stage, ReshardStage.Failed) { Error = "cancelled by an operator" },
            (_, view) => view.Reshards.Active?.Id != record.Id, http.RequestAborted);
        await WriteAsync(http, changed, record.Id);
    }

    private static StartReshard SplitOf(ReshardRequest request, ShardMap map)
    {
        if (request.Shards is not [var id])
            throw AdminProblem.BadBody($"shards {Listed(request.Shards)}: must be one shard for a split");
        var shard = Shard(map, id);
        var cuts = request.Cuts is { Count: > 0 } given ? given : [(shard.FirstSlot + shard.LastSlot + 1) / 2];
        return new StartReshard(ReshardKind.Split, [id], [.. cuts], AskedFor) { IsForced = request.Force };
    }

    /// <summary>The order is kept, because the second shard moves to the nodes of the first.</summary>
    private static StartReshard MergeOf(ReshardRequest request, ShardMap map)
    {
        if (request.Shards is not [var one, var other] || one == other)
            throw AdminProblem.BadBody($"shards {Listed(request.Shards)}: must be two different shards for a merge");
        if (request.Cuts is { Count: > 0 })
            throw AdminProblem.BadBody($"cuts {Listed(request.Cuts)}: must be omitted for a merge");
        return new StartReshard(ReshardKind.Merge, [Shard(map, one).Id, Shard(map, other).Id], [], AskedFor);
    }

    private static ShardEntry Shard(ShardMap map, int id) =>
        map.Shard(id) ?? throw AdminProblem.UnknownShard(id.ToString(), map);

    private static string Listed(IReadOnlyList<int>? numbers) => $"[{string.Join(", ", numbers ?? [])}]";

    private static Task WriteAsync(HttpContext http, ClusterReading reading, long id)
    {
        var record = reading.View.Reshards.Records.GetValueOrDefault(id)
            ?? throw AdminProblem.Later($"split or merge {id} has started, but this node has not seen it yet; check "
                + "its progress with `ctl reshards`");
        return AdminContext.WriteAsync(http, ReshardViews.Of(reading, record), AdminJson.Default.ReshardView);
    }

    private static ReshardRecord Find(HttpContext http, ClusterReading reading)
    {
        var records = reading.View.Reshards.Records;
        return records.GetValueOrDefault(Path.Number(http, "id") ?? 0)
            ?? throw AdminProblem.UnknownReshard(Path.Text(http, "id"), records.Keys);
    }
}
