namespace ShardStore.Node.Network.Transport;

/// <summary>The secrets with which the nodes of a cluster authenticate each other. Any thread.</summary>
internal interface IPeerCredentials
{
    /// <summary>A peer must prove that it has one of this node's keys.</summary>
    bool RequiresProof { get; }

    /// <summary>Returns at most <see cref="PeerProof.KeysMax"/> keys.</summary>
    Task<byte[][]> GetKeysAsync();
}
