using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using ShardStore.Node.Network.Tls;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Tests.Transport;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Tls;

/// <summary>Two transports on loopback, each with a certificate or without.</summary>
public sealed class TlsPeerTests : IDisposable
{
    private readonly TestCertificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Theory]
    [InlineData(TlsDemand.Yes, TlsDemand.Yes)]
    [InlineData(TlsDemand.Optional, TlsDemand.Yes)]
    [InlineData(TlsDemand.Yes, TlsDemand.Optional)]
    [InlineData(TlsDemand.Optional, TlsDemand.No)]
    [InlineData(TlsDemand.No, TlsDemand.Optional)]
    public async Task Nodes_of_a_cluster_that_is_switched_over_find_each_other(TlsDemand first, TlsDemand second)
    {
        // Only the first dials: a second connection would replace the one under test.
        await using var one = new SecurePeer(1, first, _certificates.OptionsOf("n1"));
        await using var two = new SecurePeer(2, second, _certificates.OptionsOf("n2"), askMs: 60_000);
        one.Transport.SetPeers([two.Address]);
        two.Transport.SetPeers([one.Address]);
        await one.Log.Until("Connected to n2 ");
        await two.Log.Until("Connected to n1 ");
        // The connection is logged just before its queue opens.
        Assert.True(SpinWait.SpinUntil(() => one.Transport.Link(2) is { Connected: true }, TimeSpan.FromSeconds(20)));
        const int chunks = 64;
        var chunk = new byte[TransportLimits.BulkChunkBytesMax];
        TestSeed.NewRandom().NextBytes(chunk);
        var sender = one.Transport.ForLoop();
        var hash = 0UL;
        for (var sent = 0; sent < chunks; sent++)
        {
            await two.Receiver.Until(() => sender.SendBulk(2, 7, chunk), $"room for chunk {sent}");
            sender.Flush();
            hash = RecordingReceiver.Hash(hash, chunk) + 7;
        }
        await two.Receiver.Until(() => two.Receiver.BulkBytes == (long)chunks * chunk.Length, "all chunks");
        Assert.Equal(hash, two.Receiver.BulkHash);
    }

    [Fact]
    public async Task Nodes_with_certificates_of_an_intermediate_ca_reconnect()
    {
        _certificates.Issue("mid", "ca", TestCertificates.OfCa);
        _certificates.Issue("n1", "mid");
        _certificates.Issue("n2", "mid");
        await using var one = new SecurePeer(1, TlsDemand.Yes, _certificates.OptionsOf("n1"));
        await using var two = new SecurePeer(2, TlsDemand.Yes, _certificates.OptionsOf("n2"), askMs: 60_000);
        two.Transport.SetPeers([one.Address]);
        for (var connection = 1; connection <= 3; connection++)
        {
            // The library resumes sessions only with a host name, and not with an address.
            one.Transport.SetPeers([two.Address with { Host = "localhost" }]);
            await one.Log.Until("Connected to n2 ", connection);
            one.Transport.SetPeers([]);
        }
        Assert.DoesNotContain(two.Log.Lines, line => line.Contains("is not signed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_node_without_the_clusters_certificate_is_refused_and_both_say_why()
    {
        using var others = new TestCertificates();
        await using var one = new SecurePeer(1, TlsDemand.Yes, _certificates.OptionsOf("n1"));
        await using var stranger = new SecurePeer(
            2, TlsDemand.Yes, others.OptionsOf("n2") with { CaFile = Both(others) });
        stranger.Transport.SetPeers([one.Address]);
        const string why = "certificate \"CN=n2\" is not signed by a trusted CA";
        await one.Log.Until(why);
        await stranger.Log.Until($"it rejects this node: {why}");
    }

    [Fact]
    public async Task A_node_under_the_name_of_another_is_refused_and_both_say_why()
    {
        _certificates.Folder.Issue("n3", []);
        await using var one = new SecurePeer(1, TlsDemand.Yes, _certificates.OptionsOf("n1"));
        await using var two = new SecurePeer(2, TlsDemand.Yes, _certificates.OptionsOf("n3"));
        two.Transport.SetPeers([one.Address]);
        const string why = "certificate \"CN=n3\" is not issued for n2";
        await one.Log.Until(why);
        await two.Log.Until(why);
    }

    [Fact]
    public async Task A_node_that_speaks_no_tls_is_refused_and_both_say_why()
    {
        await using var one = new SecurePeer(1, TlsDemand.Yes, _certificates.OptionsOf("n1"));
        await using var plain = new SecurePeer(2, TlsDemand.No, _certificates.OptionsOf("n2"));
        plain.Transport.SetPeers([one.Address]);
        const string why = "this cluster requires TLS between nodes (--tls-peers)";
        await one.Log.Until(why);
        await plain.Log.Until($"it rejects this node: {why}");
    }

    /// <summary>A node takes no certificate of its own that is not valid, so that only its time can run out meanwhile.
    /// </summary>
    [Theory]
    [InlineData("late", "certificate \"CN=late\" is valid from ")]
    [InlineData(null, "no certificate was presented")]
    public async Task Who_comes_to_the_port_of_nodes_without_a_valid_certificate_is_refused(string? name, string why)
    {
        _certificates.IssueExpired("late");
        await using var one = new SecurePeer(1, TlsDemand.Yes, _certificates.OptionsOf("n1"));
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, one.Address.Port);
        await using var stream = new SslStream(tcp.GetStream());
        await stream.AuthenticateAsClientAsync(_certificates.ClientOptions(name));
        using var reader = new StreamReader(stream, Encoding.Latin1);
        Assert.Contains(why, await reader.ReadToEndAsync());
        await one.Log.Until(why);
    }

    /// <summary>The stranger trusts both authorities, so that only one side objects.</summary>
    private string Both(TestCertificates others)
    {
        var path = others.At("both.crt");
        File.WriteAllText(path, File.ReadAllText(others.At("ca.crt")) + File.ReadAllText(_certificates.At("ca.crt")));
        return path;
    }

    private sealed class SecurePeer : IAsyncDisposable
    {
        private readonly TlsStore? _store;

        public SecurePeer(int node, TlsDemand demand, TlsOptions tls, int askMs = 50)
        {
            _store = TlsStore.Open(tls with { Peers = demand }, Log);
            Transport = new TcpPeerTransport(
                new TransportOptions
                {
                    Node = node,
                    Name = $"n{node}",
                    ClusterId = "c1",
                    Listen = new IPEndPoint(IPAddress.Loopback, 0),
                    Tls = _store is null ? null : new TlsPeers(_store),
                    RedialMsMin = 10,
                    RedialMsMax = 50,
                    AskMs = askMs,
                    UnacknowledgedMsMax = 60_000,
                },
                Receiver, new QueuedUtilization(), Log);
            Transport.Listen();
            Transport.Start();
            Address = new PeerAddress(node, $"n{node}", "127.0.0.1", Transport.ListenEndpoint!.Port);
        }

        public TestPeer.LineLogger Log { get; } = new();
        public RecordingReceiver Receiver { get; } = new();
        public TcpPeerTransport Transport { get; }
        public PeerAddress Address { get; }

        public async ValueTask DisposeAsync()
        {
            await Transport.DisposeAsync();
            if (_store is not null)
                await _store.DisposeAsync();
        }
    }
}
