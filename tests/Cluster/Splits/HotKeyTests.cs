using System.Diagnostics;
using System.Globalization;
using System.Text;
using ShardStore.Client;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using Xunit.Abstractions;

namespace ShardStore.Cluster.Tests.Splits;

/// <summary>One key gets more reads than a node can serve.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class HotKeyTests(ITestOutputHelper output) : IDisposable
{
    private const double Cores = 0.15;
    private const int Readers = 4_096;
    private const string Key = "hot";
    private static readonly int Slot = HashSlot.Of(Encoding.ASCII.GetBytes(Key));
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);
    private readonly Figures _figures = new(output);
    private readonly List<CpuLimit> _limits = [];

    public void Dispose() => _limits.ForEach(limit => limit.Dispose());

    [LongFact]
    public async Task The_reads_of_a_hot_key_are_spread_over_its_replicas_and_see_every_write()
    {
        var shape = new ClusterShape { Shards = 3, Loops = 1, CapacityCores = Cores, Balancer = "predictive" };
        await using var cluster = await LiveCluster.StartAsync(shape with { UsesProcesses = true });
        using var api = new AdminApi(cluster.AdminPorts);
        var options = new ClientOptions { Endpoints = cluster.Endpoints };
        await using var spread = await ShardStoreClient.ConnectAsync(options);
        await using var leaderOnly = await ShardStoreClient.ConnectAsync(options with { FollowReadWeights = false });
        (await spread.SetAsync(Key, "v")).EnsureDone();

        await Waiting.WatchAsync(
            async () =>
            {
                var hot = (await api.ShardsAsync()).Single(shard => shard.FirstSlot <= Slot && Slot <= shard.LastSlot);
                if (hot.Replicas.All(replica => replica.ReadWeight > 0))
                    return true;
                if (hot.Leader is { } leader)
                    await OverloadAsync(cluster, int.Parse(leader[1..], CultureInfo.InvariantCulture) - 1);
                return false;
            },
            LiveCluster.ReadyTimeout, () => "the reads are not spread");
        // The client fetches the weights in the first period, and the followers compile their code in the second.
        await ReadsPerSecondAsync(spread);
        await ReadsPerSecondAsync(spread);

        for (var value = 0; value < 300; value++)
        {
            (await leaderOnly.SetAsync(Key, $"{value}")).EnsureDone();
            Safety.Equal($"{value}", await spread.GetStringAsync(Key), "a read after an acknowledged write");
        }
        if (LongTests.SoakUnasked is null && CpuLimit.Missing() is null)
            await CompareAsync(cluster, leaderOnly, spread);
    }

    /// <summary>Keeps a node at a CPU share that three replicas can bear, whatever the speed of the machine. The SDK
    /// needs more CPU for a read than the node does, so it cannot do that on a busy machine.</summary>
    private static async Task OverloadAsync(LiveCluster cluster, int node)
    {
        const int Depth = 200;
        const double CpuShare = 1.6;
        byte[] pipeline = [.. Enumerable.Repeat($"GET {Key}", Depth).SelectMany(RespClient.Encode)];
        using var client = await cluster.ConnectAsync(node);
        using var process = Process.GetProcessById(cluster.ProcessOf(node).Id);
        var before = process.TotalProcessorTime;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Period / 2; process.Refresh())
        {
            await Waiting.LastAsync(((process.TotalProcessorTime - before) / (CpuShare * Cores)) - clock.Elapsed);
            client.SendRaw(pipeline);
            for (var reply = 0; reply < Depth; reply++)
                client.Read();
        }
    }

    private async Task CompareAsync(LiveCluster cluster, ShardStoreClient leaderOnly, ShardStoreClient spread)
    {
        for (var node = 0; node < cluster.Count; node++)
        {
            _limits.Add(CpuLimit.Make($"shardstore-hot-key-{cluster.ProcessOf(node).Id}"));
            _limits[node].Set(Cores);
            _limits[node].Add(cluster.ProcessOf(node).Id);
        }
        for (var round = 0; round < 3; round++)
        {
            var (one, all) = (await ReadsPerSecondAsync(leaderOnly), await ReadsPerSecondAsync(spread));
            _figures.Write($"{one:0} reads/s from the leader, {all:0} from all replicas: {all / one:0.00} times");
        }
    }

    private static async Task<double> ReadsPerSecondAsync(ShardStoreClient client)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Readers).Select(_ => Task.Run(async () =>
        {
            var reads = 0;
            for (; clock.Elapsed < Period; reads++)
                Assert.NotNull(await client.GetStringAsync(Key));
            return reads;
        })));
        return counts.Sum() / clock.Elapsed.TotalSeconds;
    }
}
