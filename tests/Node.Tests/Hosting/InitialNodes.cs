using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Three initial nodes in this process, whose disks can be exchanged, and a fourth one that can join.
/// </summary>
internal sealed class InitialNodes(ControlPlaneKind plane, bool usesFile) : IAsyncDisposable
{
    private const int PortsPerNode = 4;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(90);

    private readonly string _folder = LiveCluster.NewFolder(onDisk: false);
    private readonly int[] _ports = [.. Ports.Free(4 * PortsPerNode).Order()];
    private readonly ConcurrentDictionary<int, NodeRuntime> _running = [];
    private readonly HttpClient _http = new();

    /// <summary>Why each node would have exited.</summary>
    public ConcurrentDictionary<int, string> Exits { get; } = [];

    /// <summary>The name under which the nodes list each other. Another one changes the id in their greetings.
    /// </summary>
    public string Host { get; set; } = "127.0.0.1";

    /// <summary>Stopping a node has the effect of killing it.</summary>
    public bool StopsAbruptly { get; init; }

    /// <summary>Changes the options of a node, by its number.</summary>
    public Func<int, NodeOptions, NodeOptions> Configure { get; set; } = (_, options) => options;

    public NodeRuntime this[int node] => _running[node];

    public static Task UntilAsync(Func<bool> isSo, string what) => Waiting.UntilAsync(isSo, s_patience, () => what);

    public IPEndPoint PeerEndPoint(int node) => At(node, 1);

    public async Task StartAsync(string disk, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            Exits.TryRemove(node, out _);
            _running[node] = await NodeRuntime.StartAsync(Configure(node, OptionsOf(node, disk)), new NodeEnvironment
            {
                Loggers = NullLoggerFactory.Instance,
                Killed = new CancellationToken(canceled: StopsAbruptly),
                OnFatal = (reason, _) => Exits[node] = reason,
            });
        }
    }

    /// <summary>Starts only some of the initial nodes, and makes them bootstrap a cluster.</summary>
    public async Task BootstrapAsync(string disk, params int[] nodes)
    {
        await StartAsync(disk, nodes);
        await Waiting.UntilAsync(
            () => this[nodes[0]].AdminSource!.ForceBootstrapAsync(default), s_patience, () => "there is no cluster");
        await UntilJoinedAsync(nodes);
    }

    public Task StopAsync(params int[] nodes) => Task.WhenAll(nodes.Select(
        node => _running.TryRemove(node, out var runtime) ? runtime.DisposeAsync().AsTask() : Task.CompletedTask));

    /// <summary>Waits until the nodes serve and know each other.</summary>
    public Task UntilJoinedAsync(params int[] nodes) => UntilAsync(
        () => nodes.All(node => this[node].IsReady()
            && nodes.All(other => this[node].Core.Routing.Map.Node(other) is not null)),
        "the nodes have not joined");

    /// <summary>Repeats a command on the cluster port, following redirects, until it gets the expected reply.</summary>
    public async Task ExpectAsync(int node, string command, string expected)
    {
        var (port, reply) = (At(node, 0).Port, "");
        await Waiting.UntilAsync(() =>
        {
            reply = Call(port, command);
            if (reply.Contains("MOVED", StringComparison.Ordinal))
                port = int.Parse(reply[(reply.LastIndexOf(':') + 1)..], provider: null);
            return reply.Contains(expected, StringComparison.Ordinal);
        }, s_patience, () => $"{command} on n{node}: {reply}");
    }

    public string Call(int node, string command, bool isStandalone) =>
        Call(At(node, isStandalone ? 3 : 0).Port, command);

    public Task<RespClient> ConnectAsync(int node) => RespClient.ConnectAsync(At(node, 0));

    public async Task<(HttpStatusCode Status, string Text)> AdminAsync(int node, HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, $"http://{At(node, 2)}{path}");
        using var response = await _http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public NodeOptions OptionsOf(int node, string disk)
    {
        HostPort[] join = [.. Enumerable.Range(1, 3).Select(other => new HostPort(Host, At(other, 1).Port))];
        var file = Path.Combine(_folder, $"nodes-{Host}");
        if (!File.Exists(file))
            File.WriteAllLines(file, join.Select(address => address.ToString()));
        return TestCluster.OptionsOf($"n{node}", Path.Combine(_folder, $"{disk}-{node}")) with
        {
            Listen = At(node, 0),
            PeerListen = At(node, 1),
            AdminListen = At(node, 2),
            StandaloneListen = At(node, 3),
            Announce = new HostPort("127.0.0.1", At(node, 0).Port),
            PeerAnnounce = new HostPort(Host, At(node, 1).Port),
            AnnounceAdminPort = At(node, 2).Port,
            Join = node > 3 ? [] : usesFile ? [new HostPortSource($"file:{file}")] : join,
            FoundingNodes = usesFile && node <= 3 ? 3 : null,
            Enter = node > 3 ? new HostPort("127.0.0.1", At(2, 2).Port) : null,
            Shards = 1,
            Replicas = 3,
            ControlPlane = plane,
        };
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync([.. _running.Keys]);
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static string Call(int port, string command)
    {
        using var client = RespClient.ConnectAsync(port).GetAwaiter().GetResult();
        return client.Call(command);
    }

    private IPEndPoint At(int node, int kind) => new(IPAddress.Loopback, _ports[(PortsPerNode * (node - 1)) + kind]);
}
