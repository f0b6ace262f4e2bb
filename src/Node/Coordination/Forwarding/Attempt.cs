using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>A request in the current batch of a <see cref="ForwardedClient"/>.</summary>
internal struct Attempt(ClientRequest request)
{
    /// <summary>The node that is to serve the request. It becomes 0 unless a call is sent there.</summary>
    public int Node;
    public ShardEntry? Shard;
    public bool IsSent;

    /// <summary>Set if the other node has answered from a key that it still holds.</summary>
    public HeldReplies? Held;

    /// <summary>See <see cref="ReadOrder"/>.</summary>
    public ulong KnownVersion;

    public readonly ClientRequest Request => request;
}
