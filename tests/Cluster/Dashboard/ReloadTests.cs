using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Dashboard;

[Trait("Category", Categories.Processes)]
public sealed class ReloadTests
{
    [ToolFact(BrowserPage.Browser)]
    public async Task The_page_recovers_after_an_imported_module_or_the_module_of_a_page_has_failed_to_load()
    {
        await using var cluster = await LiveCluster.StartAsync(new() { Nodes = 1, Shards = 1, Replicas = 1 });
        await using var page = await BrowserPage.OpenAsync(cluster.AdminPorts[0]);
        foreach (var file in new[] { "*/format.js", "*/pages/events.js" })
        {
            await page.BlockAsync(file);
            await page.GoAsync("/events");
            await page.WaitTextAsync("Could not load this page");

            await page.BlockAsync();

            await page.WaitTextAsync("1 of 1 nodes up");
        }
    }
}
