using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Shards.Channels;

/// <summary>Notices when another node may have taken published messages with it. Every node names its process on each
/// connection, and reports when it stops with nothing left to forward. If a connection breaks without that report, and
/// the same process does not return in time, the subscribers of that moment are disconnected, whatever their channels.
/// Thread-safe.</summary>
internal sealed class PublisherWatch(IPeerTransport transport, ChannelBoard board)
{
    private readonly Lock _gate = new();
    private readonly long _process = Random.Shared.NextInt64(1, long.MaxValue);
    private readonly HashSet<int> _greeted = [];
    private readonly Dictionary<int, long> _processes = [];
    private readonly Dictionary<int, (ISubscriber[] Subscribers, long SinceMs)> _lost = [];
    private long _nowMs;

    /// <summary>Returns the subscribers to disconnect, or null if the chunk is not for this class.</summary>
    public ISubscriber[]? Receive(int node, ReadOnlySpan<byte> chunk)
    {
        var isStopping = PublishedCodec.TryReadMarker(chunk, PublishMarker.Stopping, out var process, out _);
        if (!isStopping && !PublishedCodec.TryReadMarker(chunk, PublishMarker.Running, out process, out _))
            return null;
        lock (_gate)
        {
            var hasRestarted = _processes.Remove(node, out var known) && known != process;
            if (!isStopping)
                _processes[node] = process;
            return _lost.Remove(node, out var lost) && hasRestarted ? lost.Subscribers : [];
        }
    }

    public void OnPeerDown(int node)
    {
        lock (_gate)
        {
            _greeted.Remove(node);
            if (_processes.ContainsKey(node))
                _lost.TryAdd(node, ([.. board.Subscribers], _nowMs));
        }
    }

    /// <summary>Returns the subscribers to disconnect because of each node. One that was removed has no clients.
    /// </summary>
    public List<(int Node, ISubscriber[] Subscribers)>? Tick(long nowMs, IReadOnlyCollection<int> peers)
    {
        List<(int, ISubscriber[])>? overdue = null;
        lock (_gate)
        {
            _nowMs = nowMs;
            foreach (var node in peers)
            {
                if (!_greeted.Contains(node) && TrySend(node, PublishMarker.Running))
                    _greeted.Add(node);
            }
            foreach (var (node, (subscribers, sinceMs)) in _lost)
            {
                if (nowMs - sinceMs >= PublishOutbox.RetentionMs && _lost.Remove(node) && peers.Contains(node))
                    (overdue ??= []).Add((node, subscribers));
            }
        }
        return overdue;
    }

    /// <summary>The node has acknowledged all messages, and this one has no clients left.</summary>
    public void ReportStop(int node) => TrySend(node, PublishMarker.Stopping);

    private bool TrySend(int node, PublishMarker marker) => transport.Link(node) is { Connected: true }
        && transport.SendBulk(node, PublishedCodec.BulkChannel, PublishedCodec.WriteMarker(marker, _process, 0));
}
