using ShardStore.Cluster.Tests.Clients;
using ShardStore.Cluster.Tests.Support;

namespace ShardStore.Cluster.Tests.Dashboard;

/// <summary>The dashboard in a real browser, on a cluster that serves.</summary>
[Collection(ThreeNodesCollection.Name)]
public sealed class DashboardTests(ThreeNodes nodes)
{
    [ToolFact(BrowserPage.Browser)]
    public async Task It_shows_nodes_shards_and_what_moved()
    {
        await nodes.MoveLeadersAsync(3);

        await using var page = await BrowserPage.OpenAsync(nodes.Cluster.AdminPorts[0]);

        await page.WaitTextAsync("3 of 3 nodes up");
        await page.WaitTextAsync("Every shard, requests/s");
        await page.WaitTextAsync("leadership of shard 3, n");
        await page.WaitTextAsync("(shadow mode)");
        var text = await page.TextAsync();
        Assert.All(Enumerable.Range(1, nodes.Cluster.Count), node =>
            Assert.Contains($"\nn{node}\t", text, StringComparison.Ordinal));
        Assert.DoesNotContain("This node is not responding", text, StringComparison.Ordinal);
    }
}
