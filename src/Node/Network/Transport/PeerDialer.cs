using System.Net.Sockets;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Transport;

/// <summary>Keeps one peer connected: dials, runs the connection to its end, and dials again after a pause that
/// doubles with each failure in a row. The lower number dials. The higher one leaves that to its peer for a while,
/// which may know it by another address, or may have been told that it is no member any more.</summary>
internal sealed class PeerDialer(
    TransportOptions options, PeerAddress address, EventLoop loop, Func<Task?> conversation,
    Func<LoopSocket, Task<bool>> converse)
{
    // Seeded by who dials whom: the pauses only have to differ between nodes.
    private readonly Random _random = new((options.Node * 7919) + address.Node);

    private bool IsPatient => options.Node > address.Node;

    public async Task RunAsync(CancellationToken cancel)
    {
        var pauseMs = options.RedialMsMin;
        if (IsPatient)
            await PauseAsync(options.AskMs, cancel);
        while (!cancel.IsCancellationRequested)
        {
            // The peer may have dialled meanwhile.
            var wasConnected = await OutlastAsync(cancel) || await DialAsync(cancel);
            pauseMs = wasConnected ? options.RedialMsMin : Math.Min(pauseMs * 2, options.RedialMsMax);
            await PauseAsync(IsPatient ? options.AskMs : pauseMs, cancel);
        }
    }

    /// <summary>Waits for the end of the connection that the peer has made. False if there is none.</summary>
    private async Task<bool> OutlastAsync(CancellationToken cancel)
    {
        if (conversation() is not { } running)
            return false;
        await running.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return true;
    }

    private async Task PauseAsync(int pauseMs, CancellationToken cancel) =>
        await Task.Delay(pauseMs - _random.Next((pauseMs / 2) + 1), cancel)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    // True when the peer was reached and greeted.
    private async Task<bool> DialAsync(CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(options.HandshakeMs);
        LoopSocket socket;
        try
        {
            socket = await PeerSocket.ConnectAsync(address, options, loop, deadline.Token);
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            // Nobody there yet: told by the state of the link, not by a line for each attempt.
            return false;
        }
        using (socket)
            return await converse(socket);
    }
}
