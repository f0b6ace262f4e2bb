using System.Globalization;
using System.Net;
using System.Text.Json;
using ShardStore.Tests.Nodes;

namespace ShardStore.Tests.Topology;

/// <summary>Real nodes in network namespaces, with a round trip for each pair of zones. This process reaches every node
/// without a delay, so a client is in the zone of the node that it connects to. Hosts are numbered from 0.</summary>
internal sealed class ZonedCluster : IAsyncDisposable
{
    private const int ClientPort = 7001;
    private const int StandalonePort = 6379;
    private const int PeerPort = 7101;
    private const int AdminPort = 8001;
    private static readonly TimeSpan s_readyTimeout = TimeSpan.FromSeconds(120);
    private readonly string _folder = LiveCluster.NewFolder(onDisk: false);
    private readonly NodeProcess?[] _nodes;
    private readonly NodeLan _lan;
    private ToolProcess? _links;

    private ZonedCluster(string[] zones)
    {
        (Zones, _nodes) = (zones, new NodeProcess?[zones.Length]);
        _lan = new NodeLan(zones.Length, NodeLan.OwnNetwork);
        Api = new AdminApi([.. Hosts.Select(AdminOf)]);
    }

    /// <summary>The zone of each host.</summary>
    public IReadOnlyList<string> Zones { get; }

    public AdminApi Api { get; }

    public IEnumerable<int> Hosts => Enumerable.Range(0, Zones.Count);

    /// <param name="zones">The zone of each host. A zone such as eu-a is in the region eu.</param>
    /// <param name="roundTrips">Pairs that are not listed have no delay.</param>
    /// <param name="settings">More options for every node.</param>
    public static async Task<ZonedCluster> StartAsync(
        string[] zones, (string One, string Other, double Ms)[] roundTrips, params string[] settings)
    {
        var cluster = new ZonedCluster(zones);
        try
        {
            await cluster.ConnectAsync(roundTrips);
            foreach (var host in cluster.Hosts)
                cluster.Start(host, settings);
            await cluster.WaitReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public IPEndPoint EndpointOf(int host) => IPEndPoint.Parse(At(host, ClientPort));

    public IPEndPoint StandaloneOf(int host) => IPEndPoint.Parse(At(host, StandalonePort));

    public string AdminOf(int host) => At(host, AdminPort);

    /// <summary>The zone of a node, by its name in the admin API.</summary>
    public string ZoneOf(string node) => Zones[int.Parse(node[1..], CultureInfo.InvariantCulture) - 1];

    /// <summary>All bytes that the kernel has sent from one zone to another, including the headers.</summary>
    public long BytesBetweenZones() => Hosts.Sum(host => _lan.SentBytes(host, "wan0"));

    /// <summary>All bytes that the hosts of the other zones have sent to anyone, including this process.</summary>
    public long BytesSentOutside(string zone) => Hosts.Where(host => Zones[host] != zone)
        .Sum(host => _lan.SentBytes(host, "eth0") + _lan.SentBytes(host, "wan0"));

    public async Task KillAsync(int host)
    {
        await using var node = _nodes[host]!;
        _nodes[host] = null;
        await node.KillAsync();
    }

    /// <summary>What the nodes wrote to stderr.</summary>
    public string Errors() => string.Join('\n', Hosts.Select(host => $"n{host + 1}: {_nodes[host]?.Errors ?? "down"}"));

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        try
        {
            await using var links = _links;
            await NodeProcess.DisposeAllAsync(_nodes);
        }
        finally
        {
            _lan.Dispose();
            Directory.Delete(_folder, recursive: true);
        }
    }

    private Task ConnectAsync((string One, string Other, double Ms)[] roundTrips)
    {
        _lan.Open();
        var hosts = Hosts.Select(host => new[] { _lan.NamespaceOf(host), _lan.AddressOf(host), Zones[host] });
        _links = ToolProcess.Start(
            OutsidePrograms.Ip, "netns", "exec", _lan.SwitchNamespace, OutsidePrograms.Python,
            Path.Combine(AppContext.BaseDirectory, "Topology", "zone_links.py"), JsonSerializer.Serialize(hosts),
            JsonSerializer.Serialize(roundTrips.Select(pair => new object[] { pair.One, pair.Other, pair.Ms })));
        return _links.WaitForLineAsync("ready", s_readyTimeout);
    }

    private void Start(int host, string[] settings)
    {
        string[] region = Zones[host].Split('-') is [var name, _] ? ["--region", name] : [];
        _nodes[host] = NodeProcess.StartIn(_lan.NamespaceOf(host),
        [
            "node", "--id", $"n{host + 1}", "--dir", Path.Combine(_folder, $"n{host + 1}"), "--allow-remote",
            "--listen", At(host, ClientPort), "--standalone-listen", At(host, StandalonePort),
            "--peer-listen", At(host, PeerPort), "--admin-listen", AdminOf(host),
            "--join", string.Join(',', Hosts.Select(other => At(other, PeerPort))),
            "--memory-mb", "64", "--zone", Zones[host], .. region, .. settings,
        ]);
    }

    private async Task WaitReadyAsync()
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(2) };
        foreach (var host in Hosts)
        {
            await Waiting.UntilAsync(
                async () => _nodes[host]!.HasExited
                    ? throw new InvalidOperationException($"n{host + 1} has exited:\n{Errors()}")
                    : await Record.ExceptionAsync(() => http.GetStringAsync($"http://{AdminOf(host)}/readyz")) is null,
                s_readyTimeout, Errors);
        }
    }

    private string At(int host, int port) => $"{_lan.AddressOf(host)}:{port}";
}
