using System.Text.RegularExpressions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>Four nodes with standalone ports, so that each shard has a node without a replica.</summary>
public sealed class StandaloneNodes : IAsyncLifetime
{
    internal LiveCluster Cluster { get; private set; } = null!;
    internal AdminApi Api { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Cluster = await LiveCluster.StartAsync(new() { Nodes = 4, Shards = 8, HasStandalonePorts = true });
        Api = new AdminApi(Cluster.AdminPorts);
    }

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await Cluster.DisposeAsync();
    }

    /// <summary>Each line is a command, an arrow, and the whole expected reply. In the reply, "…" stands for any
    /// text.</summary>
    internal static void Expect(RespClient client, string script)
    {
        var lines = script.Split('\n').Select(line => line.Split(" -> ")).ToArray();
        foreach (var (line, reply) in lines.Zip(client.Pipeline(lines.Select(line => line[0]))))
        {
            var pattern = $@"\A{string.Join(".*", line[1].Split('…').Select(Regex.Escape))}\z";
            Assert.True(Regex.IsMatch(reply, pattern, RegexOptions.Singleline), $"{line[0]} returned {reply}");
        }
    }

    internal static long Statistic(RespClient client, string name) =>
        long.Parse(client.Call("info stats memory clients").Split($"\n{name}:")[1].Split('\r')[0]);

    internal async Task<RespClient> ConnectToEmptyAsync()
    {
        var client = await Cluster.ConnectStandaloneAsync();
        Assert.Equal("+OK", client.Call("flushall"));
        return client;
    }

    internal Task<ShardView> ShardOfAsync(string key) => Api.ShardOfAsync(key);

    /// <summary>Connects to the node that has no replica of the key.</summary>
    internal async Task<RespClient> ConnectAwayFromAsync(string key)
    {
        var shard = await ShardOfAsync(key);
        return await Cluster.ConnectStandaloneAsync(
            Enumerable.Range(0, 4).First(node => shard.Replicas.All(replica => replica.Node != $"n{node + 1}")));
    }

    internal async Task<int> LeaderOfAsync(string key) => (await ShardOfAsync(key)).Leader![1] - '1';

    /// <summary>Kills a node, and starts it again after the check.</summary>
    internal async Task WithoutAsync(int node, Func<Task> check)
    {
        await Cluster.KillAsync(node);
        try
        {
            await check();
        }
        finally
        {
            Cluster.Start(node);
            await Cluster.WaitReadyAsync();
        }
    }
}

[CollectionDefinition(nameof(StandaloneNodes))]
public sealed class StandaloneCollection : ICollectionFixture<StandaloneNodes>;
