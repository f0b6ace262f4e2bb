using ShardStore.Balancer;
using ShardStore.Cli.Backup;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;

namespace ShardStore.Cli.Loading;

/// <summary>Splits the shards of an empty cluster before a large load. The balancer would otherwise split them during
/// the load, and copy their data each time.</summary>
internal sealed class ShardPreparation(Uri admin, WorkProgress progress)
{
    /// <summary>A smaller shard is quick to split and to move later.</summary>
    private const double ShardBytesMin = 768e6;

    /// <summary>This and the next are what the balancer aims for.</summary>
    private const int ShardsPerNode = 4;
    private const double Fill = 0.75;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_splitTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The number of shards that so many bytes of keys and values need.</summary>
    public static int ShardsFor(long bytes, int nodes, double shardBytesMax) => (int)Math.Ceiling(Math.Max(
        bytes / (Fill * shardBytesMax), Math.Min(nodes > 1 ? ShardsPerNode * nodes : 1, bytes / ShardBytesMin)));

    /// <summary>Does nothing unless the policy lets the balancer split shards by itself. A failure only leaves the
    /// splits to the balancer.</summary>
    public async Task RunAsync(long bytes, RestoreTarget target, CancellationToken stop)
    {
        using var client = new AdminClient(admin);
        try
        {
            var view = await client.GetAsync("policy", AdminJson.Default.PolicyView, stop);
            var policy = PolicyDocument.Parse(view.Document.GetRawText());
            var nodes = await client.GetAsync("nodes", AdminJson.Default.IReadOnlyListNodeView, stop);
            var wanted = ShardsFor(bytes, nodes.Count(node => node.State != "down"), policy.Limits.ShardBytesMax);
            if (wanted > 1 && policy is { Mode: not BalancerMode.Off, Execution: ExecutionMode.Automatic }
                && (await client.GetAsync("reshards", AdminJson.Default.ReshardsView, stop)).Splits == "automatic")
                await SplitAsync(client, wanted, policy, stop);
        }
        catch (Exception failure) when (failure is AdminProblemException or PolicyException or BackupException)
        {
            progress.Say($"could not create more shards in advance: {failure.Message}");
        }
        await target.ReadShardsAsync(stop);
    }

    private async Task SplitAsync(AdminClient client, int wanted, BalancingPolicy policy, CancellationToken stop)
    {
        var slotsMax = (int)Math.Ceiling((double)HashSlot.Count / wanted);
        for (var isFirst = true; ; isFirst = false)
        {
            var shards = await client.GetAsync("shards", AdminJson.Default.IReadOnlyListShardView, stop);
            var widest = shards.Where(shard => !policy.PinnedShards.Contains(shard.Id)).MaxBy(SlotsOf);
            if (shards.Count >= wanted || widest is null || SlotsOf(widest) <= slotsMax)
                return;
            if (isFirst)
                progress.Say($"splitting the cluster's {shards.Count} shards into at least {wanted}");
            var pieces = Math.Min(ReshardRules.ChildrenMax, (SlotsOf(widest) + slotsMax - 1) / slotsMax);
            var cuts = Enumerable.Range(1, pieces - 1).Select(i => widest.FirstSlot + (i * SlotsOf(widest) / pieces));
            await SplitAsync(client, new ReshardRequest("split", [widest.Id], [.. cuts]), stop);
        }

        static int SlotsOf(ShardView shard) => shard.LastSlot - shard.FirstSlot + 1;
    }

    private static async Task SplitAsync(AdminClient client, ReshardRequest request, CancellationToken stop)
    {
        var started = await client.PostAsync("reshards", request, AdminJson.Default.ReshardRequest, stop);
        var split = client.Parse(started, AdminJson.Default.ReshardView);
        for (var waited = TimeSpan.Zero; split.EndedUnixMs is null && waited < s_splitTimeout; waited += s_pause)
        {
            await Task.Delay(s_pause, stop);
            split = await client.GetAsync($"reshards/{split.Id}", AdminJson.Default.ReshardView, stop);
        }
        if (split.Stage != "Done")
            throw new BackupException($"the split of shard {request.Shards![0]} is in the stage {split.Stage}");
    }
}
