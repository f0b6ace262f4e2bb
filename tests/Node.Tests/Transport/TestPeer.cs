using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Transport;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Node.Tests.Transport;

/// <summary>A running transport on a loopback port, with all it received and logged.</summary>
internal sealed class TestPeer : IAsyncDisposable
{
    public TestPeer(int node, string cluster = "c1", int port = 0, string? name = null, int level = 0)
    {
        var options = new TransportOptions
        {
            Node = node,
            Name = name ?? $"n{node}",
            ClusterId = cluster,
            FinalizedLevel = () => level,
            Listen = new IPEndPoint(IPAddress.Loopback, port),
            HandshakeMs = 2000,
            RedialMsMin = 10,
            RedialMsMax = 50,
            AskMs = 50,
            RivalMsMax = 200,
            // Who does not read on purpose is not taken for gone, however long this machine lets it wait.
            UnacknowledgedMsMax = 60_000,
        };
        Transport = new TcpPeerTransport(options, Receiver, Utilization, Log);
        Transport.Listen();
        Transport.Start();
        Sender = Transport.ForLoop();
        Address = new PeerAddress(node, options.Name, "127.0.0.1", Transport.ListenEndpoint!.Port);
    }

    public RecordingReceiver Receiver { get; } = new();
    public QueuedUtilization Utilization { get; } = new();
    public LineLogger Log { get; } = new();
    public TcpPeerTransport Transport { get; }
    public IPeerTransport Sender { get; }
    public PeerAddress Address { get; }

    /// <summary>Only the first peer dials. Otherwise, the second could replace the connection, and lose what was sent
    /// on it, or connect again after the first has removed it.</summary>
    public static Task Connect(TestPeer first, TestPeer second)
    {
        first.Transport.SetPeers([first.Address, second.Address]);
        return Waiting.UntilAsync(
            () => first.Transport.Link(second.Address.Node) is { Connected: true }
                && second.Transport.Link(first.Address.Node) is { Connected: true },
            Waiting.EndTimeout, () => string.Join('\n', first.Log.Lines.Concat(second.Log.Lines)));
    }

    public ValueTask DisposeAsync() => Transport.DisposeAsync();

    /// <summary>Keeps the lines and lets a test wait for one.</summary>
    internal sealed class LineLogger : ILogger
    {
        private readonly SemaphoreSlim _changed = new(0);

        public ConcurrentQueue<string> Lines { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            Lines.Enqueue($"{formatter(state, exception)}{exception}");
            _changed.Release();
        }

        public async Task<string> Until(string part, int times = 1)
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            while (true)
            {
                var found = Lines.Where(line => line.Contains(part, StringComparison.Ordinal)).ToList();
                if (found.Count >= times)
                    return found[^1];
                try
                {
                    await _changed.WaitAsync(deadline.Token);
                }
                catch (OperationCanceledException)
                {
                    Assert.Fail($"no line with \"{part}\" in:\n{string.Join('\n', Lines)}");
                }
            }
        }
    }
}
