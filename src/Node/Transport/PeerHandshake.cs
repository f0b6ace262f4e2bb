using ShardStore.Node.Sockets;
using ShardStore.Node.Tls;

namespace ShardStore.Node.Transport;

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
        LoopSocket socket, PeerGreeting self, Func<PeerGreeting, string?> judge, TimeSpan limit,
        CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(limit);
        try
        {
            await socket.SendAsync(self.Encode(), deadline.Token);
            var first = await ReceiveAsync(
                socket, PeerGreeting.PrefixBytes, PeerVerdict.ReadPrefixOr(PeerGreeting.ReadPrefix), deadline.Token);
            if (PeerVerdict.IsOne(first))
                throw new PeerProtocolException($"it rejects this node: {PeerVerdict.Decode(first)}");
            var greeting = PeerGreeting.Decode(first);
            if (judge(greeting) is { } ours)
            {
                await socket.EndAsync(PeerVerdict.Encode(ours), deadline.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw new PeerProtocolException(ours);
            }
            await socket.SendAsync(PeerVerdict.Encode(null), deadline.Token);
            var theirs = PeerVerdict.Decode(await ReceiveAsync(
                socket, PeerVerdict.PrefixBytes, PeerVerdict.ReadPrefix, deadline.Token));
            return theirs is null ? greeting : throw new PeerTurnedAwayException(greeting.Node, greeting.Name, theirs);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new PeerProtocolException($"it sent no handshake within {limit.TotalMilliseconds} ms");
        }
    }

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
