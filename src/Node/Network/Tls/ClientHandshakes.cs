using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Tls;

/// <summary>Clients between their connection and the end of their handshake: a bounded number, each for a bounded time,
/// beside the loops that serve the others.</summary>
internal sealed class ClientHandshakes(TlsClients clients, ILogger logger) : IDisposable
{
    private const int HandshakesMax = 1024;
    private const int ToldMax = 1024;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<(IPAddress?, string), byte> _told = [];
    private readonly AsyncSignal _left = new();
    private readonly HandshakeQueue _queue = new(Math.Max(1, Environment.ProcessorCount / 2));
    private int _count;

    /// <summary>Greets a client and hands it over, or closes the connection. Never throws.</summary>
    public async Task RunAsync(Socket accepted, EventLoop loop, Action<Wire> serve)
    {
        if (Interlocked.Increment(ref _count) > HandshakesMax)
        {
            Interlocked.Decrement(ref _count);
            accepted.Dispose();
            return;
        }
        IPEndPoint? endpoint = null;
        IDisposable? owned = accepted;
        try
        {
            endpoint = accepted.RemoteEndPoint as IPEndPoint;
            var socket = new LoopSocket(accepted, loop);
            owned = socket;
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            deadline.CancelAfter(Deadline);
            if (await GreetAsync(socket, deadline).ConfigureAwait(false) is not { } refusal)
            {
                serve(socket.Release());
                owned = null;
                return;
            }
            Tell(endpoint, refusal);
            var answer = Encoding.UTF8.GetBytes($"-DENIED {refusal}\r\n");
            await socket.EndAsync(answer, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (
            failure is AuthenticationException or IOException or SocketException or OperationCanceledException)
        {
            Tell(endpoint, ReasonOf(failure));
        }
        finally
        {
            owned?.Dispose();
            Interlocked.Decrement(ref _count);
            _left.Set();
        }
    }

    /// <summary>Ends those under way, and waits for them.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        while (Volatile.Read(ref _count) > 0)
            await _left.WaitAsync().ConfigureAwait(false);
    }

    public void Dispose() => _stop.Dispose();

    /// <summary>Returns why the client must not be served, or null.</summary>
    private async Task<string?> GreetAsync(LoopSocket socket, CancellationTokenSource deadline)
    {
        if (!await socket.IsTlsNextAsync(deadline.Token).ConfigureAwait(false))
            return "this port requires TLS; enable TLS, or use the plaintext port";
        if (!await _queue.EnterAsync(deadline.Token).ConfigureAwait(false))
            throw new IOException("the node is overloaded with TLS handshakes");
        Task<string?> handshake;
        try
        {
            // Goes behind the handshakes that have begun, and keeps the key exchange off the accept loop.
            await Task.Yield();
            // The time spent in the queue must not make a handshake fail after its CPU cost has been paid.
            deadline.CancelAfter(Deadline);
            handshake = clients.GreetAsync(socket, deadline.Token);
        }
        finally
        {
            // A client that stalls in the middle of its handshake must not hold up the queue.
            _queue.Leave();
        }
        return await handshake.ConfigureAwait(false);
    }

    private static string ReasonOf(Exception failure) => failure is OperationCanceledException
        ? $"the handshake timed out after {Deadline.TotalSeconds:0} s"
        : (failure.InnerException ?? failure).Message.ReplaceLineEndings(" ");

    /// <summary>One line for each reason and address: clients try again and again.</summary>
    private void Tell(IPEndPoint? endpoint, string reason)
    {
        if (_stop.IsCancellationRequested)
            return;
        if (_told.Count > ToldMax)
            _told.Clear();
        if (_told.TryAdd((endpoint?.Address, reason), 0))
            TlsLog.Refused(logger, endpoint?.ToString() ?? "?", reason);
    }
}
