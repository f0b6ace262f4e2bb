using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Tells everybody who connects one line. It is found out beforehand, once a second: a check has a short
/// deadline.</summary>
internal sealed class AgentListener : IAsyncDisposable
{
    /// <summary>So many are answered at a time; the others wait in the kernel's queue.</summary>
    private const int ServedAtOnce = 8;
    private const int Backlog = 128;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    private readonly Socket _socket;
    private readonly AgentReading _reading;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;
    private volatile byte[] _line = Encode(new AgentAnswer("the node is starting"));

    /// <summary>Takes the address; throws <see cref="SocketException"/> when it cannot be had.</summary>
    public AgentListener(IPEndPoint listen, AgentReading reading, ILogger logger)
    {
        (_reading, _logger) = (reading, logger);
        _socket = DualStack.NewListener(listen);
        try
        {
            _socket.Bind(listen);
            _socket.Listen(Backlog);
        }
        catch
        {
            _socket.Dispose();
            _stop.Dispose();
            throw;
        }
        EndPoint = (IPEndPoint)_socket.LocalEndPoint!;
        var serving = Enumerable.Range(0, ServedAtOnce)
            .Select(_ => BackgroundLoop.RestartOnFailureAsync("agent checks", ServeAsync, logger, _stop.Token));
        _work = Task.WhenAll([ReadAsync(), .. serving]);
    }

    public IPEndPoint EndPoint { get; }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work;
        _socket.Dispose();
        _stop.Dispose();
    }

    private async Task ReadAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                _line = Encode(await _reading.ReadAsync(_stop.Token));
            }
            catch (Exception failure) when (!_stop.IsCancellationRequested)
            {
                IntegrationLog.AgentFailed(_logger, failure);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            await PauseAsync();
        }
    }

    private async Task ServeAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                using var socket = await _socket.AcceptAsync(_stop.Token);
                if (DescriptorLimit.Admits(socket, ListenerKind.Admin, _logger))
                    await AnswerAsync(socket);
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (SocketException failure)
            {
                // Out of descriptors, for one: no reason to stop listening.
                IntegrationLog.AgentNotAnswered(_logger, failure.Message);
                await PauseAsync();
            }
        }
    }

    private async Task AnswerAsync(Socket socket)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        deadline.CancelAfter(AnswerTimeout);
        try
        {
            await socket.SendAsync(_line, deadline.Token);
            socket.Shutdown(SocketShutdown.Send);
            // A check may send something first (agent-send). What is not read makes the kernel take the answer back.
            var unread = new byte[256];
            while (await socket.ReceiveAsync(unread, deadline.Token) > 0)
                continue;
        }
        catch (Exception left) when (left is SocketException or OperationCanceledException)
        {
            // HAProxy resets the connection once it has read the line.
            IntegrationLog.AgentLeft(_logger, left.Message);
        }
    }

    private async Task PauseAsync() =>
        await Task.Delay(Pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static byte[] Encode(AgentAnswer answer) => Encoding.ASCII.GetBytes(answer.Line);
}
