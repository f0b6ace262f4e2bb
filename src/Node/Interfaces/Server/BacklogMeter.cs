using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Finds the requests that clients have sent and the node has not answered yet. Most of those of a saturated
/// node are still unread in the sockets.</summary>
internal sealed class BacklogMeter(ServerState server)
{
    /// <summary>Each socket costs a system call, so further ones are extrapolated.</summary>
    private const int SocketsMax = 64;

    /// <summary>On that loop.</summary>
    public ClientBacklog Of(int loop)
    {
        var (active, started, unreadBytes) = (0, 0L, 0L);
        foreach (var connection in server.Connections.ActiveOn(loop))
        {
            started += connection.UnansweredCount;
            if (active++ < SocketsMax)
                unreadBytes += connection.UnreadBytes;
        }
        return new ClientBacklog(started, unreadBytes * Math.Max(active, SocketsMax) / SocketsMax);
    }

    public ClientTotals Totals() => new(server.CommandCount, server.Traffic.BytesIn);
}
