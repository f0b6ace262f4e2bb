using ShardStore.Extensions.Tests.Support;

namespace ShardStore.Extensions.Tests.Hosting;

[Collection(SharedClusterCollection.Name)]
public sealed class LostNodeTests(SharedCluster cluster)
{
    private const int Items = 30;

    [Fact]
    public async Task An_application_keeps_its_sessions_and_its_cache_while_a_node_is_killed()
    {
        var logs = new CollectedLogs();
        await using var shop = await WebShop.StartAsync(cluster.Endpoints, logs);
        var prices = new List<string>();
        for (var item = 0; item < Items; item++)
            prices.Add(await shop.GetAsync($"/price/{item}"));
        Assert.Equal(Items, shop.Computed);

        var visits = 0;
        var killing = Task.CompletedTask;
        for (var round = 0; round < 6; round++)
        {
            for (var item = 0; item < Items; item++)
            {
                Assert.Equal($"{++visits}", await shop.GetAsync("/visit"));
                Assert.Equal(prices[item], await shop.GetAsync($"/price/{item}"));
                if (visits == Items)
                    killing = cluster.Nodes.KillAsync(node: 1);
            }
        }
        await killing;
        Assert.Equal(Items, shop.Computed);
        Assert.Contains(logs.Lines, line => line.StartsWith("Warning: Lost the connection"));
        cluster.Nodes.Start(node: 1);
        await cluster.Nodes.WaitReadyAsync();
    }
}
