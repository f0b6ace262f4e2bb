using Microsoft.AspNetCore.Http;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Reads and changes how many replicas each shard has.</summary>
internal sealed class ReplicaCountEndpoints(AdminContext context)
{
    public async Task GetAsync(HttpContext http) =>
        await WriteAsync(http, await context.ReadAsync(http.RequestAborted));

    public async Task PutAsync(HttpContext http)
    {
        var count = (await AdminContext.BodyAsync(http, AdminJson.Default.ReplicaCountRequest)).Count;
        if (count is < 1 or > SetReplicaCount.CountMax)
            throw AdminProblem.BadBody($"count {count}: must be a whole number from 1 to {SetReplicaCount.CountMax}");
        (await context.ReadAsync(http.RequestAborted)).RequireInitialNodes("Changing the count");
        var changed = await context.ChangeAsync(
            new SetReplicaCount(count), (_, view) => view.ReplicaCount == count, http.RequestAborted);
        await WriteAsync(http, changed);
    }

    private static Task WriteAsync(HttpContext http, ClusterReading reading)
    {
        var view = reading.View;
        var effective = Math.Min(view.ReplicaCount, view.Nodes.Length);
        var counts = view.Shards.Select(shard => shard.Replicas.Count(replica => replica.IsVoter)).ToArray();
        var document = new ReplicaCountView
        {
            Count = view.ReplicaCount,
            EffectiveCount = effective,
            ShardCount = counts.Length,
            ShardsBelow = counts.Count(count => count < effective),
            ShardsAbove = counts.Count(count => count > view.ReplicaCount),
            Problem = counts.Any(count => count < effective)
                ? new PlacementObstacles(reading).OfMissingReplicas(countsDownNodes: true) : null,
        };
        return AdminContext.WriteAsync(http, document, AdminJson.Default.ReplicaCountView);
    }
}
