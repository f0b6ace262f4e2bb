using System.Net;
using System.Net.Sockets;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Sockets;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Nodes;

/// <summary>The node's end of a client connection. Now and then, it returns only a part of what has arrived, or has no
/// room for a reply.</summary>
internal sealed class SimulatedSocket : IClientSocket, ILoopItem
{
    private const double PartialChance = 0.03;

    private readonly SimulatedWorld _world;
    private readonly SimulatedNode _node;
    private readonly SimulatedLoop _loop;
    private readonly RespConnection _connection;
    private readonly Action<byte[]?> _toClient;
    private ReadOnlyMemory<byte> _unread;
    private long _lastArrivalMicros;
    private long _brokenMicros = long.MaxValue;
    private bool _isFull;

    /// <summary><paramref name="toClient"/> receives the replies, and null at the end of the stream.</summary>
    public SimulatedSocket(SimulatedNode node, SimulatedLoop loop, bool isStandalone, Action<byte[]?> toClient)
    {
        (_world, _node, _loop, _toClient) = (node.World, node, loop, toClient);
        _connection = new RespConnection(this, node.Server!, loop, isStandalone);
        node.Server!.Connections.Add(_connection);
        node.Sockets.Add(this);
    }

    public (EndPoint? Remote, EndPoint? Local) EndPoints => default;
    public bool IsSecure => false;
    public bool IsReadable => !_unread.IsEmpty || IsHungUp;
    public bool IsHungUp { get; private set; }
    public bool IsClosed { get; private set; }

    /// <summary>How often the node has replied while it was reading, without waiting for the loop of a shard.</summary>
    public int ImmediateReplies { get; private set; }

    /// <summary>The client does not receive either, once it has closed its side.</summary>
    public bool IsAbandoned { get; set; }

    public bool IsClientGone() => IsHungUp && IsAbandoned;

    public void OnArrived(ReadOnlySpan<byte> bytes, bool isLast)
    {
        if (IsClosed)
            return;
        (_unread, IsHungUp) = ((byte[])[.. _unread.Span, .. bytes], isLast);
        _loop.Post(this);
    }

    public void Run()
    {
        var (wasReadable, before) = (IsReadable, _lastArrivalMicros);
        _isFull = false;
        _connection.Visit();
        ImmediateReplies += wasReadable && (_isFull || _lastArrivalMicros != before) ? 1 : 0;
    }

    public int Receive(Memory<byte> into, out SocketError error)
    {
        var count = Math.Min(into.Length, _unread.Length);
        if (count > 1 && _world.Chance(PartialChance))
            count = _world.Random.Next(1, count);
        _unread[..count].CopyTo(into);
        _unread = _unread[count..];
        error = SocketError.Success;
        return count;
    }

    public int Send(ReadOnlyMemory<byte> bytes, out SocketError error)
    {
        if (!_isFull && _world.Chance(PartialChance))
        {
            _isFull = true;
            _node.Later(_world.Between(50, 800), () => _loop.Post(this));
        }
        error = _isFull ? SocketError.WouldBlock : SocketError.Success;
        if (_isFull)
            return 0;
        if (!_node.Disk.IsCut)
            Transmit(bytes.ToArray());
        return bytes.Length;
    }

    public void Close(Exception? failure)
    {
        if (failure is not null)
            throw new ViolationException($"node {_node.Number} closed a connection: {failure}", failure);
        IsClosed = true;
        _node.Sockets.Remove(this);
        Transmit(null);
    }

    /// <summary>The process has died. Replies that it would have sent after a stall are lost.</summary>
    public void Break()
    {
        _brokenMicros = _world.NowMicros;
        Close(failure: null);
    }

    private void Transmit(byte[]? bytes)
    {
        var sentMicros = _world.NowMicros + _node.Clock.StallMicros;
        _lastArrivalMicros = Math.Max(_lastArrivalMicros + 1, sentMicros + _world.Between(50, 800));
        _world.Events.After(_lastArrivalMicros - _world.NowMicros, () =>
        {
            if (bytes is null || sentMicros <= _brokenMicros)
                _toClient(bytes);
        });
    }
}
