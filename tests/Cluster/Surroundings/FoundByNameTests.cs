using System.Globalization;
using System.Text.Json;
using ShardStore.Tests;
using ShardStore.Tests.Fakes;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>Real nodes that are told a name instead of each other's addresses.</summary>
[Trait("Category", Categories.Slow)]
public sealed class FoundByNameTests : IAsyncLifetime
{
    private const string Peers = "_peer._tcp.example.com";
    private const string Admins = "_admin._tcp.example.com";
    private readonly NameServer _names = new();
    private readonly string _folder = LiveCluster.NewFolder(onDisk: false);
    private readonly int[] _ports = Ports.Free(12);
    private readonly List<InProcessCommand> _nodes = [];
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        try
        {
            await NodeProcess.DisposeAllAsync(_nodes);
        }
        finally
        {
            await _names.DisposeAsync();
            _http.Dispose();
            Directory.Delete(_folder, recursive: true);
        }
    }

    [Fact]
    public async Task Nodes_found_a_cluster_by_service_records_as_soon_as_all_are_named_and_others_enter_it()
    {
        _names.SetServices(Peers, Named(0, PeerPort));
        for (var node = 0; node < 3; node++)
            Start(node, "--join", $"srv://{_names.Authority}/{Peers}", "--founding-nodes", "3");
        await Waiting.UntilAsync(
            () => _nodes.All(node => (node.Output + node.Errors).Contains("the cluster needs 3 initial nodes")),
            LiveCluster.ReadyTimeout, Errors);
        _names.SetServices(Peers, [.. Named(2, PeerPort), .. Named(0, PeerPort), .. Named(1, PeerPort)]);
        await WaitAsync(nodes: 3);

        _names.SetServices(Admins, [.. Named(1, AdminPort), .. Named(0, AdminPort)]);
        Start(3, "--enter", $"srv://{_names.Authority}/{Admins}");
        await WaitAsync(nodes: 4);
    }

    /// <summary>Its own record knows the members.</summary>
    [Fact]
    public async Task A_node_comes_back_while_the_name_server_does_not_answer()
    {
        _names.SetServices(Peers, Named(0, PeerPort));
        string[] join = ["--join", $"srv://{_names.Authority}/{Peers}", "--founding-nodes", "1"];
        Start(0, join);
        await WaitAsync(nodes: 1);
        await _nodes[0].StopAsync();
        _names.IsSilent = true;
        Start(0, join);
        await WaitAsync(nodes: 1);
    }

    private void Start(int node, params string[] how) => _nodes.Add(InProcessCommand.Start(
        [
            "node", "--id", $"n{node + 1}", "--dir", Path.Combine(_folder, $"n{node + 1}"),
            "--listen", At(ClientPort(node)), "--peer-listen", At(PeerPort(node)),
            "--admin-listen", At(AdminPort(node)), "--memory-mb", "64", "--capacity-cores", "1", "--balancer", "off",
            .. how,
        ]));

    /// <summary>The last node serves, and all know of so many.</summary>
    private Task WaitAsync(int nodes) => Waiting.UntilAsync(
        async () =>
        {
            for (var node = 0; node < nodes; node++)
            {
                if (await CountSeenByAsync(node) != nodes)
                    return false;
            }
            using var client = await RespClient.ConnectAsync(ClientPort(nodes - 1));
            return client.Call("DBSIZE").StartsWith(':');
        },
        LiveCluster.ReadyTimeout, Errors);

    /// <summary>0 while the node does not answer.</summary>
    private async Task<int> CountSeenByAsync(int node)
    {
        try
        {
            using var answer = await _http.GetAsync($"http://{At(AdminPort(node))}/api/v1/nodes");
            if (!answer.IsSuccessStatusCode)
                return 0;
            using var nodes = await JsonDocument.ParseAsync(await answer.Content.ReadAsStreamAsync());
            return nodes.RootElement.GetArrayLength();
        }
        catch (Exception unanswered) when (unanswered is HttpRequestException or TaskCanceledException)
        {
            return 0;
        }
    }

    private string Errors() => string.Join('\n', _nodes.Select(node => node.Errors + node.Output));

    private static (string Host, int Port)[] Named(int node, Func<int, int> port) => [("127.0.0.1", port(node))];

    private int ClientPort(int node) => _ports[node];

    private int PeerPort(int node) => _ports[4 + node];

    private int AdminPort(int node) => _ports[8 + node];

    private static string At(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
}
