using System.Diagnostics;
using ShardStore.Client;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Splits;

/// <summary>One key gets more reads than a node can serve.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class HotKeyTests(ITestOutputHelper output) : IDisposable
{
    private const double Cores = 0.15;
    private const int Readers = 4_096;
    private const string Key = "hot";
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>The cost of a read is learned only after the nodes' first 30 s, and slowly on a busy machine.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(240);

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

        await Waiting.UntilAsync(
            async () =>
            {
                await ReadsPerSecondAsync(spread);
                return (await api.ShardsAsync()).Any(shard => shard.Replicas.All(replica => replica.ReadWeight > 0));
            },
            Patience, () => "the reads are not spread");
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
