using System.Diagnostics;
using ShardStore.Client;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using ShardStore.Tests.Topology;

namespace ShardStore.Cluster.Tests.Topology;

/// <summary>Seven nodes in three zones, of which two are 2 ms apart and the third is 80 ms away. The clients use both
/// nodes of the zone eu-b. It needs root for the network namespaces.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class DistantZoneBenchmark(ITestOutputHelper output)
{
    private const string Policy = """{ "format": 1, "mode": "predictive", "limits": { "repairAfterSeconds": 15 } }""";
    private static readonly TimeSpan s_phase = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(100);
    private readonly Figures _figures = new(output);
    private readonly List<string> _missed = [];

    [SoakFact]
    public async Task Reads_stay_in_the_zone_leaders_come_near_and_the_loss_of_a_zone_is_repaired()
    {
        await using var cluster = await ZonedCluster.StartAsync(
            ["eu-a", "eu-a", "eu-a", "eu-b", "eu-b", "us-a", "us-a"],
            [("eu-a", "eu-b", 2), ("eu-a", "us-a", 80), ("eu-b", "us-a", 80)],
            "--shards", "14", "--balancer", "off", "--loops", "1");
        var clients = new ZoneClients([cluster.StandaloneOf(3), cluster.StandaloneOf(4)]);
        await clients.FillAsync();
        await CompareReadsAsync(cluster, clients);
        await CheckLinksAsync(cluster);
        await MoveLeadersAsync(cluster, clients);
        await LoseFirstZoneAsync(cluster, clients);
        clients.CheckHistories();
        Assert.Empty(_missed);
    }

    /// <summary>An LRU policy makes the nodes forward every read to its leader.</summary>
    private async Task CompareReadsAsync(ZonedCluster cluster, ZoneClients clients)
    {
        using var admin = await RespClient.ConnectAsync(cluster.StandaloneOf(3));
        Assert.Equal("+OK", admin.Call("CONFIG SET maxmemory 1gb maxmemory-policy allkeys-lru"));
        var forwarded = await BytesPerReadAsync(cluster, clients);
        await ShowTopologyAsync(cluster, host: 4);
        Assert.Equal("+OK", admin.Call("CONFIG SET maxmemory 0 maxmemory-policy noeviction"));
        var local = await BytesPerReadAsync(cluster, clients);
        Report(
            local < 0.2 * forwarded,
            $"bytes between zones for a read of 4 KB: {forwarded:0} forwarded, {local:0} from followers in the zone");
        var plain = await ShareFromOtherZonesAsync(cluster, zone: null);
        var zoned = await ShareFromOtherZonesAsync(cluster, "eu-b");
        Report(zoned < 0.2 * plain, $"the .NET client reads {plain:P0} from other zones, and {zoned:P0} with Zone");
    }

    /// <summary>What the nodes outside eu-b send to anyone, as a share of the values that a client has read.</summary>
    private static async Task<double> ShareFromOtherZonesAsync(ZonedCluster cluster, string? zone)
    {
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = [$"{cluster.EndpointOf(3)}"], Zone = zone });
        KvBytes[] keys = [.. Enumerable.Range(0, 500).Select(key => (KvBytes)ZoneClients.KeyOf(key))];
        var (before, read) = (cluster.BytesSentOutside("eu-b"), 0L);
        for (var round = 0; round < 10; round++)
            read += (await client.GetManyAsync(keys)).Sum(result => result.Value!.Value.Length);
        return (double)(cluster.BytesSentOutside("eu-b") - before) / read;
    }

    private static async Task<double> BytesPerReadAsync(ZonedCluster cluster, ZoneClients clients)
    {
        await clients.ReadAsync(s_phase / 4);
        var before = cluster.BytesBetweenZones();
        var reads = await clients.ReadAsync(s_phase);
        return (double)(cluster.BytesBetweenZones() - before) / reads;
    }

    private async Task CheckLinksAsync(ZonedCluster cluster)
    {
        foreach (var host in cluster.Hosts)
        {
            using var api = new AdminApi([cluster.AdminOf(host)]);
            var topology = await api.TopologyAsync();
            Assert.Equal(9, topology.Links.Count);
            Assert.Equal(["node", "zone"], topology.LossTolerance!.Survives);
            foreach (var link in topology.Links)
            {
                var ms = link.From == link.To ? 0 : link.From[..2] == link.To[..2] ? 2 : 80;
                if (!(link.RoundTripMs >= ms && link.RoundTripMs < ms + 2))
                    _missed.Add($"n{host + 1} reports {link}");
            }
        }
    }

    private async Task MoveLeadersAsync(ZonedCluster cluster, ZoneClients clients)
    {
        var before = await clients.WriteAsync(s_phase);
        var (distant, waited) = (await DistantLeadersAsync(cluster), Stopwatch.StartNew());
        await cluster.Api.SetPolicyAsync(Policy);
        while (await DistantLeadersAsync(cluster) > 0 && waited.Elapsed < s_patience)
            await clients.WriteAsync(s_phase / 2);
        var seconds = waited.Elapsed.TotalSeconds;
        var after = await clients.WriteAsync(2 * s_phase);
        var left = await DistantLeadersAsync(cluster);
        Report(left == 0, $"leaders in the distant zone: {distant} before, {left} after {seconds:0} s");
        Report(before.Percentile(99) > 80 && after.Percentile(99) < 20, $"writes before: {before}; after: {after}");
    }

    private async Task LoseFirstZoneAsync(ZonedCluster cluster, ZoneClients clients)
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.KillAsync));
        var waited = Stopwatch.StartNew();
        await Waiting.UntilAsync(
            async () => await Record.ExceptionAsync(cluster.Api.ClusterAsync) is null
                && (await cluster.Api.ClusterAsync()).MetaLeader is { } leader && cluster.ZoneOf(leader) != "eu-a",
            s_patience, cluster.Errors);
        _figures.Write($"a controller outside the lost zone after {waited.Elapsed.TotalSeconds:0.0} s");
        await Waiting.UntilAsync(
            async () => (await cluster.Api.ShardsAsync()).All(shard => shard.Replicas.Count == 3
                && shard.Replicas.All(replica => replica.IsVoter && cluster.ZoneOf(replica.Node) != "eu-a")),
            s_patience, cluster.Errors);
        _figures.Write($"all shards repaired after {waited.Elapsed.TotalSeconds:0} s, of which 15 s are the policy's");
        await clients.ReadAsync(s_phase / 4);
        await ShowTopologyAsync(cluster, host: 6);
    }

    private static async Task<int> DistantLeadersAsync(ZonedCluster cluster) =>
        (await cluster.Api.ShardsAsync()).Count(shard => shard.Leader is { } node && cluster.ZoneOf(node) == "us-a");

    private async Task ShowTopologyAsync(ZonedCluster cluster, int host) => _figures.Write(
        (await NodeProcess.RunAsync("ctl", "--admin", $"http://{cluster.AdminOf(host)}", "topology")).Checked());

    private void Report(bool isMet, string line)
    {
        _figures.Write(line);
        if (!isMet)
            _missed.Add(line);
    }
}
