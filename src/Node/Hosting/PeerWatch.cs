using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Hosting;

/// <summary>Watches the peers whose failure a node must notice soon although it has no traffic with them. Owned by the
/// first loop.</summary>
/// <param name="node">Its members, voters and transport.</param>
/// <param name="hasListeners">Whether clients rely on invalidations or messages from all nodes. They are notified when
/// a connection breaks.</param>
internal sealed class PeerWatch(MetadataAccess node, Func<bool> hasListeners)
{
    private const long LookMicros = 250_000;

    /// <summary>Longer than the pauses between the checks of sleeping shards, which need no help.</summary>
    private const long SilentMicros = 400_000;

    private long _nextMicros;

    public void Tick(long nowMicros)
    {
        if (nowMicros < _nextMicros)
            return;
        _nextMicros = nowMicros + LookMicros;
        var transport = node.Host.Transport;
        foreach (var member in hasListeners() ? node.Routing.Map.Nodes : [])
            transport.Watch(member.Number);
        // A voter answers whether the metadata can do without another one.
        var voters = node.Meta.Consensus.Members.Voters;
        foreach (var voter in voters.Contains(node.Routing.SelfNode) ? voters : [])
        {
            if (nowMicros - transport.Link(voter)?.LastReceivedMicros > SilentMicros)
                transport.Watch(voter);
        }
    }
}
