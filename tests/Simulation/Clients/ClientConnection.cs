using System.Buffers;
using ShardStore.Resp;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Clients;

/// <summary>A client's end of a RESP connection to a running node. Every command gets its reply, or null if the
/// connection ends first.</summary>
internal sealed class ClientConnection
{
    private readonly RespWriter _unsent = new(256);
    private readonly RespReplyReader _reader = new();
    private readonly Queue<Action<RespReply?>> _waiting = new();
    private byte[] _unparsed = [];
    private bool _isFlushDue;

    public ClientConnection(SimulatedNode node, bool isStandalone, int? loop = null)
    {
        (Node, IsStandalone) = (node, isStandalone);
        var chosen = node.Loops[loop ?? node.World.Random.Next(node.Loops.Count)];
        Socket = new SimulatedSocket(node, chosen, isStandalone, OnReceived);
    }

    public SimulatedNode Node { get; }
    public SimulatedSocket Socket { get; }
    public bool IsStandalone { get; }
    public bool IsOpen { get; private set; } = true;
    public bool IsIdle => _waiting.Count == 0;

    /// <summary>Receives the messages of a RESP3 subscriber, and the confirmations of its subscriptions.</summary>
    public Action<RespReply>? OnPush { get; init; }

    /// <summary>Commands that are sent shortly after each other arrive together.</summary>
    public void Send(string[] words, Action<RespReply?> done)
    {
        if (!IsOpen)
            throw new InvalidOperationException($"Cannot send {words[0]}, because the connection is closed.");
        _unsent.WriteArrayHeader(words.Length);
        foreach (var word in words)
            _unsent.WriteBulk(word);
        _waiting.Enqueue(done);
        FlushSoon();
    }

    /// <summary>Sends a command that must not fail.</summary>
    public void Configure(params string[] words) => Send(words, reply =>
    {
        if (reply is { IsError: true })
            SimulatedWorld.Fail($"{words[0]} failed: {reply}");
    });

    /// <summary>Closes the sending side. Replies that the node still sends are received.</summary>
    public void Close()
    {
        IsOpen = false;
        FlushSoon();
    }

    /// <summary>Lets everything that was sent arrive at the node now.</summary>
    public void Flush()
    {
        if (!_isFlushDue)
            return;
        _isFlushDue = false;
        Socket.OnArrived(_unsent.Written, isLast: !IsOpen);
        _unsent.Clear();
    }

    private void FlushSoon()
    {
        if (!_isFlushDue)
            Node.World.Events.After(Node.World.Between(50, 800), Flush);
        _isFlushDue = true;
    }

    private void OnReceived(byte[]? bytes)
    {
        if (bytes is null)
        {
            IsOpen = false;
            while (_waiting.TryDequeue(out var done))
                done(null);
            return;
        }
        var input = new ReadOnlySequence<byte>(_unparsed.Length == 0 ? bytes : [.. _unparsed, .. bytes]);
        while (!input.IsEmpty && _reader.TryRead(ref input, out var reply))
        {
            if (reply.Kind == RespReplyKind.Push && OnPush is not null)
                OnPush(reply);
            else if (reply.Kind == RespReplyKind.Push)
                Node.World.Counters.Count("move notifications");
            else if (_waiting.TryDequeue(out var done))
                done(reply);
            else
                SimulatedWorld.Fail($"node {Node.Number} sent '{reply}' without a request");
        }
        _unparsed = input.IsEmpty ? [] : input.ToArray();
    }
}
