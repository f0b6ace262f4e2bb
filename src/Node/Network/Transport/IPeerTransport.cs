using ShardStore.Raft;

namespace ShardStore.Node.Network.Transport;

/// <summary>Carries bytes between the nodes of a cluster: real sockets, or a simulated network. May lose, never
/// duplicates, and keeps the order of what it delivers on one connection. Used by one loop; no call blocks.</summary>
public interface IPeerTransport
{
    /// <summary>Buffers a message until <see cref="Flush"/>. Dropped, oldest first, when the peer is not reachable or
    /// too slow: the consensus core repeats what matters.</summary>
    void Send(int toNode, ulong group, in Message message);

    /// <summary>Queues one chunk, at most <see cref="TransportLimits.BulkChunkBytesMax"/>. False when the peer is not
    /// connected or its bulk queue is full: offer it again later. The bytes are copied; chunks of one peer arrive in
    /// order or the connection ends.</summary>
    bool SendBulk(int toNode, ulong channel, ReadOnlyMemory<byte> bytes);

    /// <summary>Sends what this loop has buffered: one frame a peer for the messages of all its groups.</summary>
    void Flush();

    /// <summary>The caller needs to know soon if that node's machine fails. For the next
    /// <see cref="TransportLimits.WatchMicros"/>, the connection is probed whenever it is silent. A message of the
    /// <see cref="PeerMessenger"/> has the same effect. Any thread. A transport that notices every failure at once has
    /// nothing to do.</summary>
    void Watch(int node)
    {
    }

    /// <summary>Null for a node that is not a peer.</summary>
    PeerLink? Link(int node);
}
