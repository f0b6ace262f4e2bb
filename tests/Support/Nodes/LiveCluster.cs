using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ShardStore.Tests.Redis;

namespace ShardStore.Tests.Nodes;

/// <summary>A cluster of `shardstore node` commands on free loopback ports, each with its own data directory. Disposing
/// of it stops the nodes and deletes their data.</summary>
internal sealed class LiveCluster : IAsyncDisposable
{
    public static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(90);
    private readonly ClusterShape _shape;
    private int[] _peerPorts = [];
    private readonly IRunningCommand?[] _nodes;
    private readonly List<IAsyncDisposable> _owned = [];

    private LiveCluster(ClusterShape shape)
    {
        _shape = shape;
        TakePorts();
        StandalonePorts = Tests.Ports.Free(shape.HasStandalonePorts ? Count : 0);
        _nodes = new IRunningCommand?[shape.Nodes];
        Folder = NewFolder(shape.OnDisk);
    }

    public int Count => _shape.Nodes;

    /// <summary>Client ports, by node index from 0.</summary>
    public IReadOnlyList<int> Ports { get; private set; } = [];

    public IReadOnlyList<int> AdminPorts { get; private set; } = [];
    public IReadOnlyList<int> StandalonePorts { get; }
    public IReadOnlyList<int> PeerPorts => _peerPorts;
    public string Folder { get; }
    public string[] Endpoints => [.. Ports.Select(port => $"127.0.0.1:{port}")];
    public IRunningCommand this[int node] =>
        _nodes[node] ?? throw new InvalidOperationException($"node {node + 1} is down");

    /// <param name="shape">How the cluster should be.</param>
    /// <param name="prepare">Runs before the nodes, on their empty folder.</param>
    public static async Task<LiveCluster> StartAsync(
        ClusterShape? shape = null, Func<LiveCluster, Task>? prepare = null)
    {
        var cluster = await BeginAsync(shape, prepare);
        try
        {
            await cluster.WaitReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>The nodes start, and nothing is waited for.</summary>
    public static async Task<LiveCluster> BeginAsync(
        ClusterShape? shape = null, Func<LiveCluster, Task>? prepare = null)
    {
        var cluster = new LiveCluster(shape ?? new ClusterShape());
        try
        {
            if (prepare != null)
                await prepare(cluster);
            for (var i = 0; i < cluster.Count; i++)
            {
                if (shape?.FirstProgram is { } program)
                    cluster.StartProgram(i, program);
                else
                    cluster.Start(i);
            }
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Something inside the folder that must go after the nodes and before the folder.</summary>
    public T Own<T>(T owned) where T : IAsyncDisposable
    {
        _owned.Add(owned);
        return owned;
    }

    /// <summary>Other ones, for nodes that are started from now on. In order, since that numbers the nodes.</summary>
    /// <param name="only">Of one node, by index.</param>
    public void TakePorts(int? only = null)
    {
        var ports = Tests.Ports.Free(3 * Count).Order().ToArray();
        (Ports, AdminPorts, _peerPorts) = (Next(Ports, 0), Next(AdminPorts, 1), Next(_peerPorts, 2));

        int[] Next(IReadOnlyList<int> now, int part) =>
            [.. Enumerable.Range(0, Count).Select(
                node => (only ?? node) == node ? ports[(part * Count) + node] : now[node])];
    }

    public string DirOf(int node) => Path.Combine(Folder, $"n{node + 1}");

    /// <summary>The command line of a node, for tests that start it themselves.</summary>
    public string[] ArgumentsOf(int node) =>
    [
        "node", "--id", $"n{node + 1}", "--dir", DirOf(node),
        "--listen", At(Ports[node]), "--peer-listen", At(_peerPorts[node]), "--admin-listen", At(AdminPorts[node]),
        "--join", string.Join(',', _peerPorts.Select(At)),
        .. _shape.Shards > 0 ? ["--shards", Text(_shape.Shards)] : Array.Empty<string>(),
        "--replicas", Text(_shape.Replicas),
        .. _shape.HasDefaults ? Array.Empty<string>() :
        [
            "--memory-mb", Text(_shape.MemoryMb),
            "--capacity-cores", Text((node == 0 ? _shape.CapacityCoresOfFirst : null) ?? _shape.CapacityCores),
            "--loops", Text(_shape.Loops), "--balancer", _shape.Balancer,
        ],
        "--checkpoint-mb", Text(_shape.CheckpointMb), .. _shape.More, .. _shape.MoreOf(node),
        .. _shape.HasStandalonePorts ? ["--standalone-listen", At(StandalonePorts[node])] : Array.Empty<string>(),
        .. node == 0 ? _shape.OfFirst.Behind : [],
    ];

    public NodeProcess ProcessOf(int node) => this[node] as NodeProcess
        ?? throw new InvalidOperationException($"n{node + 1} is not a process; set {nameof(_shape.UsesProcesses)}");

    public void Start(int node)
    {
        string[] wrapper = [.. _shape.Wrapper, .. node == 0 ? _shape.OfFirst.Before : []];
        if (_shape.UsesProcesses || wrapper.Length > 0)
            StartUnder(node, wrapper);
        else
            _nodes[node] = InProcessCommand.Start(ArgumentsOf(node));
    }

    /// <summary>Starts a node with another shardstore.dll, such as that of an earlier release.</summary>
    public void StartProgram(int node, string program) =>
        _nodes[node] = NodeProcess.StartProgram(program, ArgumentsOf(node));

    /// <summary>Under another program, such as strace.</summary>
    public NodeProcess StartUnder(int node, IEnumerable<string> wrapper)
    {
        _nodes[node] = NodeProcess.StartUnder(wrapper, ArgumentsOf(node));
        return ProcessOf(node);
    }

    /// <summary>Waits for a node to end by itself; returns its code and what it wrote.</summary>
    public async Task<(int ExitCode, string Errors)> WaitEndAsync(int node, TimeSpan timeout)
    {
        await using var process = Take(node);
        await process.WaitForExitAsync(timeout);
        return (process.ExitCode, process.Errors);
    }

    public async Task KillAsync(int node)
    {
        await using var process = Take(node);
        await process.KillAsync();
    }

    /// <summary>SIGTERM and a drain, which must end well.</summary>
    public async Task StopAsync(int node)
    {
        await using var process = Take(node);
        var code = await process.StopAsync();
        Safety.Check(code == 0, $"n{node + 1} stopped with code {code} and wrote:\n{process.Errors}{process.Output}");
    }

    /// <summary>kill -9 and start, without waiting for the node to be ready.</summary>
    public async Task RestartAsync(int node)
    {
        await KillAsync(node);
        Start(node);
    }

    /// <summary>Every running node knows a leader of every shard, and all tell the same map.</summary>
    public async Task WaitReadyAsync()
    {
        var seen = "";
        await Waiting.UntilAsync(
            async () =>
            {
                FailIfEnded();
                var maps = await Task.WhenAll(Running().Select(MapSeenByAsync));
                seen = string.Join("\n---\n", maps);
                return maps.All(map => map.Length > 0 && map == maps[0] && ShowsAll(map));
            },
            ReadyTimeout,
            () => $"the cluster is not ready; its maps:\n{seen}\n{Errors()}");
    }

    /// <summary>What all nodes wrote to stderr and stdout, for a failing test to show.</summary>
    public string Errors() => string.Join('\n', Enumerable.Range(0, Count).Select(node =>
        _nodes[node] is { } process ? $"n{node + 1}: {process.Errors}{process.Output}" : $"n{node + 1}: down"));

    public Task<RespClient> ConnectAsync(int node = 0) => RespClient.ConnectAsync(Ports[node]);

    public Task<RespClient> ConnectStandaloneAsync(int node = 0) => RespClient.ConnectAsync(StandalonePorts[node]);

    /// <summary>As soon as the node listens, however little it knows yet.</summary>
    public async Task<RespClient> ConnectAtOnceAsync(int node = 0)
    {
        RespClient? client = null;
        await Waiting.UntilAsync(
            async () =>
            {
                try
                {
                    client = await ConnectAsync(node);
                    return true;
                }
                catch (SocketException)
                {
                    return false;
                }
            },
            ReadyTimeout, Errors);
        return client!;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await NodeProcess.DisposeAllAsync(_nodes);
        }
        finally
        {
            foreach (var owned in _owned)
                await owned.DisposeAsync();
            Directory.Delete(Folder, recursive: true);
        }
    }

    private IRunningCommand Take(int node)
    {
        var process = this[node];
        _nodes[node] = null;
        return process;
    }

    private IEnumerable<int> Running() => Enumerable.Range(0, Count).Where(node => _nodes[node] != null);

    private void FailIfEnded()
    {
        foreach (var node in Running().Where(node => this[node].HasExited))
            Safety.Fail($"n{node + 1} exited with code {this[node].ExitCode}:\n{Errors()}");
    }

    /// <summary>Slots that have a node in what CLUSTER NODES tells.</summary>
    public static int SlotsIn(string map)
    {
        var slots = 0;
        foreach (var range in map.Split('\n').SelectMany(line => line.Split(' ').Skip(8)))
        {
            var ends = range.Split('-');
            slots += Number(ends[^1]) - Number(ends[0]) + 1;
        }
        return slots;
    }

    private bool ShowsAll(string map) =>
        SlotsIn(map) == 16_384 && map.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length == Count;

    /// <summary>CLUSTER NODES without "myself"; empty while the node does not answer or has no leader for a shard.
    /// </summary>
    private async Task<string> MapSeenByAsync(int node)
    {
        try
        {
            using var client = await RespClient.ConnectAsync(Ports[node]);
            // Asks every shard: a map may still name leaders that are only presumed.
            var map = client.Call("CLUSTER NODES").Trim('"');
            return client.Call("DBSIZE").StartsWith(':') ? map.Replace("myself,", "", StringComparison.Ordinal) : "";
        }
        catch (Exception refused) when (refused is SocketException or IOException)
        {
            return "";
        }
    }

    /// <summary>Memory-backed where there is room, unless the test is about disks: syncs of a shared disk cost most of
    /// the time of tests that ask about protocols.</summary>
    internal static string NewFolder(bool onDisk)
    {
        const string memory = "/dev/shm";
        const long roomBytesMin = 4L << 30;
        if (onDisk || !Directory.Exists(memory) || new DriveInfo(memory).AvailableFreeSpace < roomBytesMin)
            return Directory.CreateTempSubdirectory("shardstore-test-").FullName;
        return Directory.CreateDirectory(Path.Combine(memory, $"shardstore-test-{Guid.NewGuid():N}")).FullName;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static string At(int port) => new IPEndPoint(IPAddress.Loopback, port).ToString();

    private static string Text(double number) => number.ToString(CultureInfo.InvariantCulture);
}
