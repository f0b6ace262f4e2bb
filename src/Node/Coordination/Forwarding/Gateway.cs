using System.Buffers;
using ShardStore.Node.Coordination.Eviction;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>The parts of forwarding that depend on users, scripts and statistics. Called on any loop.</summary>
public interface IForwardingHooks
{
    PipelineOrder PipelineOrder { get; }

    /// <summary>Describes the scripts of a request for another node. Their source code is sent only after an attempt
    /// without it has failed.</summary>
    void DescribeScripts(ClientRequest request, bool withSources, RespArguments into);

    /// <summary>Prepares a request from another node. Returns false if this node cannot execute it yet.</summary>
    bool TryAccept(int fromNode, ClientRequest request, ArgumentList scripts);

    /// <summary>A request from another node is complete.</summary>
    void OnServed(ClientRequest request, long nowMicros);
}

/// <summary>Lets a node's clients use all shards without redirects. Each loop has a <see cref="Forwarder"/> for its
/// connections, and a <see cref="CallServer"/> for the calls of other nodes.</summary>
public sealed class Gateway
{
    /// <summary>The pool would keep larger copies even when the heap is full.</summary>
    private const int PooledBytesMax = 4 << 20;

    private readonly Forwarder[] _forwarders;
    private readonly CallServer[] _servers;
    private readonly SettlementSender[] _settlements;

    public Gateway(
        IEnumerable<IRequestLoop> loops, IClusterView cluster, PeerMessenger messenger, IRequestRouter router,
        ReadBoard replicas)
    {
        (Cluster, Messenger, Router, Holds) = (cluster, messenger, router, replicas.Holds);
        _forwarders = [.. loops.Select(loop => new Forwarder(loop, this, replicas))];
        _servers = [.. _forwarders.Select(forwarder => new CallServer(forwarder.Loop, this, forwarder.ReplicaReads))];
        _settlements = [.. _forwarders.Select(forwarder => new SettlementSender(forwarder))];
        Handle(MessageTopic.ForwardedCalls, (loop, node, message) => _servers[loop].OnCalls(node, message));
        Handle(MessageTopic.ForwardedReplies, (loop, _, message) => _forwarders[loop].OnReplies(message));
        messenger.Handle(
            MessageTopic.ReadIndexRequests,
            (node, message) => ReplicaReads.RefuseReadIndexes(messenger, node, message));
        Handle(MessageTopic.RepliesReleased, (loop, _, message) => _forwarders[loop].OnRepliesReleased(message));
        messenger.Handle(MessageTopic.GroupCommitted, (_, message) => Holds.Release(WriteGroup.Read(message)));
        var first = _forwarders[0].Loop;
        HeldMessages = new HeldMessages(Holds, first.Post);
        Handle(MessageTopic.ContendedSlots, (_, _, message) => Contended.OnMessage(message, first.NowMicros));
        first.Ticked += Contended.Tick;

        void Handle(MessageTopic topic, Receiver receiver) =>
            messenger.Handle(topic, (node, message) => Deliver(node, message, receiver));
    }

    private delegate void Receiver(int loop, int fromNode, MessageReader message);

    /// <summary>Must be set before the loops start.</summary>
    public IForwardingHooks Hooks { get; set; } = null!;

    public PeerMessenger Messenger { get; }

    public KeyHolds Holds { get; }

    /// <summary>The attempts that were sent to other nodes.</summary>
    public long ForwardedCount => _forwarders.Sum(forwarder => forwarder.ForwardedCount);

    /// <summary>The reads that this node's followers have served instead.</summary>
    public long ReplicaReadCount => _forwarders.Sum(forwarder => forwarder.ReplicaReads.ServedCount);

    /// <summary>The attempts that had to be repeated.</summary>
    public long RetryCount => _forwarders.Sum(forwarder => forwarder.RetryCount);

    public required AccessTable Accesses { get; init; }

    internal HeldMessages HeldMessages { get; }

    internal ContendedSlots Contended { get; } = new();

    internal IClusterView Cluster { get; }

    internal IRequestRouter Router { get; }

    /// <summary>Must be set before the loops start.</summary>
    internal Action<TransactionSubmission> RunAcrossShards { get; set; } = null!;

    internal Forwarder ForwarderOf(int loop) => _forwarders[loop];

    /// <param name="loop">The loop of the connection.</param>
    /// <param name="isBackedUp">Whether the client has so many unread replies that its requests must wait.</param>
    public ForwardedClient Connect(int loop, Func<bool> isBackedUp) => new(_forwarders[loop], isBackedUp);

    /// <summary>Connects on the loop that a slot selects. Any thread.</summary>
    internal ForwardedClient ConnectFor(int slot) => Connect(slot % _forwarders.Length, static () => false);

    /// <inheritdoc cref="SettlementSender.Post"/>
    internal void Settle(int loop, Settlement settlement) => _settlements[loop].Post(settlement);

    private void Deliver(int fromNode, ReadOnlySpan<byte> message, Receiver receiver)
    {
        var loop = new MessageReader(message).ReadInt() % _servers.Length;
        var (length, host, isPooled) = (message.Length, _forwarders[loop].Loop, message.Length <= PooledBytesMax);
        var copy = isPooled ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);
        message.CopyTo(copy);
        host.Post(() =>
        {
            try
            {
                receiver(loop, fromNode, new MessageReader(copy.AsSpan(0, length)));
            }
            catch (PeerProtocolException malformed)
            {
                host.Failures.Report($"from node {fromNode}", malformed);
            }
            if (isPooled)
                ArrayPool<byte>.Shared.Return(copy);
        });
    }
}
