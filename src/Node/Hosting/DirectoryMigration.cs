using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Hosting;

/// <summary>Raises the data directory of an older release to <see cref="CommandLevel.Previous"/> before the node uses
/// the formats of that level. The stored data is read as it is, so this is one atomic write. That release cannot open
/// the directory afterward, so the start fails instead if it looks like a step of a rolling upgrade.</summary>
internal static partial class DirectoryMigration
{
    /// <exception cref="IOException">Another node still runs the older release.</exception>
    public static async Task RunAsync(NodeRuntime node, TransportOptions transport, CancellationToken stop)
    {
        if (node.Directory.Identity!.FinalizedLevel >= CommandLevel.Previous)
            return;
        // The node's own loops must not run yet.
        using var loop = new EventLoop("migration");
        loop.Start();
        HostPort[] others = [.. node.RecordedPeers.Union(await Seeds.FindAsync(node.Options.Join, stop))
            .Except([node.Options.PeerAnnounce])];
        var isOutdated = await Task.WhenAll(others.Select(other => IsOutdatedAsync(other, transport, loop, stop)));
        stop.ThrowIfCancellationRequested();
        if (Array.IndexOf(isOutdated, true) is >= 0 and var first)
        {
            throw new IOException($"the node at {others[first]} {OutdatedPeerException.Reason}. The data directory "
                + $"{node.Options.Dir} has not been migrated, so its release can still open it");
        }
        node.Directory.RaiseLevel(CommandLevel.Previous);
        var release = CommandLevel.ReleaseOf(CommandLevel.Previous);
        Migrated(node.Logger, node.Options.Dir, release);
    }

    private static async Task<bool> IsOutdatedAsync(
        HostPort at, TransportOptions transport, EventLoop loop, CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(transport.HandshakeMs);
        try
        {
            var address = new PeerAddress(0, "", at.Host, at.Port);
            using var socket = await PeerSocket.ConnectAsync(address, transport, loop, deadline.Token);
            await PeerHandshake.SecureAsync(socket, transport, address, deadline.Token);
            await PeerHandshake.ReceiveGreetingAsync(socket, deadline.Token);
            return false;
        }
        catch (Exception failure) when (
            failure is SocketException or OperationCanceledException or PeerProtocolException)
        {
            return failure is OutdatedPeerException;
        }
    }

    [LoggerMessage(5295, LogLevel.Information, "Migrated the data directory {Directory} to the formats of {Release}")]
    private static partial void Migrated(ILogger logger, string directory, string release);
}
