using System.Net;
using System.Net.Sockets;
using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Storage.Files;
using Xunit;

namespace ShardStore.Node.Tests.Transport;

/// <summary>Whoever is not the right peer is told apart by one line, and the node goes on.</summary>
public sealed class PeerHandshakeTests : IAsyncLifetime
{
    private readonly TestPeer _node = new(1);
    private readonly TestPeer _good = new(2);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        // After every refusal a right peer still gets through.
        await TestPeer.Connect(_node, _good);
        await _node.DisposeAsync();
        await _good.DisposeAsync();
    }

    [Theory]
    [InlineData(3, "n3", "other", "it belongs to cluster \"other\", but this node belongs to \"c1\"")]
    [InlineData(1, "n1", "c1", "it identifies as node 1, which is this node")]
    [InlineData(0, "n0", "c1", "it identifies as node 0, which is not a valid number")]
    [InlineData(2, "zzz", "c1", "it identifies as \"zzz\", but node 2 is \"n2\"")]
    public async Task A_wrong_identity_is_refused(int node, string name, string cluster, string reason)
    {
        _node.Transport.SetPeers([_good.Address]);
        await SendAsync(new PeerGreeting(node, name, cluster, "").Encode());
        Assert.StartsWith("Refused peer 127.0.0.1:", await _node.Log.Until(reason));
    }

    [Fact]
    public async Task A_member_that_comes_with_another_disk_or_was_removed_is_told_so()
    {
        _node.Transport.RecordOf = node => node == 3 ? new PeerRecord("its own", IsRemoved: false) : null;
        await SendAsync(new PeerGreeting(3, "n3", "c1", "another").Encode());
        await _node.Log.Until("n3 has lost its data (disk another, expected its own)");
        await using var removed = new TestPeer(4);
        _node.Transport.RecordOf = _ => new PeerRecord("", IsRemoved: true);
        var told = new TaskCompletionSource<(int, string)>();
        removed.Transport.TurnedAway += (node, reason) => told.TrySetResult((node, reason));
        // Nobody dials it: it asks by itself.
        removed.Transport.SetPeers([_node.Address]);
        var (by, reason) = await told.Task.WaitAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(1, by);
        Assert.StartsWith("n4 was removed from this cluster", reason);
        _node.Transport.RecordOf = _ => null;
    }

    [Fact]
    public async Task A_second_process_of_a_connected_node_is_rejected_until_the_first_has_stopped()
    {
        await using var copy = new TestPeer(3, level: CommandLevel.Current);
        await using (var original = new TestPeer(3, level: CommandLevel.Current))
        {
            await TestPeer.Connect(original, _node);
            copy.Transport.SetPeers([_node.Address]);
            await copy.Log.Until("another process is running as n3, so one of the two uses a copy");
            Assert.DoesNotContain(copy.Log.Lines, line => line.StartsWith("Connected", StringComparison.Ordinal));
            Assert.DoesNotContain(original.Log.Lines, line => line.StartsWith("Lost", StringComparison.Ordinal));
        }
        await copy.Log.Until("Connected to n1");
    }

    [Fact]
    public async Task A_newer_protocol_is_refused_by_name()
    {
        var bytes = new PeerGreeting(3, "n3", "c1", "").Encode();
        bytes[4] = 9;
        BitConverter.GetBytes(Crc32C.Compute(bytes.AsSpan(0, bytes.Length - 4))).CopyTo(bytes, bytes.Length - 4);
        await SendAsync(bytes);
        await _node.Log.Until("it uses protocol version 9, but this node uses version 5");
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n\r\n", "it does not use the peer protocol (it began with 47455420)")]
    [InlineData("SSPR\u0005\0\u0008\0abcdefghijkl", "the checksum of its handshake does not match")]
    [InlineData("SSPR\u0005\0\u0000\u0008", "its handshake has 2048 bytes; the limit is 1024")]
    [InlineData("SS", "it closed the connection before the handshake")]
    public async Task Nonsense_is_refused(string text, string reason)
    {
        await SendAsync(System.Text.Encoding.Latin1.GetBytes(text));
        await _node.Log.Until(reason);
        Assert.Equal(1, _node.Transport.Counters.ConnectionsRefused);
    }

    [Fact]
    public async Task Silence_is_refused_after_the_deadline()
    {
        using var socket = await DialAsync();
        await _node.Log.Until("it sent no handshake within 2000 ms");
    }

    [Fact]
    public async Task A_greeting_cut_or_mutated_anywhere_never_connects()
    {
        var good = new PeerGreeting(3, "n3", "c1", "").Encode();
        for (var at = 0; at < good.Length; at++)
        {
            var bytes = (byte[])good.Clone();
            bytes[at] ^= 0x15;
            await SendAsync(bytes);
            await SendAsync(good[..at]);
        }
        await _node.Log.Until("Refused peer");
        Assert.DoesNotContain(_node.Log.Lines, line => line.Contains("Connected", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Nonsense_after_a_right_greeting_ends_that_connection_only()
    {
        using var socket = await DialAsync();
        await socket.SendAsync(new PeerGreeting(3, "n3", "c1", "").Encode());
        await socket.SendAsync(PeerVerdict.Encode(null));
        await _node.Log.Until("Connected to n3");
        await socket.SendAsync("nonsense, and more of it than a length"u8.ToArray());
        var line = await _node.Log.Until("Lost the connection to n3: a frame has ");
        Assert.Contains("expected 44 to 67108864", line);
    }

    [Fact]
    public async Task A_peer_that_answers_under_another_number_than_was_dialled_is_refused_once_however_often()
    {
        _node.Transport.SetPeers([_good.Address with { Node = 7 }]);
        await _node.Log.Until("it identifies as n2 (node 2), but node 7 was expected");
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (_node.Transport.Counters.ConnectionsRefused < 4)
        {
            deadline.Token.ThrowIfCancellationRequested();
            await Task.Yield();
        }
        Assert.Single(_node.Log.Lines, line => line.Contains("node 7 was expected", StringComparison.Ordinal));
        _node.Transport.SetPeers([]);
    }

    private async Task<Socket> DialAsync()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(new IPEndPoint(IPAddress.Loopback, _node.Address.Port));
        return socket;
    }

    private async Task SendAsync(byte[] bytes)
    {
        using var socket = await DialAsync();
        await socket.SendAsync(bytes);
        socket.Shutdown(SocketShutdown.Send);
        // The node closes its end once it has judged.
        var rest = new byte[256];
        try
        {
            while (await socket.ReceiveAsync(rest) > 0)
            {
                // Its own greeting.
            }
        }
        catch (SocketException error)
        {
            Assert.Equal(SocketError.ConnectionReset, error.SocketErrorCode);
        }
    }
}
