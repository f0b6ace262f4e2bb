namespace ShardStore.Balancer;

/// <summary>What is asked of every target of every shard, side by side: a search that is turned away by thousands of
/// nodes reads three arrays instead of as many objects.</summary>
internal sealed class NodeTraits
{
    /// <summary>Nodes report every second. One that has missed several reports is not down yet, but may soon be.
    /// </summary>
    private const double ResponsiveSeconds = 4;

    private readonly NodeState[] _states;
    private readonly bool[] _isResponsive;
    private readonly int[] _zones;
    private readonly bool[] _isUsable;
    private readonly bool[] _hasSlowDisk;
    private readonly bool[] _isImpaired;

    public NodeTraits(NodeLoad[] nodes, ZoneTable zones)
    {
        _states = Array.ConvertAll(nodes, node => node.State);
        _zones = Array.ConvertAll(nodes, node => zones.NumberOf(node.Zone));
        _hasSlowDisk = Array.ConvertAll(nodes, node => node.HasSlowDisk);
        _isImpaired = Array.ConvertAll(nodes, node => node.HasSlowDisk || node.IsUnstable);
        _isResponsive = Array.ConvertAll(
            nodes, node => node is { State: not NodeState.Down, SilentSeconds: < ResponsiveSeconds });
        _isUsable = Array.ConvertAll(nodes, node => zones.MayHoldReplicas(zones.NumberOf(node.Zone))
            && node is { State: NodeState.Active, IsLeaving: false, InMaintenance: false });
    }

    /// <summary>Whether the node may receive replicas and leaderships.</summary>
    public bool IsUsable(int node) => _isUsable[node];

    public bool IsResponsive(int node) => _isResponsive[node];

    public bool HasSlowDisk(int node) => _hasSlowDisk[node];

    /// <summary>Whether the node should lead nothing, and receive only the moves that are required.</summary>
    public bool IsImpaired(int node) => _isImpaired[node];

    public NodeState State(int node) => _states[node];

    /// <summary>The number of the node's zone in the <see cref="ZoneTable"/>.</summary>
    public int Zone(int node) => _zones[node];
}
