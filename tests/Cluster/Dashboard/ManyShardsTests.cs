using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Dashboard;

[Trait("Category", Categories.Processes)]
public sealed class ManyShardsTests
{
    /// <summary>A slow machine refreshes some panels before the last one has loaded, so each URL counts once.</summary>
    private const string BytesLoaded = """
        [...new Map(performance.getEntriesByType('resource').map(one => [one.name, one.decodedBodySize])).values()]
          .reduce((sum, bytes) => sum + bytes)
        """;

    [ToolFact(BrowserPage.Browser)]
    public async Task With_1000_shards_the_overview_loads_less_than_300_KB_and_every_shard_can_be_found()
    {
        await using var cluster = await LiveCluster.StartAsync(new() { Nodes = 1, Shards = 1000, Replicas = 1 });
        await using var page = await BrowserPage.OpenAsync(cluster.AdminPorts[0]);

        await page.WaitMatchAsync("1000 of 1000", "short of");
        Assert.InRange(int.Parse(await page.RunAsync(BytesLoaded)), 1, 300_000);

        await page.GoAsync("/shards");
        await page.WaitMatchAsync("The 64 busiest of 1000 shards", "Showing 10 of 1000 shards");
        await page.FillAsync("Shard number or node", "987", "searchbox");
        await page.ClickLinkAsync("Shard 987");
        await page.WaitMatchAsync("Shard 987", @"\tleader\tin sync");
    }
}
