using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Lets DotNext talk to other nodes over the connections that this node has with them anyway.</summary>
internal sealed class OrderConnections(PeerStreams streams, int self)
    : IConnectionFactory, IConnectionListenerFactory, IConnectionListener
{
    private readonly Channel<ConnectionContext> _accepted = Channel.CreateUnbounded<ConnectionContext>();
    private readonly ConcurrentDictionary<int, PeerStream> _opened = new();
    private readonly ConcurrentDictionary<int, long> _askedAtMs = new();
    private long _answeredAtMs;

    public EndPoint EndPoint { get; } = OrderMembers.EndPointOf(self);

    /// <summary>Since any node last answered a request of this one.</summary>
    public long SilentMs => Environment.TickCount64 - Volatile.Read(ref _answeredAtMs);

    /// <summary>The time since that node last sent a request, such as a heartbeat.</summary>
    public long UnaskedMs(int node) => Environment.TickCount64 - _askedAtMs.GetValueOrDefault(node);

    /// <summary>Raised when a response arrives, before DotNext reads it.</summary>
    public event Action? Answered;

    /// <summary>While this is false, the node only answers. It then gets no pre-votes and never becomes a candidate.
    /// </summary>
    public Func<bool> MayConnect { get; set; } = () => true;

    public ValueTask<ConnectionContext> ConnectAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        if (!MayConnect())
            throw new ConnectionAbortedException("this node's metadata log is being repaired");
        var node = OrderMembers.NodeOf(endpoint);
        var stream = streams.Open(node, PeerService.Order);
        stream.Heard += () =>
        {
            Volatile.Write(ref _answeredAtMs, Environment.TickCount64);
            Answered?.Invoke();
        };
        return new(_opened[node] = stream);
    }

    /// <summary>Fails the requests that have waited so long, provided that this node and the voters that have answered
    /// are a majority. Returns whether it failed any.</summary>
    public bool GiveUpOnSilent(IReadOnlyList<int> voters, long waitedMsMax)
    {
        var open = voters.Select(_opened.GetValueOrDefault).OfType<PeerStream>()
            .Where(stream => !stream.ConnectionClosed.IsCancellationRequested).ToArray();
        if (1 + open.Count(stream => stream.UnansweredMs is null) <= voters.Count / 2)
            return false;
        var silent = Array.FindAll(open, stream => stream.UnansweredMs > waitedMsMax);
        foreach (var stream in silent)
            stream.Abort();
        return silent.Length > 0;
    }

    /// <summary>Returns true once for each stream to that node that has closed.</summary>
    public bool TryForgetClosed(int node) =>
        _opened.TryGetValue(node, out var stream) && stream.ConnectionClosed.IsCancellationRequested
        && _opened.TryRemove(KeyValuePair.Create(node, stream));

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        streams.Serve(PeerService.Order, stream =>
        {
            stream.Heard += () => _askedAtMs[stream.Node] = Environment.TickCount64;
            _accepted.Writer.TryWrite(stream);
        });
        return new(this);
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _accepted.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false)
            && _accepted.Reader.TryRead(out var connection) ? connection : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        streams.StopServing(PeerService.Order);
        _accepted.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => UnbindAsync();
}
