using System.Globalization;
using System.Text.RegularExpressions;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>One cluster of three nodes for all tests of clients, and what moves its leaderships.</summary>
public sealed class ThreeNodes : IAsyncLifetime
{
    internal LiveCluster Cluster { get; private set; } = null!;

    /// <summary>To move leaderships of a cluster that somebody else has started.</summary>
    internal static ThreeNodes Of(LiveCluster cluster) => new() { Cluster = cluster };

    public async ValueTask InitializeAsync() => Cluster = await LiveCluster.StartAsync();

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Hands the leadership of some shards to another node, as an operator would, one after another. Returns
    /// how many.</summary>
    internal async Task<int> MoveLeadersAsync(params int[] shards)
    {
        foreach (var shard in shards)
        {
            var from = await LeaderOfAsync(shard);
            await MoveLeaderAsync(shard, from, (from + 1) % Cluster.Count);
        }
        return shards.Length;
    }

    /// <summary>Gives a node that has lost its leaderships some again: the balancer is off, so nobody else does.
    /// </summary>
    internal async Task GiveLeadersAsync(int node, params int[] shards)
    {
        foreach (var shard in shards)
        {
            if (await LeaderOfAsync(shard) is var from && from != node)
                await MoveLeaderAsync(shard, from, node);
        }
    }

    /// <summary>Gives each node one of the last three shards. A node that was slow to start or has stalled may lead
    /// none.</summary>
    internal async Task GiveEveryNodeALeaderAsync()
    {
        for (var node = 0; node < Cluster.Count; node++)
            await GiveLeadersAsync(node, 10 + node);
    }

    /// <summary>Restarts a node as a process, which can be paused, and gives it its leaderships back.</summary>
    internal async Task RestartAsProcessAsync(int node)
    {
        using var api = new AdminApi(Cluster.AdminPorts);
        int[] led = [.. (await api.ShardsAsync()).Where(shard => shard.Leader == $"n{node + 1}").Select(s => s.Id)];
        await Cluster.StopAsync(node);
        Cluster.StartUnder(node, wrapper: []);
        await Cluster.WaitReadyAsync();
        await GiveLeadersAsync(node, led);
    }

    /// <summary>How often all nodes have answered MOVED.</summary>
    internal async Task<int> RedirectsAsync()
    {
        var sum = 0;
        for (var node = 0; node < Cluster.Count; node++)
        {
            using var client = await Cluster.ConnectAsync(node);
            var found = Regex.Match(client.Call("info errorstats"), @"errorstat_MOVED:count=(\d+)");
            sum += found.Success ? int.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture) : 0;
        }
        return sum;
    }

    /// <summary>Sum over all shards: grows by one with each move of a leadership, and with each election.</summary>
    internal async Task<long> TermsAsync()
    {
        using var api = new AdminApi(Cluster.AdminPorts);
        return (await api.ShardsAsync()).Sum(shard => shard.LeaderTerm);
    }

    private async Task MoveLeaderAsync(int shard, int from, int to)
    {
        await Ctl.RunAsync(
            Cluster.AdminPorts[0], "migrate", $"{shard}", "--from", $"n{from + 1}", "--to", $"n{to + 1}", "--watch",
            "--json");
        Assert.Equal(to, await LeaderOfAsync(shard));
    }

    /// <summary>Index of the node that the cluster's own map names for a shard.</summary>
    private async Task<int> LeaderOfAsync(int shard)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        var json = await http.GetStringAsync(new Uri($"http://127.0.0.1:{Cluster.AdminPorts[0]}/api/v1/shards"));
        using var shards = System.Text.Json.JsonDocument.Parse(json);
        var leader = shards.RootElement.EnumerateArray().Single(view => view.GetProperty("id").GetInt32() == shard)
            .GetProperty("leader").GetString();
        Assert.True(leader != null, $"shard {shard} has no leader");
        return leader[1] - '1';
    }
}

[CollectionDefinition(Name)]
public sealed class ThreeNodesCollection : ICollectionFixture<ThreeNodes>
{
    public const string Name = "clients of three nodes";
}
