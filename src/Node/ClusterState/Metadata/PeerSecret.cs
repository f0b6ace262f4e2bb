using ShardStore.Engine;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The random key with which members authenticate each other. It does not depend on any password, so a node
/// that was down while the passwords changed can still return.</summary>
/// <param name="Key">Hexadecimal digits.</param>
/// <param name="IsRequired">Every member can authenticate, so nodes may reject peers that do not.</param>
/// <param name="IsDistributed">Every member has stored the key, including all initial nodes, so the password that they
/// were started with no longer admits a peer.</param>
public sealed record PeerSecret(string Key, bool IsRequired, bool IsDistributed)
{
    /// <summary>Neither flag is ever cleared.</summary>
    public PeerSecret Merge(PeerSecret other) => other.Key != Key ? this
        : new(Key, IsRequired || other.IsRequired, IsDistributed || other.IsDistributed);

    /// <summary>Omits the key, so that it cannot reach a log.</summary>
    public override string ToString() => nameof(PeerSecret);
}

/// <summary>Creates the <see cref="PeerSecret"/>, or sets its flags. The first key stays.</summary>
public sealed record SetPeerSecret(PeerSecret Secret) : MetaCommand
{
    public override Feature RequiredFeature() => Features.PeerAuthentication;
}
