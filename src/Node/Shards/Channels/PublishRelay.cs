using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Shards.Channels;

/// <summary>Forwards published messages to the other nodes, and delivers theirs to the local subscribers. A message is
/// kept until the receiver acknowledges it, and is sent again after a reconnect. Publishers are paused while a node is
/// behind. A node that stops responding cannot pause them for long: its messages are then dropped and counted, and it
/// disconnects the affected subscribers when it returns. Thread-safe.</summary>
/// <param name="transport">Must allow SendBulk from any thread.</param>
/// <param name="board">The local subscribers.</param>
/// <param name="post">Runs an action soon on a loop, so that the messages of one turn share a chunk.</param>
public sealed partial class PublishRelay(IPeerTransport transport, ChannelBoard board, Action<Action> post)
{
    private const long WarningPauseMs = 60_000;
    private const long WatchPauseMs = 100;

    /// <summary>How long a node that stops waits for its last acknowledgements.</summary>
    private static readonly TimeSpan s_drainMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, PublishOutbox> _outboxes = [];
    private readonly ConcurrentDictionary<int, PublishInbox> _inboxes = new();
    private readonly List<Action> _paused = [];
    private readonly PublisherWatch _watch = new(transport, board);
    private bool _isPosted;
    private long _nextWatchMs;
    private long _nowMs;
    private long _nextWarningMs;
    private long _droppedCount;
    private long _closedCount;

    /// <summary>The other nodes, once they all take part in the <see cref="PublisherWatch"/>.</summary>
    public Func<int[]> WatchedNodes { get; init; } = () => [];

    /// <summary>The name of a node, for the log.</summary>
    public Func<int, string> NameOf { get; init; } = node => $"node-{node}";

    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Messages given up without an acknowledgement, counted once for each node.</summary>
    public long DroppedCount => Interlocked.Read(ref _droppedCount);

    /// <summary>Local subscribers disconnected because messages for them may have been lost.</summary>
    public long ClosedCount => Interlocked.Read(ref _closedCount);

    /// <summary>Copies and queues the message; never blocks. False: the publisher should wait for
    /// <see cref="WhenReady"/> before it continues.</summary>
    public bool Publish(
        IEnumerable<int> nodes, ChannelKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        var record = PublishedCodec.Write(kind, channel, message);
        var hasRoom = true;
        bool wasPosted;
        lock (_gate)
        {
            foreach (var node in nodes)
            {
                if (!_outboxes.TryGetValue(node, out var outbox))
                    _outboxes[node] = outbox = new PublishOutbox(node, transport);
                CountDropped(node, outbox.Add(record, _nowMs));
                hasRoom &= !outbox.PausesPublishers(_nowMs);
            }
            (wasPosted, _isPosted) = (_isPosted, true);
        }
        if (!wasPosted)
            post(Send);
        return hasRoom;
    }

    /// <summary>Whether a large message can be queued without the risk that a responsive node loses messages.</summary>
    public bool HasRoomFor(int bytes)
    {
        lock (_gate)
            return _outboxes.Values.All(outbox => outbox.HasRoomFor(bytes, _nowMs));
    }

    /// <summary>Calls <paramref name="resume"/> on a later tick, once no responsive node is behind.</summary>
    public void WhenReady(Action resume)
    {
        lock (_gate)
            _paused.Add(resume);
    }

    /// <summary>Sends acknowledgements, retries what the transport refused, and resumes publishers.</summary>
    public void Tick(long nowMicros)
    {
        foreach (var (_, inbox) in _inboxes)
            inbox.Acknowledge();
        Action[] resumed = [];
        lock (_gate)
        {
            _nowMs = nowMicros / 1000;
            var isBehind = false;
            foreach (var (node, outbox) in _outboxes)
            {
                CountDropped(node, outbox.Expire(_nowMs));
                outbox.Send();
                isBehind |= outbox.PausesPublishers(_nowMs);
                if (outbox.HasExpired(_nowMs) && transport.Link(node) is null)
                    _outboxes.Remove(node);
            }
            if (!isBehind && _paused.Count > 0)
            {
                resumed = [.. _paused];
                _paused.Clear();
            }
        }
        foreach (var resume in resumed)
            resume();
        if (_nowMs < _nextWatchMs)
            return;
        _nextWatchMs = _nowMs + WatchPauseMs;
        _watch.Tick(_nowMs, WatchedNodes())?.ForEach(lost => Disconnect(lost.Node, lost.Subscribers));
    }

    /// <summary>After the node's last client has left: lets the other nodes keep their subscribers.</summary>
    public async Task StopAsync()
    {
        var (waiting, began) = (WatchedNodes().ToList(), Stopwatch.GetTimestamp());
        while (true)
        {
            lock (_gate)
            {
                var drained = waiting.FindAll(node => _outboxes.GetValueOrDefault(node)?.IsEmpty != false);
                drained.ForEach(_watch.ReportStop);
                waiting.RemoveAll(node => drained.Contains(node) || transport.Link(node) is not { Connected: true });
            }
            if (waiting.Count == 0 || Stopwatch.GetElapsedTime(began) > s_drainMax)
                return;
            await Task.Delay(1);
        }
    }

    /// <summary>Takes a chunk from another node. One thread at a time for each node.</summary>
    public void OnBulk(int fromNode, ReadOnlySpan<byte> chunk)
    {
        if (PublishedCodec.TryReadMarker(chunk, PublishMarker.Acknowledged, out var stream, out var sequence))
        {
            lock (_gate)
                _outboxes.GetValueOrDefault(fromNode)?.OnAcknowledged(stream, sequence, _nowMs);
            return;
        }
        if (_watch.Receive(fromNode, chunk) is { } subscribers)
        {
            Disconnect(fromNode, subscribers);
            return;
        }
        if (!_inboxes.TryGetValue(fromNode, out var inbox))
            _inboxes[fromNode] = inbox = new PublishInbox(fromNode, transport, board);
        CountClosed(fromNode, inbox.Receive(chunk));
    }

    /// <summary>Must be called before the next connection to that node carries anything.</summary>
    public void OnPeerDown(int node)
    {
        _inboxes.GetValueOrDefault(node)?.OnDisconnected();
        _watch.OnPeerDown(node);
        lock (_gate)
            _outboxes.GetValueOrDefault(node)?.Rewind();
    }

    private void Disconnect(int node, ISubscriber[] subscribers) =>
        CountClosed(node, subscribers.Count(static subscriber => subscriber.TryDisconnect()));

    private void CountClosed(int node, int count)
    {
        if (count == 0)
            return;
        Interlocked.Add(ref _closedCount, count);
        SubscribersClosed(Logger, count, NameOf(node));
    }

    private void Send()
    {
        // Under the lock, so that no chunk meant for a broken connection is the first on its successor.
        lock (_gate)
        {
            _isPosted = false;
            foreach (var outbox in _outboxes.Values)
                outbox.Send();
        }
    }

    private void CountDropped(int node, int count)
    {
        if (count == 0)
            return;
        var total = Interlocked.Add(ref _droppedCount, count);
        if (_nowMs < _nextWarningMs)
            return;
        _nextWarningMs = _nowMs + WarningPauseMs;
        post(() => MessagesDropped(Logger, count, NameOf(node), total));
    }

    [LoggerMessage(120, LogLevel.Warning,
        "Dropped {Count} published messages because {Node} is unreachable or too slow ({Total} since startup)")]
    private static partial void MessagesDropped(ILogger logger, int count, string node, long total);

    [LoggerMessage(121, LogLevel.Warning,
        "Disconnected {Count} subscribers because messages published on {Node} may have been lost")]
    private static partial void SubscribersClosed(ILogger logger, int count, string node);
}
