using ShardStore.Client;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Life;

/// <summary>Nodes that come back with their data under other addresses.</summary>
[Trait("Category", Categories.Slow)]
public sealed class AddressTests
{
    private static readonly ClusterShape Shape = new() { Shards = 3 };

    [Fact]
    public async Task One_node_and_then_all_nodes_come_back_under_other_addresses()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape);
        await WriteAsync(cluster);
        await cluster.StopAsync(2);
        cluster.TakePorts(only: 2);
        cluster.Start(2);
        await cluster.WaitReadyAsync();
        await ReadAsync(cluster);

        for (var node = 0; node < cluster.Count; node++)
            await cluster.StopAsync(node);
        cluster.TakePorts();
        for (var node = 0; node < cluster.Count; node++)
            cluster.Start(node);
        await cluster.WaitReadyAsync();
        await ReadAsync(cluster);
    }

    private static async Task WriteAsync(LiveCluster cluster)
    {
        await using var client = await ConnectAsync(cluster);
        for (var i = 0; i < 30; i++)
            (await client.SetAsync($"key{i}", $"value{i}")).EnsureDone();
    }

    private static async Task ReadAsync(LiveCluster cluster)
    {
        await using var client = await ConnectAsync(cluster);
        for (var i = 0; i < 30; i++)
            Assert.Equal($"value{i}", (await client.GetAsync($"key{i}")).ToString());
    }

    private static Task<ShardStoreClient> ConnectAsync(LiveCluster cluster) =>
        ShardStoreClient.ConnectAsync(new ClientOptions { Endpoints = cluster.Endpoints });
}
