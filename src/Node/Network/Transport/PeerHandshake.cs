using System.Net.Sockets;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Network.Transport;

/// <summary>Exchanges greetings and then verdicts on a new socket, within a deadline. Where nodes speak TLS, that comes
/// first, and who has no certificate of the cluster's gets a verdict and no greeting.</summary>
internal static class PeerHandshake
{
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
        LoopSocket socket, PeerGreeting self, Func<PeerGreeting, CancellationToken, Task<string?>> judge,
        TimeSpan limit, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(limit);
        try
        {
            var greeting = await ExchangeGreetingsAsync(socket, self, deadline.Token);
            var ours = await judge(greeting, deadline.Token);
            byte[] answer = [.. PeerVerdict.Encode(ours), .. (greeting.IsQuestion ? self.Claim?.Encode() : null) ?? []];
            if (ours is not null)
            {
                await socket.EndAsync(answer, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw new PeerProtocolException(ours);
            }
            await socket.SendAsync(answer, deadline.Token);
            var theirs = await ReceiveVerdictAsync(socket, deadline.Token);
            return theirs is null ? greeting : throw new PeerTurnedAwayException(greeting.Node, greeting.Name, theirs);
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
        var greeting = await ExchangeGreetingsAsync(socket, self with { IsQuestion = true }, cancel);
        var rejection = await ReceiveVerdictAsync(socket, cancel);
        if (rejection is null)
            await socket.SendAsync(PeerVerdict.Encode(null), cancel);
        byte[] claim;
        try
        {
            claim = await ReceiveAsync(socket, ClusterClaim.PrefixBytes, ClusterClaim.ReadPrefix, cancel);
        }
        catch (Exception closed) when (closed is PeerProtocolException or SocketException)
        {
            // An earlier release closes the connection after the verdicts.
            return new PeerAnswer(address, greeting, rejection, Claim: null);
        }
        return new PeerAnswer(address, greeting, rejection, ClusterClaim.Decode(claim));
    }

    private static async Task<PeerGreeting> ExchangeGreetingsAsync(
        LoopSocket socket, PeerGreeting self, CancellationToken cancel)
    {
        await socket.SendAsync(self.Encode(), cancel);
        var first = await ReceiveAsync(
            socket, PeerGreeting.PrefixBytes, PeerVerdict.ReadPrefixOr(PeerGreeting.ReadPrefix), cancel);
        return PeerVerdict.IsOne(first)
            ? throw new PeerProtocolException($"it rejects this node: {PeerVerdict.Decode(first)}")
            : PeerGreeting.Decode(first);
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
