using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ShardStore.Client;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Tls;

/// <summary>Three processes that began without TLS, and what they need to speak it.</summary>
internal sealed class TlsCluster : IAsyncDisposable
{
    private readonly int[] _ports;
    private readonly CertificateFolder _folder;

    private readonly bool _securesAdmin;

    private TlsCluster(LiveCluster nodes, bool securesAdmin = true)
    {
        _securesAdmin = securesAdmin;
        Nodes = nodes;
        _ports = Ports.Free(nodes.Count);
        _folder = CertificateFolder.Open(Path.Combine(nodes.Folder, "certs"), TimeSpan.FromDays(2));
        Renew();
    }

    public LiveCluster Nodes { get; }

    public string Authority => _folder.At("ca.crt");

    /// <summary>Where all certificates are.</summary>
    public string Certificates => _folder.Path;

    /// <summary>For clients that come with TLS, by node index.</summary>
    public IReadOnlyList<int> TlsPorts => _ports;

    public static async Task<TlsCluster> StartAsync() => new(await LiveCluster.StartAsync());

    /// <summary>TLS between nodes from the first moment on, and for clients beside the plain ports.</summary>
    public static async Task<TlsCluster> StartSecureAsync(bool securesAdmin = false)
    {
        var cluster = new TlsCluster(await LiveCluster.BeginAsync(), securesAdmin);
        try
        {
            for (var node = 0; node < cluster.Nodes.Count; node++)
            {
                // It has only begun to start.
                await cluster.Nodes.KillAsync(node);
                cluster.Start(node, "yes");
            }
            await cluster.Nodes.WaitReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>New certificates for all, under the names of the old.</summary>
    public void Renew()
    {
        _folder.Issue("client", []);
        RenewNodes();
    }

    /// <summary>A node tolerates that its certificate and key are replaced one after the other. A client that reads its
    /// own files meanwhile does not.</summary>
    public void RenewNodes()
    {
        for (var node = 0; node < Nodes.Count; node++)
            _folder.Issue(NameOf(node), ["127.0.0.1"]);
    }

    /// <summary>Stops a node well, and starts it with TLS on all of its ports.</summary>
    /// <param name="node">By index.</param>
    /// <param name="peers">What it asks of other nodes.</param>
    /// <param name="certificates">Where its certificate is; null: in the cluster's folder.</param>
    public async Task RestartAsync(int node, string peers, string? certificates = null)
    {
        await Nodes.StopAsync(node);
        Start(node, peers, certificates);
    }

    public void Start(int node, string peers, string? certificates = null)
    {
        var file = Path.Combine(certificates ?? _folder.Path, NameOf(node));
        Nodes.StartUnder(node,
        [
            "env", $"SHARDSTORE_TLS_LISTEN=127.0.0.1:{_ports[node]}", $"SHARDSTORE_TLS_PEERS={peers}",
            $"SHARDSTORE_TLS_ADMIN={(_securesAdmin ? "yes" : "no")}",
            $"SHARDSTORE_TLS_CERT_FILE={file}.crt", $"SHARDSTORE_TLS_KEY_FILE={file}.key",
            $"SHARDSTORE_TLS_CA_FILE={Path.Combine(certificates ?? _folder.Path, "ca.crt")}",
        ]);
    }

    /// <summary>Times that a node has read its certificate.</summary>
    public int LoadsOf(int node) =>
        (Nodes[node].Errors + Nodes[node].Output).Split("TLS certificate \"CN=").Length - 1;

    public string[] ToolOptions(int node) =>
    [
        "-p", $"{_ports[node]}", "--tls", "--cacert", Authority, "--cert", _folder.At("client.crt"),
        "--key", _folder.At("client.key"),
    ];

    /// <summary>The SDK over TLS, with the certificate for clients.</summary>
    public Task<ShardStoreClient> ConnectAsync()
    {
        var own = X509Certificate2.CreateFromPemFile(_folder.At("client.crt"), _folder.At("client.key"));
        return ShardStoreClient.ConnectAsync(new ClientOptions
        {
            Endpoints = [.. _ports.Select(port => $"127.0.0.1:{port}")],
            Tls = new SslClientAuthenticationOptions
            {
                ClientCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true),
                CertificateChainPolicy = CertificateValidator.PolicyOf(
                    [X509CertificateLoader.LoadCertificateFromFile(Authority)]),
            },
        });
    }

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();

    private static string NameOf(int node) => $"n{node + 1}";
}
