using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Dashboard;

/// <summary>What operators do by the dashboard happens to the cluster.</summary>
[Trait("Category", Categories.Processes)]
public sealed class ActionTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>One copy of each shard, so that any node can take it.</summary>
    private static readonly ClusterShape Shape = new() { Shards = 6, Replicas = 1 };

    [ToolFact(BrowserPage.Browser)]
    public async Task A_node_is_drained_let_back_in_and_given_a_shard_and_a_refusal_is_explained()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape);
        using var api = new AdminApi(cluster.AdminPorts);
        await using var page = await BrowserPage.OpenAsync(cluster.AdminPorts[0], "/nodes");

        await page.ClickButtonAsync("Drain n3");
        await page.WaitTextAsync("Its 2 replicas move to other nodes");
        Assert.Equal("active", (await NodeAsync(api)).State);
        await page.ClickButtonAsync("Drain");
        await page.WaitTextAsync("n3 is draining: ");
        await page.ClickButtonAsync("Close");
        await Waiting.UntilAsync(
            async () => (await NodeAsync(api)).ReplicasHeld == 0, Patience, () => "n3 keeps its shards");

        await page.ClickButtonAsync("End drain n3");
        await page.ClickButtonAsync("End drain");
        await page.WaitTextAsync("n3 is active: it leads 0 shards and holds 0 replicas.");
        await page.ClickButtonAsync("Close");

        await page.GoAsync("/balancing");
        await page.ClickButtonAsync("Move a shard …");
        await page.ChooseAsync("Shard", "4");
        await page.ChooseAsync("To", "n3");
        await page.WaitTextAsync("is copied to n3, then the replica on ");
        await page.ClickButtonAsync("Move");
        await page.WaitTextAsync("has started: shard 4, ");
        await Waiting.UntilAsync(
            async () => (await api.ShardAsync(4)).Leader == "n3", Patience, () => "shard 4 does not come to n3");
        await page.ClickButtonAsync("Close");
        await AssertRefusalIsExplainedAsync(api, page);
    }

    private static async Task AssertRefusalIsExplainedAsync(AdminApi api, BrowserPage page)
    {
        await page.ClickButtonAsync("Move a shard …");
        var from = (await api.ShardAsync(1)).Leader!;
        var to = from == "n1" ? "n2" : "n1";
        await page.ChooseAsync("To", to);
        // Somebody else is faster.
        await api.MigrateAsync(1, from, to);
        await Waiting.UntilAsync(
            async () => (await api.ShardAsync(1)).Leader == to, Patience, () => $"shard 1 does not come to {to}");

        await page.ClickButtonAsync("Move");

        await page.WaitTextAsync($"Failed: {to} already leads shard 1, so there is nothing to move");
    }

    private static async Task<Node.Interfaces.Admin.Contracts.NodeView> NodeAsync(AdminApi api) =>
        (await api.NodesAsync()).Single(node => node.Name == "n3");
}
