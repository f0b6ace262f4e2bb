namespace ShardStore.Node.Transport;

/// <summary>Keeps the nodes of different clusters apart where their greetings match. Any thread.</summary>
internal interface IPeerGuard
{
    ClusterClaim Claim { get; }

    /// <summary>Returns why a peer with an acceptable greeting must be refused, or null.</summary>
    /// <param name="peer">Its greeting.</param>
    /// <param name="address">Where it can be asked, if that is known.</param>
    /// <param name="cancel">The deadline of the handshake.</param>
    /// <exception cref="PeerProtocolException">The peer should try again later.</exception>
    Task<string?> RefusalOfAsync(PeerGreeting peer, PeerAddress? address, CancellationToken cancel);
}
