using ShardStore.Storage.Identity;

namespace ShardStore.Node.Hosting;

/// <summary>Lets an initial node that has lost its data continue with the same settings. It joins under a new node
/// number, so nothing that the lost disk has voted for or acknowledged is ever attributed to it.</summary>
internal static class Rejoining
{
    public static NodeOptions AsNewNode(NodeOptions options) =>
        options with { Join = [], FoundingNodes = null, Enter = options.Scaling.RejoinVia };

    /// <summary>A number beyond those of the initial nodes shows that the node has rejoined earlier.</summary>
    public static NodeOptions EffectiveOptions(NodeOptions options)
    {
        if (options.Scaling.RejoinVia is null || options.Enter is not null)
            return options;
        using var directory = NodeDirectory.Open(options.Dir);
        var initialNodes = options.FoundingNodes ?? options.Join.Count;
        return directory.Identity?.NodeNumber > (ulong)initialNodes ? AsNewNode(options) : options;
    }

    /// <summary>Where nodes that have joined later may answer for a cluster whose initial nodes are all empty.
    /// </summary>
    public static async Task<HostPort[]> LaterPeersAsync(NodeOptions options, CancellationToken stop) =>
        options.Scaling.RejoinVia is not { } via ? [] :
        [
            .. (await Seeds.FindAsync([via], stop)).Select(admin => new HostPort(admin.Host, options.PeerAnnounce.Port))
                .Where(address => address != options.PeerAnnounce),
        ];
}
