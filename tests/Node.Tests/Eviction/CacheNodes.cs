using System.Net;
using System.Text;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Eviction;

/// <summary>Whole nodes in this process, each with a standalone port and a replica of every shard.</summary>
internal sealed class CacheNodes : IAsyncDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);
    private readonly NodeFailures _failures = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("shardstore-cache-");
    private readonly NodeOptions[] _options;

    private CacheNodes(int count, int shards)
    {
        var ports = Ports.Free(2 * count);
        HostPort[] peers = [.. ports.Take(count).Select(port => new HostPort("127.0.0.1", port))];
        _options = [.. Enumerable.Range(0, count).Select(i =>
            TestCluster.OptionsOf($"n{i + 1}", Path.Combine(_directory.FullName, $"n{i + 1}")) with
            {
                PeerListen = new IPEndPoint(IPAddress.Loopback, ports[i]),
                PeerAnnounce = peers[i],
                Announce = new HostPort("127.0.0.1", 7001 + i),
                StandaloneListen = new IPEndPoint(IPAddress.Loopback, ports[count + i]),
                Join = count > 1 ? [.. peers] : [],
                Shards = shards,
                Replicas = count,
                Loops = 1,
                ElectionMs = 5_000,
            })];
    }

    public NodeRuntime[] All { get; private set; } = [];

    public static async Task<CacheNodes> StartAsync(int count, int shards)
    {
        var nodes = new CacheNodes(count, shards);
        await nodes.RestartAsync();
        return nodes;
    }

    public static long Statistic(RespClient client, string name) =>
        long.Parse(client.Call("info stats memory").Split($"\n{name}:")[1].Split('\r')[0], provider: null);

    public static Task<RespClient> ConnectAsync(NodeRuntime node) =>
        RespClient.ConnectAsync(node.Options.StandaloneListen!);

    /// <summary>The LFU counter that a node has for a key.</summary>
    public static int UsesOf(NodeRuntime node, string key) =>
        node.Core.Eviction.Accesses.Find(0, Encoding.ASCII.GetBytes(key))?.Counter ?? 0;

    /// <summary>Makes each use of a key increment its counter.</summary>
    public async Task CountUsesAsync(RespClient client)
    {
        Assert.Equal("+OK", client.Call("config set maxmemory-policy allkeys-lfu lfu-log-factor 0 lfu-decay-time 0"));
        await Waiting.UntilAsync(
            () => All.All(node => node.Core.Eviction.Accesses.IsOn), Deadline, () => "uses are not recorded");
    }

    public async Task RestartAsync()
    {
        await StopAsync();
        var environment = _failures.Environment;
        All = await Task.WhenAll(_options.Select(options => NodeRuntime.StartAsync(options, environment)));
        await Waiting.UntilAsync(
            () => All.All(node => node.IsReady() && node.Core.Routing.Map.Level == Engine.CommandLevel.Current),
            Deadline, () => "the nodes are not ready");
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _directory.Delete(recursive: true);
        _failures.Dispose();
    }

    private Task StopAsync() => Task.WhenAll(All.Select(node => node.DisposeAsync().AsTask()));
}
