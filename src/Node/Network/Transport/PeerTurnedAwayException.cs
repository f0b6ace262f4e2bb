namespace ShardStore.Node.Network.Transport;

/// <summary>A peer of our own cluster does not take this node for a member, and said why.</summary>
public sealed class PeerTurnedAwayException(int byNode, string byName, string reason)
    : PeerProtocolException($"it rejects this node: {reason}")
{
    public int ByNode => byNode;
    public string ByName => byName;
    public string Reason => reason;
}
