namespace ShardStore.Balancer;

/// <summary>What a valid placement of one shard is: enough live voters, with as little <see cref="Crowding"/> as the
/// nodes allow. The planner and <see cref="PlacementHealth"/> both ask here, so alerts and moves agree.</summary>
internal sealed class ReplicaRules
{
    private readonly PlanPlacement _placement;
    private readonly NodeTraits _traits;
    private readonly ZoneTable _zones;
    private readonly int _replicaCount;
    private readonly int _members;
    private readonly int _usableNodes;
    private readonly int[] _usableIn;
    private readonly bool[] _isLost;
    private readonly bool[] _stays;

    public ReplicaRules(ClusterSnapshot snapshot, PlanLayout layout)
    {
        var (nodes, traits) = (layout.Nodes, layout.Traits);
        (_placement, _traits, _zones, _replicaCount) = (layout.Placement, traits, layout.Zones, snapshot.ReplicaCount);
        var graceSeconds = snapshot.Policy.Limits.RepairAfterSeconds;
        _isLost = Array.ConvertAll(nodes, node => graceSeconds > 0
            && node is { State: NodeState.Down, InMaintenance: false } && node.SilentSeconds >= graceSeconds);
        _stays = [.. nodes.Select(
            (node, i) => !_isLost[i] && node is { IsLeaving: false, State: not NodeState.Draining })];
        _members = nodes.Count(node => node is { IsLeaving: false, State: not NodeState.Draining });
        _usableIn = new int[_zones.Count];
        for (var node = 0; node < nodes.Length; node++)
            _usableIn[traits.Zone(node)] += traits.IsUsable(node) ? 1 : 0;
        _usableNodes = _usableIn.Sum();
    }

    /// <summary>Whether the node has been silent for so long that its replicas are rebuilt elsewhere.</summary>
    public bool IsLost(int node) => _isLost[node];

    /// <summary>Whether the node keeps its replicas: it is neither lost nor being drained.</summary>
    public bool Stays(int node) => _stays[node];

    public VoterCount Voters(int shard)
    {
        int all = 0, live = 0, lost = 0;
        foreach (var (node, isVoter) in _placement.Replicas(shard))
        {
            if (!isVoter)
                continue;
            all++;
            live += _traits.State(node) == NodeState.Down ? 0 : 1;
            lost += _isLost[node] ? 1 : 0;
        }
        // Too few nodes are a reason not to add a replica, but never a reason to remove one.
        var wanted = _replicaCount == 0 ? all : Math.Min(_replicaCount, Math.Max(all, _members));
        return new VoterCount(all, live, lost, wanted);
    }

    /// <summary>What a voter in that zone would add to the others.</summary>
    /// <param name="shard">By index.</param>
    /// <param name="zone">By number.</param>
    /// <param name="except">A node that is left aside.</param>
    /// <param name="countsAll">Whether learners count too, and replicas that will not stay.</param>
    public Crowding CrowdingOf(int shard, int zone, int except = PlanPlacement.NoNode, bool countsAll = false)
    {
        int all = 1, inRegion = 0, inZone = 0, preferred = 0;
        foreach (var (node, isVoter) in _placement.Replicas(shard))
        {
            if (node == except || !(countsAll || (isVoter && _stays[node])))
                continue;
            var other = _traits.Zone(node);
            all++;
            inRegion += _zones.HasRegions && _zones.Region(other) == _zones.Region(zone) ? 1 : 0;
            inZone += other == zone ? 1 : 0;
            preferred += _zones.LeaderRank(other) == 0 ? 1 : 0;
        }
        return new Crowding(
            !_zones.MayHoldReplicas(zone), inRegion, inZone, _zones.LeaderRank(zone) > 0 && preferred <= all / 2);
    }

    public bool IsCrowded(int shard)
    {
        foreach (var (node, isVoter) in _placement.Replicas(shard))
        {
            if (isVoter && IsMisplaced(shard, node))
                return true;
        }
        return false;
    }

    /// <summary>Whether the voter is in a region that may not hold it, or could move to a better zone.</summary>
    public bool IsMisplaced(int shard, int node)
    {
        if (_zones.Count < 2 || !_stays[node])
            return false;
        var own = CrowdingOf(shard, _traits.Zone(node), node);
        for (var zone = 0; own != default && zone < _zones.Count; zone++)
        {
            if (own.IsWorseThan(CrowdingOf(shard, zone, node)) && HasFreeNode(shard, zone)
                && _zones.AreComparable(_traits.Zone(node), zone))
                return true;
        }
        return own.IsForbidden;
    }

    /// <summary>Whether any usable node does not hold the shard yet.</summary>
    public bool HasFreeNode(int shard)
    {
        var free = _usableNodes;
        foreach (var (node, _) in _placement.Replicas(shard))
            free -= _traits.IsUsable(node) ? 1 : 0;
        return free > 0;
    }

    private bool HasFreeNode(int shard, int zone)
    {
        var free = _usableIn[zone];
        foreach (var (node, _) in _placement.Replicas(shard))
            free -= _traits.IsUsable(node) && _traits.Zone(node) == zone ? 1 : 0;
        return free > 0;
    }
}

/// <summary>A shard's voters: all, those on nodes that are up, those on lost nodes, and how many it should have.
/// </summary>
internal readonly record struct VoterCount(int All, int Live, int Lost, int Wanted);

/// <summary>What speaks against a zone for one of a shard's voters, in order of importance. Every move that lowers it
/// lowers its sum over the shard too, so spreading comes to rest.</summary>
/// <param name="IsForbidden">The policy allows no replicas in its region.</param>
/// <param name="InRegion">The other voters in its region, if there are several regions.</param>
/// <param name="InZone">The other voters in the zone itself.</param>
/// <param name="IsUnpreferred">The zones that are preferred for leaders lack a majority, and it is none of them.
/// </param>
internal readonly record struct Crowding(bool IsForbidden, int InRegion, int InZone, bool IsUnpreferred)
{
    /// <summary>Lower is better.</summary>
    public int Rank => (IsForbidden ? 1 << 24 : 0) + (InRegion << 16) + (InZone << 8) + (IsUnpreferred ? 1 : 0);

    public bool IsWorseThan(Crowding other) => Rank > other.Rank;
}
