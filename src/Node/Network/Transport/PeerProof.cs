using System.Security.Cryptography;
using System.Text;

namespace ShardStore.Node.Network.Transport;

/// <summary>Mutual challenge-response authentication with HMAC-SHA256, between the greetings and the verdicts.
/// <code>acceptor: nonce:32    dialer: nonce:32 proof:32 proof:32    acceptor: proof:32</code>
/// A proof covers both nonces, both greetings and the sender's role, so it is useless on any other connection. The
/// acceptor proves a key only after the dialer has, so whoever connects gets nothing to guess a password against.
/// Random bytes replace a proof that a side cannot give. The traffic that follows is protected only by TLS.</summary>
internal sealed class PeerProof(PeerGreeting dialer, PeerGreeting acceptor, byte[][] keys)
{
    public const int KeysMax = 2;
    public const int NonceBytes = 32;
    public const int ProofBytes = HMACSHA256.HashSizeInBytes;
    public const int ResponseBytes = NonceBytes + (KeysMax * ProofBytes);

    private const string DialerRole = "dialer";
    private const string AcceptorRole = "acceptor";

    /// <summary>This side's random contribution. The acceptor sends it as the challenge.</summary>
    public byte[] Nonce { get; } = RandomNumberGenerator.GetBytes(NonceBytes);

    /// <summary>The dialer's answer to the challenge.</summary>
    public byte[] Respond(byte[] challenge) =>
    [
        .. Nonce,
        .. Enumerable.Range(0, KeysMax).SelectMany(
            at => Sign(keys.ElementAtOrDefault(at), DialerRole, [.. challenge, .. Nonce])),
    ];

    /// <summary>Returns whether the dialer has one of the acceptor's keys, and the acceptor's answer.</summary>
    public (bool IsProven, byte[] Confirmation) Verify(byte[] response)
    {
        byte[] nonces = [.. Nonce, .. response.AsSpan(0, NonceBytes)];
        var shared = Array.Find(keys, key => response.Skip(NonceBytes).Chunk(ProofBytes)
            .Any(proof => CryptographicOperations.FixedTimeEquals(proof, Sign(key, DialerRole, nonces))));
        return (shared is not null, Sign(shared, AcceptorRole, nonces));
    }

    /// <summary>Returns whether the acceptor has one of the dialer's keys.</summary>
    public bool IsConfirmed(byte[] challenge, byte[] confirmation) => keys.Any(key =>
        CryptographicOperations.FixedTimeEquals(confirmation, Sign(key, AcceptorRole, [.. challenge, .. Nonce])));

    private static string Describe(PeerGreeting side) =>
        FormattableString.Invariant($"{side.Node}\n{side.IsQuestion}\n{side.ClusterId}\n{side.DiskId}\n{side.Name}");

    private byte[] Sign(byte[]? key, string role, byte[] nonces)
    {
        byte[] message = [.. nonces, .. Encoding.UTF8.GetBytes($"{role}\n{Describe(dialer)}\n{Describe(acceptor)}")];
        return key is null ? RandomNumberGenerator.GetBytes(ProofBytes) : HMACSHA256.HashData(key, message);
    }
}
