using ShardStore.Client;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Life;

[Trait("Category", Categories.Slow)]
public sealed class HibernationTests
{
    /// <summary>More than a node opens before their first write.</summary>
    private const int Shards = 80;
    private const int Keys = 400;

    [Fact]
    public async Task Idle_shards_hibernate_and_keep_their_keys_when_a_node_is_killed_meanwhile()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = Shards });
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints });
        for (var key = 0; key < Keys; key++)
            await client.SetAsync($"key:{key}", $"value-{key}");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var port in cluster.AdminPorts)
        {
            await Waiting.UntilAsync(
                async () => (await http.GetStringAsync($"http://127.0.0.1:{port}/metrics"))
                    .Contains($"\nshardstore_raft_groups_hibernating {Shards}\n", StringComparison.Ordinal),
                LiveCluster.ReadyTimeout, cluster.Errors);
        }

        await cluster.KillAsync(2);

        // No request may be what wakes them.
        using var api = new AdminApi([cluster.AdminPorts[0]]);
        await Waiting.UntilAsync(
            async () => (await api.ShardsAsync()).All(shard => shard.Leader is "n1" or "n2"),
            LiveCluster.ReadyTimeout, cluster.Errors);
        for (var key = 0; key < Keys; key++)
            Safety.Equal($"value-{key}", await client.GetStringAsync($"key:{key}"), "a value after the failover");
    }
}
