using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Tests.Transport;

public sealed class PeerProofTests
{
    private static readonly PeerGreeting s_dialer = new(1, "n1", "c1", "disk-1");
    private static readonly PeerGreeting s_acceptor = new(2, "n2", "c1", "disk-2");

    [Theory]
    [InlineData("a", "a", true)]
    [InlineData("ab", "cb", true)]
    [InlineData("ab", "cd", false)]
    [InlineData("", "a", false)]
    [InlineData("a", "", false)]
    [InlineData("", "", false)]
    public void Both_sides_learn_whether_they_share_a_key(string dialerKeys, string acceptorKeys, bool isShared)
    {
        var (dialer, acceptor) = (ProofWith(dialerKeys), ProofWith(acceptorKeys));
        var (isProven, confirmation) = acceptor.Verify(dialer.Respond(acceptor.Nonce));
        Assert.Equal((isShared, isShared), (isProven, dialer.IsConfirmed(acceptor.Nonce, confirmation)));
    }

    [Fact]
    public void A_proof_is_valid_only_for_its_own_connection_and_role()
    {
        var (dialer, acceptor) = (ProofWith("a"), ProofWith("a"));
        var response = dialer.Respond(acceptor.Nonce);
        Assert.False(ProofWith("a").Verify(response).IsProven);
        Assert.False(ProofWith("a").IsConfirmed(acceptor.Nonce, acceptor.Verify(response).Confirmation));
        Assert.False(dialer.IsConfirmed(acceptor.Nonce, response[PeerProof.NonceBytes..][..PeerProof.ProofBytes]));
        var other = new PeerProof(s_dialer, s_acceptor with { Node = 3 }, [[(byte)'a']]);
        Assert.False(other.Verify(dialer.Respond(other.Nonce)).IsProven);
    }

    private static PeerProof ProofWith(string keys) =>
        new(s_dialer, s_acceptor, [.. keys.Select(key => new[] { (byte)key })]);
}
