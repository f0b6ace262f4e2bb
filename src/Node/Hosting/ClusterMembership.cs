using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Transport;
using ShardStore.Storage.Identity;

namespace ShardStore.Node.Hosting;

/// <summary>Who a node is. Its directory remembers it for life. Before that a founding node works it out from its join
/// list, whose sorted addresses number the members, and another node is told by the cluster that it enters.
/// <paramref name="ClusterId"/>: what members greet each other with. <paramref name="NodeCount"/>: of the founding
/// nodes; 0 for a node that entered.</summary>
public sealed partial record ClusterMembership(
    string ClusterId, int Number, int NodeCount, ImmutableArray<PeerAddress> Peers)
{
    /// <summary>What the cluster has given to a node that has just joined it.</summary>
    public PeerSecret? Secret { get; init; }

    public ControlPlaneKind ControlPlane => ControlPlaneKinds.Of(ClusterId);

    /// <param name="options">The node's settings.</param>
    /// <param name="bound">Whom the node's directory belongs to, or null.</param>
    /// <param name="logger">Hears what the node waits for.</param>
    /// <param name="stop">Ends the wait for a cluster that does not answer.</param>
    public static async Task<ClusterMembership> OfAsync(
        NodeOptions options, NodeIdentity? bound, ILogger logger, CancellationToken stop)
    {
        var isNumbered = bound is { NodeNumber: > 0 };
        if (options.Enter is not null)
        {
            return isNumbered
                ? new ClusterMembership(bound!.ClusterId, (int)bound.NodeNumber, 0, [])
                : await ClusterEntry.AskAsync(options, stop);
        }
        return isNumbered
            ? Returning(options.Join.Count == 0 ? [options.PeerAnnounce] : options.Join, options, bound!)
            : Founding(await FoundingMembers.FindAsync(options, logger, stop), options, bound);
    }

    private static ClusterMembership Founding(IReadOnlyList<HostPort> members, NodeOptions options, NodeIdentity? bound)
    {
        var sorted = Sorted(members);
        // Name servers tell names in another case than people.
        var self = sorted.FindIndex(member => member.Port == options.PeerAnnounce.Port
            && member.Host.Equals(options.PeerAnnounce.Host, StringComparison.OrdinalIgnoreCase));
        if (self < 0)
            throw new UsageException(Unnamed(members, options));
        var controlPlane = bound is null ? options.ControlPlane : ControlPlaneKinds.Of(bound.ClusterId);
        var clusterId = controlPlane.Mark(BootstrapLayout.ClusterIdOf(sorted.Select(member => member.ToString())));
        return new ClusterMembership(clusterId, self + 1, members.Count, PeersOf(sorted, self));
    }

    private static string Unnamed(IReadOnlyList<HostPort> members, NodeOptions options)
    {
        var join = $"--join {string.Join(',', options.Join)}: ";
        return options.Join.Any(member => member is HostPortSource)
            ? $"{join}names {string.Join(", ", members)}, but not this node itself ({options.PeerAnnounce}); set "
                + "--peer-announce-host to this node's name in that list"
            : $"{join}does not name this node itself ({options.PeerAnnounce}); start every initial node with the same "
                + "list of all initial nodes";
    }

    /// <summary>Its members may have other addresses by now, and releases before this one numbered them in the order of
    /// the list. Where the own place does not fit, or the list stands elsewhere, the record tells who is where, or a
    /// search: a start does not wait for a name server.</summary>
    private static ClusterMembership Returning(
        IReadOnlyList<HostPort> members, NodeOptions options, NodeIdentity bound)
    {
        var number = (int)bound.NodeNumber;
        if (members.Any(member => member is HostPortSource))
            return new ClusterMembership(bound.ClusterId, number, options.FoundingNodes ?? 0, []);
        var order = new[] { [.. members], Sorted(members) }
            .FirstOrDefault(order => order.IndexOf(options.PeerAnnounce) == number - 1);
        return new ClusterMembership(
            bound.ClusterId, number, members.Count, order is null ? [] : PeersOf(order, number - 1));
    }

    private static List<HostPort> Sorted(IEnumerable<HostPort> members) =>
        [.. members.OrderBy(member => NumberPattern().Replace(member.ToString(), Padded), StringComparer.Ordinal)];

    /// <summary>So that node-2 comes before node-10.</summary>
    private static string Padded(Match number) => number.Value.PadLeft(12, '0');

    private static ImmutableArray<PeerAddress> PeersOf(IEnumerable<HostPort> members, int self) =>
        [.. members.Select((member, index) => new PeerAddress(index + 1, "", member.Host, member.Port))
            .Where(peer => peer.Node != self + 1)];

    [GeneratedRegex("[0-9]+")]
    private static partial Regex NumberPattern();
}
