using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Network.Transport;

/// <summary>Exchanges greetings and then verdicts on a new socket, within a deadline. Where nodes speak TLS, that comes
/// first, and who has no certificate of the cluster's gets a verdict and no greeting. A question is answered without a
/// <see cref="PeerProof"/>, because a node that has lost its disk must learn that, and the answer contains no data.
/// </summary>
internal static class PeerHandshake
{
    private const string NoSharedKey = "the cluster requires a password, and the two nodes share no secret. Start all "
        + "initial nodes with the same --password-file, and add other nodes with an empty --dir and --join-existing";

    /// <summary>As the options demand. <paramref name="dialled"/>: null for who was.</summary>
    public static Task SecureAsync(
        LoopSocket socket, TransportOptions options, PeerAddress? dialled, CancellationToken cancel) =>
        options.Tls is { } tls ? SecureAsync(socket, (options, tls), dialled, cancel) : Task.CompletedTask;

    private static async Task SecureAsync(
        LoopSocket socket, (TransportOptions Options, TlsPeers Tls) own, PeerAddress? dialled, CancellationToken cancel)
    {
        var (options, tls) = own;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(options.HandshakeMs);
        try
        {
            var refusal = dialled is null
                ? await tls.AcceptAsync(socket, deadline.Token)
                : await tls.DialAsync(socket, new HostPort(dialled.Host, dialled.Port), deadline.Token);
            if (refusal is null)
                return;
            await socket.EndAsync(PeerVerdict.Encode(refusal), deadline.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new PeerProtocolException(refusal);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new PeerProtocolException($"it did not complete the TLS handshake within {options.HandshakeMs} ms");
        }
    }

    /// <summary>Throws <see cref="PeerProtocolException"/> when the other end is not whom we talk to, and
    /// <see cref="PeerTurnedAwayException"/> when we are not whom it talks to. <paramref name="judge"/> tells why a
    /// greeting is refused, or null.</summary>
    public static async Task<PeerGreeting> GreetAsync(
        (LoopSocket Socket, bool HasDialed) connection, PeerGreeting self,
        Func<PeerGreeting, CancellationToken, Task<string?>> judge, TimeSpan limit, CancellationToken cancel)
    {
        var socket = connection.Socket;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(limit);
        try
        {
            var greeting = await ExchangeGreetingsAsync(socket, self, deadline.Token);
            var isAuthentic = await AuthenticateAsync(connection, self, greeting, deadline.Token);
            if (!isAuthentic && !self.IsQuestion && !greeting.IsQuestion)
                throw new PeerProtocolException(NoSharedKey);
            var ours = await judge(greeting, deadline.Token);
            byte[] answer = [.. PeerVerdict.Encode(ours), .. (greeting.IsQuestion ? self.Claim?.Encode() : null) ?? []];
            if (ours is not null)
            {
                await socket.EndAsync(answer, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw new PeerProtocolException(ours);
            }
            await socket.SendAsync(answer, deadline.Token);
            var theirs = await ReceiveVerdictAsync(socket, deadline.Token);
            if (theirs is null)
                return greeting;
            // A rejection can stop this node for good.
            throw isAuthentic || !self.RequiresProof
                ? new PeerTurnedAwayException(greeting.Node, greeting.Name, theirs)
                : new PeerProtocolException(NoSharedKey);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new PeerProtocolException($"it sent no handshake within {limit.TotalMilliseconds} ms");
        }
    }

    /// <summary>Asks the other end who it is and what it thinks of this node, whichever cluster it belongs to.
    /// </summary>
    public static async Task<PeerAnswer> AskAsync(
        LoopSocket socket, PeerGreeting self, HostPort address, CancellationToken cancel)
    {
        self = self with { IsQuestion = true };
        var greeting = await ExchangeGreetingsAsync(socket, self, cancel);
        var isAuthentic = await AuthenticateAsync((socket, HasDialed: true), self, greeting, cancel);
        var rejection = await ReceiveVerdictAsync(socket, cancel);
        var isFinal = rejection == PeerGreeting.LostRefusal || rejection == PeerGreeting.DrainedRefusal(self.Name);
        if (isFinal && self.RequiresProof && !isAuthentic)
            throw new PeerProtocolException(NoSharedKey);
        if (rejection is null)
            await socket.SendAsync(PeerVerdict.Encode(null), cancel);
        var claim = await ReceiveAsync(socket, ClusterClaim.PrefixBytes, ClusterClaim.ReadPrefix, cancel);
        return new PeerAnswer(address, greeting, rejection, ClusterClaim.Decode(claim));
    }

    private static async Task<PeerGreeting> ExchangeGreetingsAsync(
        LoopSocket socket, PeerGreeting self, CancellationToken cancel)
    {
        await socket.SendAsync(self.Encode(), cancel);
        return await ReceiveGreetingAsync(socket, cancel);
    }

    /// <summary>Every release sends its greeting without waiting for that of the other end.</summary>
    public static async Task<PeerGreeting> ReceiveGreetingAsync(LoopSocket socket, CancellationToken cancel)
    {
        var first = await ReceiveAsync(
            socket, PeerGreeting.PrefixBytes, PeerVerdict.ReadPrefixOr(PeerGreeting.ReadPrefix), cancel);
        return PeerVerdict.IsOne(first)
            ? throw new PeerProtocolException($"it rejects this node: {PeerVerdict.Decode(first)}")
            : PeerGreeting.Decode(first);
    }

    /// <summary>Returns false if a side requires a proof, and the two have no key in common.</summary>
    private static async Task<bool> AuthenticateAsync(
        (LoopSocket Socket, bool HasDialed) connection, PeerGreeting self, PeerGreeting other, CancellationToken cancel)
    {
        if (!self.RequiresProof && !other.RequiresProof)
            return true;
        var socket = connection.Socket;
        var keys = self.Credentials is { } credentials ? await credentials.GetKeysAsync().WaitAsync(cancel) : [];
        if (connection.HasDialed)
        {
            var dialer = new PeerProof(self, other, keys);
            var challenge = await ReceiveAsync(socket, PeerProof.NonceBytes, static _ => 0, cancel);
            await socket.SendAsync(dialer.Respond(challenge), cancel);
            return dialer.IsConfirmed(
                challenge, await ReceiveAsync(socket, PeerProof.ProofBytes, static _ => 0, cancel));
        }
        var acceptor = new PeerProof(other, self, keys);
        await socket.SendAsync(acceptor.Nonce, cancel);
        var (isProven, confirmation) =
            acceptor.Verify(await ReceiveAsync(socket, PeerProof.ResponseBytes, static _ => 0, cancel));
        await socket.SendAsync(confirmation, cancel);
        return isProven;
    }

    private static async Task<string?> ReceiveVerdictAsync(LoopSocket socket, CancellationToken cancel) =>
        PeerVerdict.Decode(await ReceiveAsync(socket, PeerVerdict.PrefixBytes, PeerVerdict.ReadPrefix, cancel));

    private static async Task<byte[]> ReceiveAsync(
        LoopSocket socket, int prefixBytes, Func<ReadOnlySpan<byte>, int> readPrefix, CancellationToken cancel)
    {
        var prefix = new byte[prefixBytes];
        await ReceiveAllAsync(socket, prefix, cancel);
        var bytes = new byte[prefixBytes + readPrefix(prefix)];
        prefix.CopyTo(bytes, 0);
        await ReceiveAllAsync(socket, bytes.AsMemory(prefixBytes), cancel);
        return bytes;
    }

    private static async Task ReceiveAllAsync(LoopSocket socket, Memory<byte> into, CancellationToken cancel)
    {
        while (!into.IsEmpty)
        {
            var count = await socket.ReceiveAsync(into, cancel);
            if (count == 0)
                throw new PeerProtocolException("it closed the connection before the handshake");
            into = into[count..];
        }
    }
}
