using System.Text;
using ShardStore.Cluster.Tests.Deploy;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>A real HAProxy that asks real nodes how much they should get.</summary>
[Trait("Category", Categories.Processes)]
public sealed class AgentCheckTests
{
    private const int Connections = 300;
    private const int StepSeconds = 300;
    private const int SeasonSteps = 12;

    /// <summary>With as many cores on paper, what the processes take to start is no overload.</summary>
    private static readonly ClusterShape Shape = new()
    {
        Shards = 3,
        Replicas = 1,
        CapacityCores = 8,
        More = ["--forecast-step-seconds", $"{StepSeconds}", "--forecast-season-steps", $"{SeasonSteps}"],
    };

    [LongToolFact(HaproxyProcess.Program)]
    public async Task HAProxy_sends_less_to_a_node_whose_overload_is_forecast_and_nothing_to_one_that_drains()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape);
        var agents = Ports.Free(cluster.Count);
        for (var node = 0; node < cluster.Count; node++)
        {
            await cluster.StopAsync(node);
            cluster.StartUnder(node, ["env", $"SHARDSTORE_AGENT_LISTEN=127.0.0.1:{agents[node]}"]);
        }
        await cluster.WaitReadyAsync();
        await using var proxy = await HaproxyProcess.StartAsync(cluster.Ports, agents);
        foreach (var port in cluster.Ports)
            await proxy.WaitAsync(port, seen => seen is { Status: "UP", Weight: 100, HasAnswered: true });
        Assert.Equal([100, 100, 100], await CountAsync(cluster, proxy));

        await ForeseeOverloadAsync(cluster);
        await proxy.WaitAsync(cluster.Ports[0], seen => seen.Weight is > 0 and < 75);
        await Ctl.RunAsync(cluster.AdminPorts[1], "drain", "n3");
        await proxy.WaitAsync(cluster.Ports[2], seen => seen.Weight == 0);
        var counts = await CountAsync(cluster, proxy);
        Assert.Equal(0, counts[2]);
        // A weight of 1 to 75 beside one of 100.
        Assert.InRange(counts[0], 1, Connections * 75 / 175);
    }

    [ToolFact(HaproxyProcess.Program)]
    public async Task HAProxy_takes_the_configuration_that_we_bring() =>
        (await ToolProcess.RunAsync(HaproxyProcess.Program, "-c", "-f", DeployFiles.Haproxy)).Checked();

    /// <summary>Every hour the shard that n1 leads has had more to do than n1 can for twenty minutes, and the next time
    /// begins in ten.</summary>
    private static async Task ForeseeOverloadAsync(LiveCluster cluster)
    {
        using var api = new AdminApi(cluster.AdminPorts);
        var shards = await api.ShardsAsync();
        var history = new StringBuilder("timestamp," + string.Join(',', shards.Select(shard => $"s{shard.Id}")));
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds() / StepSeconds;
        for (var step = now - (30 * SeasonSteps); step < now; step++)
        {
            var isBusy = (now - step) % SeasonSteps is >= 7 and <= 10;
            history.Append($"\n{step * StepSeconds}");
            foreach (var shard in shards)
                history.Append(isBusy && shard.Leader == "n1" ? ",1000000" : ",100");
        }
        var file = Path.Combine(cluster.Folder, "history.csv");
        await File.WriteAllTextAsync(file, history.Append('\n').ToString());
        await Ctl.RunAsync(cluster.AdminPorts[0], "series", "import", file);
    }

    /// <summary>Connections by the node that answers them.</summary>
    private static async Task<IReadOnlyList<int>> CountAsync(LiveCluster cluster, HaproxyProcess proxy)
    {
        var names = new List<string>();
        foreach (var port in cluster.Ports)
            names.Add(await NameAsync(port));
        var counts = new int[names.Count];
        for (var connection = 0; connection < Connections; connection++)
            counts[names.IndexOf(await NameAsync(proxy.Port))]++;
        return counts;
    }

    private static async Task<string> NameAsync(int port)
    {
        using var client = await RespClient.ConnectAsync(port);
        return client.Call("CLUSTER MYID");
    }
}
