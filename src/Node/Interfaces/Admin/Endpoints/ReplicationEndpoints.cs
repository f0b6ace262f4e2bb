using Microsoft.AspNetCore.Http;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Asks the leader of every shard how far its replicas are.</summary>
internal sealed class ReplicationEndpoints(AdminContext context)
{
    private const int QuestionsMax = 32;

    /// <summary>Under load a healthy follower is a few entries behind at any moment, so it is checked twice.</summary>
    private static readonly TimeSpan s_secondLook = TimeSpan.FromMilliseconds(250);

    /// <summary>For each of the two rounds, so that a stalled leader cannot delay the report on the others.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(1500);

    public async Task GetAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var health = await CheckAsync(http, reading, [.. reading.View.Map.Shards]);
        await AdminContext.WriteAsync(http, ZoneViews.Of(reading, health), AdminJson.Default.ReplicationView);
    }

    public async Task ShardAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var id = Path.Number(http, "shard");
        var shard = reading.View.Map.Shards.FirstOrDefault(shard => shard.Id == id)
            ?? throw AdminProblem.UnknownShard(Path.Text(http, "shard"), reading.View.Map);
        var views = (await CheckAsync(http, reading, [shard]))[0].Replicas.Select(replica => new ReplicaHealthView(
            reading.NameOf(replica.Node), replica.IsVoter, Words.Camel(replica.State.ToString()), replica.LagEntries));
        await AdminContext.WriteAsync(http, [.. views], AdminJson.Default.IReadOnlyListReplicaHealthView);
    }

    private async Task<ShardHealth[]> CheckAsync(HttpContext http, ClusterReading reading, ShardEntry[] shards)
    {
        var first = await AskAsync(reading, shards, http.RequestAborted);
        var health = shards.Select((shard, at) => new ShardHealth(reading, shard, first[at], first[at])).ToArray();
        int[] lagging = [.. Enumerable.Range(0, shards.Length).Where(at => health[at].HasLag)];
        if (lagging.Length > 0)
        {
            await Task.Delay(s_secondLook, http.RequestAborted);
            var second = await AskAsync(reading, [.. lagging.Select(at => shards[at])], http.RequestAborted);
            foreach (var (at, status) in lagging.Zip(second))
                health[at] = new ShardHealth(reading, shards[at], first[at], status);
        }
        return health;
    }

    private async Task<ShardStatus?[]> AskAsync(ClusterReading reading, ShardEntry[] shards, CancellationToken aborted)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        patience.CancelAfter(s_patience);
        var statuses = new ShardStatus?[shards.Length];
        var options = new ParallelOptions { MaxDegreeOfParallelism = QuestionsMax, CancellationToken = patience.Token };
        try
        {
            await Parallel.ForAsync(0, shards.Length, options, async (at, stop) =>
            {
                if (shards[at].LeaderNode != 0 && !reading.IsDown(shards[at].LeaderNode))
                    statuses[at] = await context.Source.StatusAsync(shards[at].Id, shards[at].LeaderNode, stop);
            });
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            // The remaining shards are reported as unknown.
            return statuses;
        }
        return statuses;
    }
}
