using System.Collections.Concurrent;
using System.Text;

namespace ShardStore.Node.Network.Transport;

/// <param name="Node">This node.</param>
/// <param name="DiskId">The id of its data directory.</param>
/// <param name="ElectionMs">The election timeout, of which the router's timeouts are multiples.</param>
/// <param name="Seed">Must differ from that of the node's earlier processes.</param>
internal sealed record RouterOptions(int Node, string DiskId, int ElectionMs, int Seed)
{
    /// <inheritdoc cref="TcpPeerTransport.RecordOf"/>
    public Func<int, PeerRecord?> RecordOf { get; init; } = _ => null;
}

/// <summary>Replaces a broken connection by a <see cref="PeerTunnel"/> through a node that reaches both ends, and
/// relays the tunnels of other nodes. The rest of the node sees one connection per peer, and every change of the route
/// as a reconnect. A relay keeps no state and uses only direct connections, so there are no cycles. Moving leaders
/// instead would not help published messages, or a cluster in which no replica reaches every node. Thread-safe.
/// </summary>
internal sealed class PeerRouter(RouterOptions options, IPeerReceiver receiver, IUtilizationSource samples)
    : IPeerReceiver
{
    /// <summary>Both ends wait this long, so that a node which has restarted is dialed before it is relayed.</summary>
    private const int BrokenPeriods = 2;

    /// <summary>A direct connection that keeps breaking must not take over each time.</summary>
    private const int HealedPeriods = 3;
    private const int SilentPeriodsMax = 3;

    /// <summary>The links of a partition heal at different moments, which is not worth an alert.</summary>
    private const int ReportedPeriods = 6;
    private const int ChecksPerPeriod = 4;

    /// <summary>Several ticks of an idle loop.</summary>
    private const int PeriodMsMin = 400;

    private readonly ConcurrentDictionary<int, Route> _routes = new();
    private readonly long _periodMicros = 1000L * Math.Max(PeriodMsMin, options.ElectionMs);
    private readonly byte[] _diskId = Encoding.UTF8.GetBytes(options.DiskId);
    private readonly Random _random = new(options.Seed);
    private readonly Lock _signalGate = new();
    private readonly FrameBuffer _signal = new();
    private IPeerTransport _direct = null!;
    private PeerMessenger _carrier = null!;
    private long _checkedMicros;
    private int _tunnelCount;

    /// <summary>The peers that have been reachable only through a relay for a while, in order.</summary>
    public int[] RelayedPeers => Volatile.Read(ref _tunnelCount) == 0 ? []
        : [.. _routes.Values.Where(route => HasLasted(route.Tunnel?.OpenedMicros, ReportedPeriods))
            .Select(route => route.Node).Order()];

    private long NowMicros => Volatile.Read(ref _checkedMicros);

    /// <summary>Must be called before the transport, which delivers to this router, is started.</summary>
    public void Attach(IPeerTransport direct)
    {
        _direct = direct;
        _carrier = new PeerMessenger(options.Node, direct, static flush => flush(), PeerMessenger.TunnelChannel);
        _carrier.Handle(MessageTopic.Tunnel, OnPacket);
    }

    public PeerTunnel? TunnelTo(int node) =>
        Volatile.Read(ref _tunnelCount) > 0 && _routes.TryGetValue(node, out var route) ? route.Tunnel : null;

    /// <param name="nowMicros">The time of the first loop, which calls this.</param>
    /// <param name="readMembers">Returns the nodes that are known to support tunnels.</param>
    public void Tick(long nowMicros, Func<int[]> readMembers)
    {
        if (nowMicros - NowMicros < _periodMicros / ChecksPerPeriod)
            return;
        Volatile.Write(ref _checkedMicros, nowMicros);
        _carrier.Flush();
        var peers = Array.FindAll(readMembers(), node => node != options.Node);
        foreach (var node in peers.Union(_routes.Keys).Order())
        {
            var route = RouteOf(node);
            if (_carrier.IsConnected(node) is var isDirect && (isDirect != route.IsDirect || route.SinceMicros == 0))
                (route.IsDirect, route.SinceMicros) = (isDirect, nowMicros);
            if (route.Tunnel is { } tunnel)
                Maintain(route, tunnel);
            else if (NeedsTunnel(route) && nowMicros >= route.RetryMicros && peers.Contains(node))
                Request(route, Array.FindAll(peers, _carrier.IsConnected));
        }
    }

    public void OnMessages(int fromNode, ReadOnlySpan<GroupMessage> messages)
    {
        using (EnterDirect(fromNode))
            receiver.OnMessages(fromNode, messages);
    }

    public void OnUtilization(int fromNode, ReadOnlySpan<byte> block)
    {
        using (EnterDirect(fromNode))
            receiver.OnUtilization(fromNode, block);
    }

    public void OnBulk(int fromNode, ulong channel, ReadOnlySpan<byte> bytes)
    {
        if (channel == PeerMessenger.TunnelChannel)
        {
            _carrier.OnBulk(fromNode, bytes);
            return;
        }
        using (EnterDirect(fromNode))
            receiver.OnBulk(fromNode, channel, bytes);
    }

    public void OnPeerDown(int node)
    {
        _carrier.OnPeerDown(node);
        var route = RouteOf(node);
        lock (route.Inbound)
        {
            route.SinceMicros = NowMicros;
            if (route.Tunnel is null)
                receiver.OnPeerDown(node);
        }
    }

    /// <summary>A peer that uses the direct connection has closed its end of the tunnel.</summary>
    private Lock.Scope EnterDirect(int node)
    {
        var route = RouteOf(node);
        var scope = route.Inbound.EnterScope();
        if (route.Tunnel is { } tunnel)
            Close(route, tunnel);
        return scope;
    }

    private void Maintain(Route route, PeerTunnel tunnel)
    {
        _direct.Watch(route.Node);
        if (tunnel.HasLostRelay || HasLasted(tunnel.HeardMicros, SilentPeriodsMax)
            || (route.IsDirect && HasLasted(route.SinceMicros, HealedPeriods))
            || options.RecordOf(route.Node) is { IsRemoved: true })
            Close(route, tunnel);
        else
            tunnel.KeepAlive();
    }

    /// <summary>A random relay spreads the tunnels, and needs no knowledge of the other nodes' links.</summary>
    private void Request(Route route, int[] relays)
    {
        if (relays.Length == 0)
            return;
        var header = new TunnelHeader(TunnelPacket.Open, options.Node, route.Node, _random.NextInt64(1, long.MaxValue));
        lock (route.Inbound)
            (route.Requested, route.RetryMicros) = (header.Tunnel, NowMicros + _periodMicros);
        Signal(relays[_random.Next(relays.Length)], header, _diskId);
    }

    private void OnPacket(int neighbor, ReadOnlySpan<byte> packet)
    {
        var reader = new MessageReader(packet);
        var header = TunnelHeader.Read(ref reader);
        var isHandled = header.To == options.Node
            ? TryReceive(neighbor, header, reader.ReadBytes())
            : TryRelay(neighbor, header, packet);
        if (!isHandled && header.Kind != TunnelPacket.Close)
            Signal(neighbor, header.Reply(TunnelPacket.Close), []);
    }

    /// <summary>The receiver relies on the relay's handshake with the sender, so the packet must name that node.
    /// </summary>
    private bool TryRelay(int neighbor, in TunnelHeader header, ReadOnlySpan<byte> packet)
    {
        if (header.From != neighbor || !_carrier.IsConnected(header.To) || _carrier.IsBackedUp(header.To))
            return false;
        _carrier.Send(header.To, MessageTopic.Tunnel, packet);
        return true;
    }

    private bool TryReceive(int via, in TunnelHeader header, ReadOnlySpan<byte> payload)
    {
        var route = RouteOf(header.From);
        lock (route.Inbound)
        {
            if (route.Tunnel is not { } tunnel)
                return TryOpen(route, via, header, payload);
            if ((tunnel.Id, tunnel.Via) != (header.Tunnel, via))
                return false;
            tunnel.HeardMicros = NowMicros;
            if (header.Kind == TunnelPacket.Close || !tunnel.TryDeliver(header, payload, receiver))
                Close(route, tunnel);
            return true;
        }
    }

    private bool TryOpen(Route route, int via, in TunnelHeader header, ReadOnlySpan<byte> diskId)
    {
        var isAnswer = header.Tunnel == route.Requested;
        if (isAnswer)
            route.Requested = 0;
        // If both nodes ask at the same time, the request of the lower one wins.
        var isWanted = header.Kind == TunnelPacket.Open
            ? route.Requested == 0 || route.Node < options.Node
            : header.Kind == TunnelPacket.Accept && isAnswer;
        // This end of an unused connection may not have noticed that it is broken.
        _direct.Watch(route.Node);
        if (!isWanted || !NeedsTunnel(route) || !IsMember(route.Node, diskId))
            return false;
        var reply = header.Reply(TunnelPacket.Accept);
        var tunnel = new PeerTunnel(reply, via, _carrier, samples)
        {
            OpenedMicros = NowMicros,
            HeardMicros = NowMicros,
        };
        if (header.Kind == TunnelPacket.Open)
            Signal(via, reply, _diskId);
        samples.OnConnected(route.Node);
        Interlocked.Increment(ref _tunnelCount);
        (route.Tunnel, route.Requested) = (tunnel, 0);
        // A direct connection that has just been made may already have carried a part of a message.
        if (_carrier.IsConnected(route.Node))
            Close(route, tunnel);
        return true;
    }

    /// <summary>The peer counts as disconnected until the receiver has dropped what was meant for the tunnel.</summary>
    private void Close(Route route, PeerTunnel tunnel)
    {
        lock (route.Inbound)
        {
            if (tunnel.IsClosed)
                return;
            tunnel.Close();
            receiver.OnPeerDown(route.Node);
            route.Tunnel = null;
            Interlocked.Decrement(ref _tunnelCount);
        }
    }

    /// <summary>The relay may not know yet that a node was removed, or has lost its disk and its votes.</summary>
    private bool IsMember(int node, ReadOnlySpan<byte> diskId) => options.RecordOf(node) is not { } record
        || (!record.IsRemoved && (record.DiskId.Length == 0 || record.DiskId == Encoding.UTF8.GetString(diskId)));

    private void Signal(int via, in TunnelHeader header, ReadOnlySpan<byte> payload)
    {
        lock (_signalGate)
            _carrier.Send(via, MessageTopic.Tunnel, header.Write(_signal, payload));
    }

    private bool NeedsTunnel(Route route) => !route.IsDirect && HasLasted(route.SinceMicros, BrokenPeriods);

    private bool HasLasted(long? sinceMicros, int periods) =>
        sinceMicros > 0 && NowMicros - sinceMicros >= periods * _periodMicros;

    private Route RouteOf(int node) => _routes.GetOrAdd(node, static node => new Route(node));

    private sealed class Route(int node)
    {
        public volatile PeerTunnel? Tunnel;

        public int Node => node;

        /// <summary>Is held while the receiver handles this peer's data, and while the route changes. Sending never
        /// takes it, and no thread holds that of two peers.</summary>
        public Lock Inbound { get; } = new();

        public bool IsDirect { get; set; }

        /// <summary>When the direct connection was last made or lost.</summary>
        public long SinceMicros { get; set; }

        /// <summary>The id of the tunnel that this node has asked for, or 0.</summary>
        public long Requested { get; set; }
        public long RetryMicros { get; set; }
    }
}
