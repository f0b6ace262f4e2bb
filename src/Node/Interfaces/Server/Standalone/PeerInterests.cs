using System.Collections.Concurrent;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Tracking;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Interfaces.Server.Standalone;

/// <summary>Lets the clients of the standalone port observe the whole cluster. Each node announces whether it has
/// subscribers or monitors and which prefixes its clients track, and the others send it what they see of that. An
/// announcement precedes the requests that the node forwards afterwards. Thread-safe.
/// <code>hasSubscribers hasMonitors prefix*</code></summary>
internal sealed class PeerInterests
{
    private static readonly byte[] s_nothing = [0, 0];

    private readonly Lock _gate = new();
    private readonly ServerState _server;
    private readonly PeerMessenger _messenger;
    private readonly ConcurrentDictionary<int, Peer> _peers = new();
    private readonly Dictionary<int, (byte[] Interest, int Epoch)> _announced = [];
    private byte[] _own = s_nothing;
    private int _subscribers;

    public PeerInterests(ServerState server, PeerMessenger messenger)
    {
        (_server, _messenger) = (server, messenger);
        Subscribers = new RemoteSubscribers(server.Channels, server.Cluster, messenger);
        messenger.Handle(MessageTopic.Interest, OnInterest);
        messenger.Handle(MessageTopic.KeyChanged, (_, key) => server.KeyChanges.OnRemoteChange(key, writer: 0));
        messenger.Handle(MessageTopic.KeyChangedBy, (_, bytes) =>
        {
            var message = new MessageReader(bytes);
            server.KeyChanges.OnRemoteChange(message.ReadBytes(), message.ReadNumber());
        });
        messenger.Handle(MessageTopic.AllKeysChanged, (_, _) => server.KeyChanges.OnRemoteLoss());
        messenger.Handle(MessageTopic.Monitor, (_, line) => server.Monitors.Show(line.ToArray(), isRemote: true));
        messenger.Disconnected += node =>
        {
            if (_peers.ContainsKey(node))
                OnInterest(node, s_nothing);
            server.KeyChanges.OnRemoteLoss();
        };
    }

    /// <summary>The other nodes that have a monitor on their standalone port.</summary>
    public int[] Monitoring { get; private set; } = [];

    public RemoteSubscribers Subscribers { get; }

    public IKeyListener ListenerFor(int node) => PeerOf(node);

    public void CountSubscriber(int change)
    {
        if (Interlocked.Add(ref _subscribers, change) <= 1)
            Update();
    }

    /// <summary>Announces this node's interest if it has changed.</summary>
    public void Update()
    {
        lock (_gate)
        {
            var message = new FrameBuffer();
            message.WriteNumber(Math.Sign(_subscribers));
            message.WriteNumber(_server.Monitors.HasStandalone ? 1 : 0);
            var clients = _server.KeyChanges.Tracking.Clients.Where(client => client.IsStandalone);
            foreach (var prefix in clients.SelectMany(client => client.Prefixes).Distinct(new KeyComparer()))
                message.WriteBytes(prefix);
            if (!message.Written.SequenceEqual(_own))
                _own = message.Written.ToArray();
            AnnounceToAll();
        }
    }

    /// <summary>Repeats the announcement after a reconnect. Changes may have been missed until then.</summary>
    public void Tick()
    {
        Subscribers.Tick();
        if (_own != s_nothing && AnnounceToAll())
            _server.KeyChanges.OnRemoteLoss();
        foreach (var (_, peer) in _peers)
        {
            if (peer.HasMissedChanges)
                peer.InvalidateAll();
        }
    }

    public void SendToMonitors(ReadOnlySpan<byte> line)
    {
        foreach (var node in Monitoring)
        {
            if (!_messenger.IsBackedUp(node))
                _messenger.Send(node, MessageTopic.Monitor, line, isUrgent: false);
        }
    }

    private bool AnnounceToAll()
    {
        var (map, hasSent) = (_server.Cluster.Map, false);
        lock (_gate)
        {
            foreach (var node in map.Nodes)
            {
                var current = (_own, _messenger.EpochOf(node.Number));
                if (node.Number == _messenger.Self || _announced.GetValueOrDefault(node.Number) == current
                    || !_messenger.IsConnected(node.Number))
                    continue;
                _messenger.Send(node.Number, MessageTopic.Interest, _own);
                (_announced[node.Number], hasSent) = (current, true);
            }
        }
        return hasSent;
    }

    private void OnInterest(int node, ReadOnlySpan<byte> bytes)
    {
        var message = new MessageReader(bytes);
        var (peer, prefixes) = (PeerOf(node), new List<byte[]>());
        (peer.HasSubscribers, peer.HasMonitors) = (message.ReadInt(1) == 1, message.ReadInt(1) == 1);
        while (message.HasMore)
            prefixes.Add(message.ReadBytes().ToArray());
        _server.KeyChanges.Tracking.Set(peer, prefixes);
        lock (_gate)
        {
            Monitoring = [.. _peers.Where(each => each.Value.HasMonitors).Select(each => each.Key)];
            _server.Live.Events.SubscribedNodes =
                [.. _peers.Where(each => each.Value.HasSubscribers).Select(each => each.Key)];
        }
    }

    private Peer PeerOf(int node)
    {
        if (_peers.TryGetValue(node, out var peer))
            return peer;
        lock (_gate)
        {
            if (!_peers.TryGetValue(node, out peer))
                _server.KeyChanges.Tracking.Set(peer = new Peer(node, _messenger), []);
            return _peers[node] = peer;
        }
    }

    private sealed class Peer(int node, PeerMessenger messenger) : IKeyListener
    {
        private readonly FrameBuffer _change = new();
        private volatile bool _hasMissedChanges;

        public bool HasSubscribers { get; set; }
        public bool HasMonitors { get; set; }
        public bool HasMissedChanges => _hasMissedChanges;
        public bool IsActive => true;

        public bool Wants(ChangeSource source, ReadOnlySpan<byte> key) => source == ChangeSource.Leader;

        /// <summary>Two former leaders must not pass a report back and forth.</summary>
        public bool KeepsTracking(ChangeSource source, long writer) =>
            writer != 0 && source != ChangeSource.OtherNode;

        public void Invalidate(ReadOnlySpan<byte> key, ChangeSource source, long writer)
        {
            if (writer == 0)
            {
                Send(MessageTopic.KeyChanged, key);
                return;
            }
            lock (_change)
            {
                _change.Reset();
                _change.WriteBytes(key);
                _change.WriteNumber(writer);
                Send(MessageTopic.KeyChangedBy, _change.Written);
            }
        }

        public void InvalidateAll()
        {
            _hasMissedChanges = false;
            Send(MessageTopic.AllKeysChanged, []);
        }

        private void Send(MessageTopic topic, ReadOnlySpan<byte> key)
        {
            if (messenger.IsBackedUp(node))
                _hasMissedChanges = true;
            else
                messenger.Send(node, topic, key, isUrgent: false);
        }
    }
}
