using System.Globalization;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.ShardCount;

/// <summary>Three node processes with one loop each and the default policy, which further nodes can join.</summary>
internal sealed class GrowingCluster : IAsyncDisposable
{
    private readonly ClusterShape _shape;
    private readonly List<NodeProcess> _joined = [];

    private GrowingCluster(LiveCluster first, ClusterShape shape) =>
        (First, _shape, Api) = (first, shape, new AdminApi(first.AdminPorts));

    public LiveCluster First { get; }

    public AdminApi Api { get; }

    public IEnumerable<NodeProcess> Processes =>
        Enumerable.Range(0, First.Count).Select(First.ProcessOf).Concat(_joined);

    /// <param name="shards">0 for the default.</param>
    /// <param name="nodesMax">The cores are divided among that many nodes.</param>
    public static async Task<GrowingCluster> StartAsync(int shards, int nodesMax, int memoryMb)
    {
        var shape = new ClusterShape
        {
            Shards = shards,
            Loops = 1,
            MemoryMb = memoryMb,
            CapacityCores = Math.Round((double)Environment.ProcessorCount / nodesMax, 2),
            Balancer = "predictive",
            OnDisk = true,
            UsesProcesses = true,
        };
        return new GrowingCluster(await LiveCluster.StartAsync(shape), shape);
    }

    /// <summary>Returns a load with half reads and half writes on the cluster ports, after it has written all keys.
    /// </summary>
    public async Task<BenchOptions> FillAsync(int keys)
    {
        var load = new BenchOptions
        {
            Endpoints = First.Endpoints,
            Keys = keys,
            Connections = 16,
            Pipeline = 256,
            CheckReplies = true,
            ReplyTimeoutMs = 30_000,
        };
        await LoadGenerator.FillAsync(load, CancellationToken.None);
        return load with { Pipeline = 1, Connections = 64 };
    }

    /// <summary>Starts a node, and waits until it is a member.</summary>
    public async Task JoinAsync()
    {
        var (number, ports) = (First.Count + _joined.Count + 1, Ports.Free(3).Select(At).ToArray());
        _joined.Add(NodeProcess.Start(
            "node", "--id", $"n{number}", "--dir", First.DirOf(number - 1), "--listen", ports[0], "--peer-listen",
            ports[1], "--admin-listen", ports[2], "--join-existing", At(First.AdminPorts[0]),
            "--loops", "1", "--memory-mb", $"{_shape.MemoryMb}",
            "--capacity-cores", _shape.CapacityCores.ToString(CultureInfo.InvariantCulture)));
        await Waiting.UntilAsync(
            async () => _joined[^1].HasExited
                || (await Api.NodesAsync()).Any(node => node.Number == number && node.Utilization is not null),
            LiveCluster.ReadyTimeout, () => _joined[^1].Errors);
        Assert.False(_joined[^1].HasExited, _joined[^1].Errors);

        static string At(int port) => $"127.0.0.1:{port}";
    }

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await NodeProcess.DisposeAllAsync(_joined);
        await First.DisposeAsync();
    }
}
