using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Tls;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Tests.Commands;
using ShardStore.Node.Tests.Transport;

namespace ShardStore.Node.Tests.Tls;

/// <summary>One node's client ports, plain and TLS. It leads the first of two shards, another node the second.
/// </summary>
internal sealed class TlsFront : IClusterView, IAsyncDisposable
{
    public const int OtherTlsPort = 7402;

    private readonly TestPeer.LineLogger _log = new();
    private readonly LocalRouter _router;
    private readonly TlsStore _store;
    private readonly RespServer _server;

    private TlsFront(TestCertificates certificates, TlsDemand demand, CertificateUser user)
    {
        var live = new LiveSettings(new KeyEvents(), new MemoryLimit());
        _router = new LocalRouter(2, events: live.Events);
        _store = TlsStore.Open(
            certificates.OptionsOf("n1") with { AuthClients = demand, AuthClientsUser = user }, _log)!;
        Tls = new TlsClients(_store, new IPEndPoint(IPAddress.Loopback, 0));
        var map = LocalCluster.MapOf(2);
        Map = new ShardMap(
            map.Epoch, map.ClusterId, [.. map.Nodes.Select(node => node with { TlsPort = 7400 + node.Number })],
            map.Shards.SetItem(1, map.Shards[1] with { LeaderNode = 2 }));
        var options = new RespServerOptions
        {
            Live = live,
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            Tls = Tls,
            DrainTime = TimeSpan.FromSeconds(2),
        };
        _server = new RespServer(new ServerState(options, _router, this));
        _server.Start();
    }

    public TlsClients Tls { get; }
    public ShardMap Map { get; }
    public int SelfNode => 1;
    public ImmutableArray<int> LedShards => [1];
    public int PlainPort => _server.EndPoint.Port;

    public static TlsFront Start(
        TestCertificates certificates, TlsDemand demand = TlsDemand.Yes, CertificateUser user = CertificateUser.Off) =>
        new(certificates, demand, user);

    public async Task<SslStream> ConnectAsync(SslClientAuthenticationOptions options)
    {
        var tcp = new TcpClient { NoDelay = true };
        await tcp.ConnectAsync(IPAddress.Loopback, Tls.Port);
        var stream = new SslStream(tcp.GetStream());
        await stream.AuthenticateAsClientAsync(options);
        return stream;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _store.DisposeAsync();
        _router.Dispose();
    }
}
