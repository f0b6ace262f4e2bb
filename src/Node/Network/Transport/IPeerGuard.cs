namespace ShardStore.Node.Network.Transport;

/// <summary>Keeps the nodes of different clusters apart where their greetings match. Any thread.</summary>
internal interface IPeerGuard
{
    ClusterClaim Claim { get; }

    /// <summary>Is called before a peer with an acceptable greeting gets its verdict.</summary>
    /// <param name="peer">Its greeting.</param>
    /// <param name="address">Where it can be asked, if that is known.</param>
    /// <param name="cancel">The deadline of the handshake.</param>
    /// <exception cref="PeerProtocolException">The connection must end. It gets no verdict, because a node exits when
    /// most of its peers reject it.</exception>
    Task CheckAsync(PeerGreeting peer, PeerAddress? address, CancellationToken cancel);
}
