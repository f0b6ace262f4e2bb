namespace ShardStore.Node.Network.Transport;

/// <summary>What the node at an address has answered to a question.</summary>
/// <param name="Address">Where it was asked.</param>
/// <param name="Greeting">Who it is.</param>
/// <param name="Rejection">Why it does not accept the asking node as a member, or null.</param>
/// <param name="Claim">Null if it runs a release before 1.3.0.</param>
internal sealed record PeerAnswer(HostPort Address, PeerGreeting Greeting, string? Rejection, ClusterClaim? Claim)
{
    /// <summary>How the rejection of a certificate begins, in every release.</summary>
    public const string CertificateRejection = "certificate ";

    public PeerAddress Member => new(Greeting.Node, Greeting.Name, Address.Host, Address.Port);

    /// <summary>An earlier release reveals its cluster only by rejecting the nodes that do not belong to it.</summary>
    public bool HasCluster =>
        Claim?.Exists ?? Rejection?.StartsWith(CertificateRejection, StringComparison.Ordinal) == false;
}
