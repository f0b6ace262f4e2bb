using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using ShardStore.Tests.Redis;
using TlsSession = ShardStore.Node.Network.Sockets.TlsSession;

namespace ShardStore.Node.Tests.Tls;

/// <summary>Clients of the TLS port, over real sockets.</summary>
public sealed class TlsClientTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);
    private readonly TestCertificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task Replies_of_any_size_come_whole_and_in_order(SslProtocols protocol)
    {
        await using var front = TlsFront.Start(_certificates);
        await using var client = await front.ConnectAsync(_certificates.ClientOptions("client", protocol));
        Assert.Equal(protocol, client.SslProtocol);
        foreach (var size in new[] { 0, 1, 16_383, 16_384, 32_768, 200_000, 3 << 20 })
        {
            var value = new string((char)('a' + (size % 26)), size);
            await SendAsync(client, $"*2\r\n$4\r\nECHO\r\n${size}\r\n{value}\r\nPING {size}\r\n");
            Assert.Equal($"${size}\r\n{value}\r\n", await ReadAsync(client, value.Length + $"${size}\r\n\r\n".Length));
            var echo = $"${size.ToString().Length}\r\n{size}\r\n";
            Assert.Equal(echo, await ReadAsync(client, echo.Length));
        }
    }

    /// <summary>More than the buffers of both sockets hold is owed before the client reads.</summary>
    [Fact]
    public async Task A_client_that_reads_late_gets_everything()
    {
        await using var front = TlsFront.Start(_certificates);
        await using var client = await front.ConnectAsync(_certificates.ClientOptions("client"));
        const int count = 400;
        var value = new string('v', 100_000);
        var sending = SendAsync(client, string.Concat(
            Enumerable.Range(0, count).Select(i => $"*2\r\n$4\r\nECHO\r\n${value.Length + 3}\r\n{i:d3}{value}\r\n")));
        for (var i = 0; i < count; i++)
        {
            var reply = $"${value.Length + 3}\r\n{i:d3}{value}\r\n";
            Assert.Equal(reply, await ReadAsync(client, reply.Length));
        }
        await sending;
    }

    [Fact]
    public async Task A_client_is_told_the_ports_that_speak_as_it_does()
    {
        await using var front = TlsFront.Start(_certificates);
        await using var secure = await front.ConnectAsync(_certificates.ClientOptions("client"));
        using var plain = await RespClient.ConnectAsync(front.PlainPort);
        // "foo" is in slot 12182, which the other node leads.
        var moved = $"-MOVED 12182 127.0.0.1:{TlsFront.OtherTlsPort}\r\n";
        await SendAsync(secure, "MULTI\r\nGET foo\r\nDISCARD\r\n");
        Assert.Equal($"+OK\r\n{moved}+OK\r\n", await ReadAsync(secure, moved.Length + 10));
        Assert.Equal("+OK", plain.Call("MULTI"));
        Assert.Equal("-MOVED 12182 127.0.0.1:7002", plain.Call("GET foo"));
        Assert.Equal("+OK", plain.Call("DISCARD"));
        foreach (var question in new[] { "CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES" })
        {
            var answer = plain.Call(question);
            Assert.Contains("7002", answer);
            await SendAsync(secure, $"{question}\r\nPING end\r\n");
            var secured = await ReadUntilAsync(secure, "$3\r\nend\r\n");
            Assert.Contains("7402", secured);
            Assert.DoesNotContain("7002", secured);
        }
    }

    [Theory]
    [InlineData("late", "-DENIED certificate \"CN=late\" is valid from ")]
    [InlineData("server", "-DENIED certificate \"CN=server\" lacks the required extended key usage ")]
    public async Task Whose_certificate_of_the_authority_is_not_valid_is_told_why(string name, string reply)
    {
        _certificates.IssueExpired("late");
        _certificates.IssueForServer("server");
        await using var front = TlsFront.Start(_certificates);
        await using var client = await front.ConnectAsync(_certificates.ClientOptions(name));
        await SendAsync(client, "PING\r\n");
        Assert.Equal(reply, await ReadAsync(client, reply.Length));
    }

    [Theory]
    [InlineData(null, TlsDemand.Yes, "-DENIED no certificate was presented\r\n")]
    [InlineData(null, TlsDemand.Optional, "+PONG\r\n")]
    [InlineData(null, TlsDemand.No, "+PONG\r\n")]
    [InlineData("stranger", TlsDemand.Yes, "-DENIED certificate \"CN=stranger\" is not signed by a trusted CA")]
    [InlineData("stranger", TlsDemand.Optional, "-DENIED certificate \"CN=stranger\" is not signed by a trusted CA")]
    public async Task Who_has_no_valid_certificate_is_told_so(string? name, TlsDemand demand, string reply)
    {
        using var others = new TestCertificates();
        others.Folder.Issue("stranger", []);
        await using var front = TlsFront.Start(_certificates, demand);
        var options = _certificates.ClientOptions(name: null);
        if (name is not null)
            options.ClientCertificateContext = others.ClientOptions(name).ClientCertificateContext;
        await using var client = await front.ConnectAsync(options);
        await SendAsync(client, "PING\r\n");
        Assert.Equal(reply, await ReadAsync(client, reply.Length));
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_client_of_an_intermediate_ca_can_reconnect_and_offer_its_session(SslProtocols protocol)
    {
        _certificates.Issue("mid", "ca", TestCertificates.OfCa);
        _certificates.Issue("app", "mid");
        await using var front = TlsFront.Start(_certificates);
        var options = _certificates.ClientOptions("app", protocol);
        // The library resumes sessions only with a host name, and not with an address.
        options.TargetHost = "n1";
        for (var connection = 0; connection < 3; connection++)
        {
            await using var client = await front.ConnectAsync(options);
            await SendAsync(client, "PING\r\n");
            Assert.Equal("+PONG\r\n", await ReadAsync(client, 7));
            await client.ShutdownAsync();
        }
    }

    [Fact]
    public async Task A_burst_of_handshakes_is_served_while_other_clients_stall_in_theirs()
    {
        await using var front = TlsFront.Start(_certificates);
        var stalled = await Task.WhenAll(Enumerable.Range(0, 64).Select(_ => RespClient.ConnectAsync(front.Tls.Port)));
        foreach (var client in stalled)
            client.SendRaw([TlsSession.HandshakeRecord]);
        var options = _certificates.ClientOptions("client");
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async _ =>
        {
            await using var client = await front.ConnectAsync(options);
            await SendAsync(client, "PING\r\n");
            Assert.Equal("+PONG\r\n", await ReadAsync(client, 7));
        }));
        Array.ForEach(stalled, client => client.Dispose());
    }

    [Fact]
    public async Task Who_speaks_no_tls_is_told_so()
    {
        await using var front = TlsFront.Start(_certificates);
        using var client = await RespClient.ConnectAsync(front.Tls.Port);
        Assert.Equal(
            "-DENIED this port requires TLS; enable TLS, or use the plaintext port", client.Call("PING"));
    }

    [Fact]
    public async Task Who_speaks_tls_to_the_plain_port_is_told_at_once()
    {
        await using var front = TlsFront.Start(_certificates);
        using (var client = await RespClient.ConnectAsync(front.PlainPort))
        {
            // The start of a handshake, without a byte that ends a line.
            client.SendRaw([TlsSession.HandshakeRecord, 3, 1, 2, 0, 1, 0, 1, 252, 3, 3]);
            Assert.Equal(
                "-DENIED this port does not accept TLS; connect without TLS, or use the TLS port", client.Read());
            Assert.Equal("closed", client.Read());
        }
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, front.PlainPort);
        await using var stream = new SslStream(tcp.GetStream());
        using var deadline = new CancellationTokenSource(Deadline);
        await Assert.ThrowsAsync<AuthenticationException>(
            () => stream.AuthenticateAsClientAsync(_certificates.ClientOptions("client"), deadline.Token));
    }

    private static async Task SendAsync(SslStream client, string text)
    {
        await client.WriteAsync(Encoding.ASCII.GetBytes(text));
        await client.FlushAsync();
    }

    private static async Task<string> ReadAsync(SslStream client, int count)
    {
        var bytes = new byte[count];
        using var deadline = new CancellationTokenSource(Deadline);
        await client.ReadExactlyAsync(bytes, deadline.Token);
        return Encoding.ASCII.GetString(bytes);
    }

    private static async Task<string> ReadUntilAsync(SslStream client, string end)
    {
        var text = "";
        while (!text.EndsWith(end, StringComparison.Ordinal))
            text += await ReadAsync(client, 1);
        return text;
    }
}
