using ShardStore.Cluster.Tests.Clients;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Dashboard;

/// <summary>The dashboard in a real browser, on a cluster that serves.</summary>
[Collection(ThreeNodesCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class DashboardTests(ThreeNodes nodes)
{
    [ToolFact(BrowserPage.Browser)]
    public async Task It_shows_nodes_shards_and_what_moved()
    {
        await nodes.MoveLeadersAsync(3);

        await using var page = await BrowserPage.OpenAsync(nodes.Cluster.AdminPorts[0], "/shards");

        await page.WaitTextAsync("3 of 3 nodes up");
        await page.WaitTextAsync("Every shard, requests/s");
        await page.ClickLinkAsync("Balancing and scaling");
        await page.WaitTextAsync("leadership of shard 3, n");
        await page.WaitTextAsync("(shadow mode)");
        await page.GoAsync("/nodes");
        var text = await page.WaitMatchAsync("Chance of overload");
        Assert.All(Enumerable.Range(1, nodes.Cluster.Count), node =>
            Assert.Contains($"\nn{node}\t", text, StringComparison.Ordinal));
        Assert.DoesNotContain("This node is not responding", text, StringComparison.Ordinal);
    }

    [ToolFact(BrowserPage.Browser)]
    public async Task Charts_show_values_by_keyboard_and_keep_their_zoom_across_pages()
    {
        await using var page = await BrowserPage.OpenAsync(nodes.Cluster.AdminPorts[0], "/workload#range=2min");
        await page.WaitMatchAsync("Drag across a chart");

        await page.RunAsync("document.querySelector('.plot').focus()");
        await page.PressKeyAsync("ArrowLeft", 37);
        await page.WaitMatchAsync(@"\d UTC\s+reads: \d");

        await page.DragAcrossAsync(".u-over");
        await page.WaitTextAsync("The charts are paused at");
        var zoom = await page.RunAsync("location.hash");
        var bounds = zoom.Split('&').Select(pair => long.Parse(pair.Split('=')[1])).ToArray();
        Assert.InRange(bounds[1] - bounds[0], 55_000, 65_000);

        await page.ClickLinkAsync("Shards");
        await page.WaitMatchAsync("Every shard, requests/s", "The charts are paused at");
        Assert.Equal(zoom, await page.RunAsync("location.hash"));
    }
}
