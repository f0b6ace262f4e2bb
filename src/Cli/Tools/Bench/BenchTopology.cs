using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ShardStore.Cli.Access;
using ShardStore.Client;
using ShardStore.Client.Routing;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>The map that all workers share; patched by redirects, read anew after trouble.</summary>
internal sealed class BenchTopology(BenchOptions options) : IDisposable
{
    private const long RefreshMsMin = 200;

    /// <summary>Busy nodes take seconds for a first handshake and login.</summary>
    private const int StartMsMax = 15_000;

    private readonly NodeAddress[] _seeds = [.. options.Endpoints.Select(NodeAddress.Parse)];
    private readonly ConcurrentDictionary<string, IPAddress> _addresses = new();
    private readonly CancellationTokenSource _over = new();
    private readonly Lock _gate = new();
    private SlotMap _map = SlotMap.Empty;
    private Task _refreshing = Task.CompletedTask;
    private long _refreshedMs = -RefreshMsMin;

    internal ClientTls? Tls => options.Tls;

    internal ClientLogin? Login => options.Login;

    internal NodeAddress OwnerOf(int slot) =>
        Volatile.Read(ref _map).RouteOf(slot)?.Master ?? _seeds[slot % _seeds.Length];

    internal IReadOnlyList<NodeAddress> Masters() => Volatile.Read(ref _map).Masters();

    /// <exception cref="SocketException">The host's name is not known.</exception>
    internal IPEndPoint EndpointOf(NodeAddress node) => new(_addresses.GetOrAdd(node.Host, Resolve), node.Port);

    /// <summary>A host that does not answer may have another address by now.</summary>
    internal void ForgetAddress(NodeAddress node) => _addresses.TryRemove(node.Host, out _);

    internal void Patch(int slot, NodeAddress owner) => Volatile.Read(ref _map).Patch(slot, owner);

    /// <exception cref="IOException">No node told its map.</exception>
    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        var patienceMs = Math.Max(StartMsMax, options.ReplyTimeoutMs);
        var problem = await TryReadAnyAsync(patienceMs, cancellationToken).ConfigureAwait(false);
        if (problem is not null)
            throw new IOException($"could not fetch the slot map from {string.Join(", ", _seeds)}: {problem}");
    }

    /// <summary>Reads the map anew beside the load, unless that was done a moment ago. The old one holds on when nobody
    /// answers.</summary>
    internal void RefreshSoon()
    {
        lock (_gate)
        {
            if (_refreshing.IsCompleted && Environment.TickCount64 - _refreshedMs >= RefreshMsMin)
                _refreshing = Task.Run(
                    () => TryReadAnyAsync(options.ReplyTimeoutMs, _over.Token), _over.Token);
        }
    }

    public void Dispose()
    {
        _over.Cancel();
        _over.Dispose();
    }

    private async Task<Stream> OpenAsync(NetworkStream plain, NodeAddress node, CancellationToken cancellationToken)
    {
        if (options.Tls is not { } tls)
            return plain;
        var secure = new SslStream(plain);
        try
        {
            await secure.AuthenticateAsClientAsync(tls.For(node.Host), cancellationToken).ConfigureAwait(false);
            return secure;
        }
        catch (AuthenticationException refused)
        {
            await secure.DisposeAsync().ConfigureAwait(false);
            throw new IOException($"TLS handshake failed: {refused.Message}", refused);
        }
    }

    private static IPAddress Resolve(string host) =>
        IPAddress.TryParse(host, out var address) ? address : Dns.GetHostAddresses(host)[0];

    private async Task<string?> TryReadAnyAsync(int patienceMs, CancellationToken cancellationToken)
    {
        string? problem = null;
        foreach (var node in Masters().Concat(_seeds).Distinct().ToArray())
        {
            try
            {
                await ReadAsync(node, patienceMs, cancellationToken).ConfigureAwait(false);
                problem = null;
                break;
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested && error is IOException
                or SocketException or RespReplyFormatException or OperationCanceledException)
            {
                problem = $"{node}: {(error is OperationCanceledException ? "no reply in time" : error.Message)}";
            }
        }
        _refreshedMs = Environment.TickCount64;
        return problem;
    }

    private async Task ReadAsync(NodeAddress node, int patienceMs, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(patienceMs);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(node.Host, node.Port, limit.Token).ConfigureAwait(false);
        // Of a name with several addresses, the one that works.
        var address = ((IPEndPoint)socket.RemoteEndPoint!).Address;
        _addresses[node.Host] = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        var reply = await AskSlotsAsync(socket, node, limit.Token).ConfigureAwait(false);
        if (reply.IsError)
        {
            // A node that is no cluster says so, each store in words of its own; one that cannot tell now has a code.
            if (!reply.Text.StartsWith("ERR ", StringComparison.Ordinal))
                throw new IOException($"CLUSTER SLOTS returned {reply.Text}{AdviceOn(reply.Text)}");
            var routes = new SlotRoute?[HashSlot.Count];
            Array.Fill(routes, new SlotRoute(node, []));
            Volatile.Write(ref _map, new SlotMap(routes));
            return;
        }
        Volatile.Write(ref _map, SlotMapParser.Parse(reply, node));
    }

    private async Task<RespReply> AskSlotsAsync(Socket socket, NodeAddress node, CancellationToken cancellationToken)
    {
        await using var stream = await OpenAsync(new NetworkStream(socket), node, cancellationToken)
            .ConfigureAwait(false);
        var questions = new RespWriter();
        options.Login?.Write(questions);
        questions.WriteArrayHeader(2);
        questions.WriteBulk("CLUSTER"u8);
        questions.WriteBulk("SLOTS"u8);
        await stream.WriteAsync(questions.WrittenMemory, cancellationToken).ConfigureAwait(false);
        var input = PipeReader.Create(stream);
        if (options.Login is not null
            && await ReadReplyAsync(input, cancellationToken).ConfigureAwait(false) is { IsError: true } refusal)
            throw new IOException($"the login failed with {refusal.Text}");
        return await ReadReplyAsync(input, cancellationToken).ConfigureAwait(false);
    }

    private static async Task<RespReply> ReadReplyAsync(PipeReader input, CancellationToken cancellationToken)
    {
        var replies = new RespReplyReader();
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
            var buffer = read.Buffer;
            if (replies.TryRead(ref buffer, out var reply))
            {
                input.AdvanceTo(buffer.Start);
                return reply;
            }
            if (read.IsCompleted)
                throw new EndOfStreamException("the node closed the connection");
            input.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private static string AdviceOn(string refusal) => refusal.StartsWith("NOAUTH", StringComparison.Ordinal)
        ? "; log in with --password-file, and add --user if you are not the default user"
        : "";
}
