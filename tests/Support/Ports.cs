using System.Net;
using System.Net.Sockets;

namespace ShardStore.Tests;

/// <summary>Ports below the range from which the system serves outgoing connections: a node that is killed and started
/// again must find its port still free. They come from blocks that belong to this process, so that no test beside it
/// takes one that is free for a moment.</summary>
internal static class Ports
{
    private const int First = 12_000;
    private const int BlockPorts = 1_000;
    private const int Blocks = 20;
    private static readonly Lock Taking = new();
    private static readonly HashSet<int> Taken = [];

    /// <summary>A block is whose process listens on its first port; the system ends that with the process.</summary>
    private static readonly List<TcpListener> Owned = [];

    private static int _block;
    private static int _drawsLeft;

    public static int[] Free(int count)
    {
        lock (Taking)
        {
            var found = new List<int>();
            while (found.Count < count)
            {
                var port = Draw(1);
                if (!Taken.Contains(port) && IsFree(port) && Taken.Add(port))
                    found.Add(port);
            }
            return [.. found];
        }
    }

    /// <summary>A first port P such that P to P + count - 1 are free, and the same behind each further offset.
    /// </summary>
    public static int FreeRun(int count, params int[] offsets)
    {
        lock (Taking)
        {
            while (true)
            {
                var first = Draw(offsets.Max() + count);
                var run = offsets.Append(0).SelectMany(offset => Enumerable.Range(first + offset, count)).ToArray();
                if (!run.All(port => !Taken.Contains(port) && IsFree(port)))
                    continue;
                Taken.UnionWith(run);
                return first;
            }
        }
    }

    /// <summary>The first of so many ports of one block, whoever has them.</summary>
    private static int Draw(int count)
    {
        // Failed draws count too, because a block with many free ports may have no run of them left.
        if (_drawsLeft-- == 0)
            (_block, _drawsLeft) = (OwnBlock(), BlockPorts);
        return Random.Shared.Next(_block + 1, _block + BlockPorts - count);
    }

    private static int OwnBlock()
    {
        var start = Random.Shared.Next(Blocks);
        for (var tried = 0; tried < Blocks; tried++)
        {
            var block = First + ((start + tried) % Blocks * BlockPorts);
            var listener = new TcpListener(IPAddress.Loopback, block);
            try
            {
                listener.Start();
                Owned.Add(listener);
                return block;
            }
            catch (SocketException)
            {
                listener.Dispose();
            }
        }
        throw new InvalidOperationException($"all {Blocks} blocks of ports from {First} on belong to other processes");
    }

    private static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}

/// <summary>The first ports for `dev`. It derives its peer ports from the client ports, so those are reserved too.
/// </summary>
internal sealed class DevPorts(int nodes)
{
    private const int PeerOffset = 100, AdminOffset = 200;

    public int Client { get; } = Ports.FreeRun(nodes, PeerOffset, AdminOffset);
    public int Admin => Client + AdminOffset;
}
