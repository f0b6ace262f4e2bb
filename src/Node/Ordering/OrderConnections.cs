using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using ShardStore.Node.Transport;

namespace ShardStore.Node.Ordering;

/// <summary>Lets DotNext talk to other nodes over the connections that this node has with them anyway.</summary>
internal sealed class OrderConnections(PeerStreams streams, int self)
    : IConnectionFactory, IConnectionListenerFactory, IConnectionListener
{
    private readonly Channel<ConnectionContext> _accepted = Channel.CreateUnbounded<ConnectionContext>();
    private readonly ConcurrentDictionary<int, PeerStream> _opened = new();
    private long _answeredAtMs;

    public EndPoint EndPoint { get; } = OrderMembers.EndPointOf(self);

    /// <summary>Since any node last answered a request of this one.</summary>
    public long SilentMs => Environment.TickCount64 - Volatile.Read(ref _answeredAtMs);

    public ValueTask<ConnectionContext> ConnectAsync(
        EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var node = OrderMembers.NodeOf(endpoint);
        var stream = streams.Open(node, PeerService.Order);
        stream.Heard += () => Volatile.Write(ref _answeredAtMs, Environment.TickCount64);
        return new(_opened[node] = stream);
    }

    /// <summary>Fails the requests that have waited so long, if another voter has answered: of three, that one makes a
    /// majority with this node.</summary>
    public void GiveUpOnSilent(long waitedMsMax)
    {
        var open = _opened.Values.Where(stream => !stream.ConnectionClosed.IsCancellationRequested);
        if (open.All(stream => stream.UnansweredMs is not null))
            return;
        foreach (var silent in open.Where(stream => stream.UnansweredMs > waitedMsMax))
            silent.Abort();
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        streams.Serve(PeerService.Order, stream => _accepted.Writer.TryWrite(stream));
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
