namespace ShardStore.Node.Network.Transport;

/// <summary>What the node at an address has answered to a question.</summary>
/// <param name="Address">Where it was asked.</param>
/// <param name="Greeting">Who it is.</param>
/// <param name="Rejection">Why it does not accept the asking node as a member, or null.</param>
/// <param name="Claim">The cluster that it belongs to.</param>
internal sealed record PeerAnswer(HostPort Address, PeerGreeting Greeting, string? Rejection, ClusterClaim Claim)
{
    /// <summary>How the rejection of a certificate begins, in every release.</summary>
    public const string CertificateRejection = "certificate ";

    public PeerAddress Member => new(Greeting.Node, Greeting.Name, Address.Host, Address.Port);

    public bool HasCluster => Claim.Exists;
}
