using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Keeps this node's own record in the cluster metadata true.</summary>
public sealed class NodeReporter(IClock clock, MetaGroup meta, NodeRecord self)
{
    private NodeRecord _self = self with { Level = CommandLevel.Previous };
    private const long RetryMicros = 500_000;
    private bool _underWay;
    private long _nextTryMicros;
    private (NodeRecord? Record, int Level)? _verified;

    public void SetCapacity(double cores) => (_self, _verified) = (_self with { CapacityCores = cores }, null);

    public void Tick(long nowMicros)
    {
        if (_underWay || nowMicros < _nextTryMicros || meta.State.Cluster is null
            || meta.State.Removed.ContainsKey(_self.Number))
            return;
        var recorded = meta.State.Nodes.GetValueOrDefault(_self.Number);
        if (_verified == (recorded, meta.State.FinalizedLevel))
            return;
        // Clients know the node by the id that it was first given.
        var now = recorded is null or { IsAbsent: true } ? _self : _self with { HexId = recorded.HexId };
        if (MemberLedger.Merge(meta.State, now, recorded) == recorded)
        {
            _verified = (recorded, meta.State.FinalizedLevel);
            return;
        }
        _underWay = true;
        _nextTryMicros = clock.MonotonicMicros + RetryMicros;
        meta.Propose(new ReportNode(now), _ => _underWay = false);
    }
}
