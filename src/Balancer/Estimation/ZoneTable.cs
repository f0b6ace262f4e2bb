namespace ShardStore.Balancer;

/// <summary>What the measurements and the policy say about each zone and each pair of zones. Zones are numbered from 0,
/// in the order of their first nodes.</summary>
internal sealed class ZoneTable
{
    private readonly Dictionary<string, int> _numbers = [];
    private readonly int[] _regions;
    private readonly int[] _leaderRanks;
    private readonly bool[] _mayHoldReplicas;
    private readonly bool[] _isDoubtful;
    private readonly TrafficPrices _prices;

    // Row after row. It is empty if nothing was measured.
    private readonly (double Seconds, double BytesPerSecond, bool IsMeasured)[] _links;

    public ZoneTable(ClusterSnapshot snapshot, NodeLoad[] nodes)
    {
        var rules = snapshot.Policy.Topology;
        NodeLoad[] firsts = [.. nodes.Where(node => _numbers.TryAdd(node.Zone, _numbers.Count))];
        string[] regions = [.. firsts.Select(node => node.Region).Distinct()];
        (Count, HasRegions, _prices) = (firsts.Length, regions.Length > 1, rules.PricePerGigabyte);
        _regions = Array.ConvertAll(firsts, node => Array.IndexOf(regions, node.Region));
        _leaderRanks = Array.ConvertAll(firsts, node => rules.LeaderRankOf(node.Zone));
        HasPreference = _leaderRanks.Distinct().Count() > 1;
        // A list that matches no node is ignored, because a misspelled name would otherwise stop every repair.
        var isRestricted = regions.Any(rules.ReplicaRegions.Contains);
        _mayHoldReplicas = Array.ConvertAll(
            firsts, node => !isRestricted || rules.ReplicaRegions.Contains(node.Region));
        var doubts = Count < 2 ? null : ZoneNames.FindDoubtful(
            [.. nodes.Where(node => node.State != NodeState.Down).Select(node => (node.Zone, node.Region))]);
        _isDoubtful = Array.ConvertAll(firsts, node => doubts?.ContainsKey(node.Zone) == true);
        _links = new (double, double, bool)[snapshot.Links.IsEmpty ? 0 : Count * Count];
        foreach (var link in snapshot.Links)
            Add(link);
    }

    public int Count { get; }

    public bool HasRegions { get; }

    /// <summary>Whether the policy prefers some of the zones to others for leaders.</summary>
    public bool HasPreference { get; }

    public bool TryFind(string name, out int zone) => _numbers.TryGetValue(name, out zone);

    public int NumberOf(string name) => _numbers[name];

    public int Region(int zone) => _regions[zone];

    /// <inheritdoc cref="TopologyRules.LeaderRankOf"/>
    public int LeaderRank(int zone) => _leaderRanks[zone];

    public bool MayHoldReplicas(int zone) => _mayHoldReplicas[zone];

    /// <summary>False if <see cref="ZoneNames"/> doubts one of the two. It is then unknown whether a move between them
    /// would improve a shard's spread or harm it.</summary>
    public bool AreComparable(int one, int other) => _isDoubtful[one] == _isDoubtful[other];

    /// <summary>0 within a zone, 1 within a region and 2 between regions.</summary>
    public int Separation(int one, int other) => one == other ? 0 : _regions[one] == _regions[other] ? 1 : 2;

    public bool IsMeasured(int from, int to) => Link(from, to).IsMeasured;

    public double RoundTripSeconds(int from, int to) => Link(from, to).Seconds;

    /// <summary>0 if it is not known.</summary>
    public double BytesPerSecond(int from, int to) => Link(from, to).BytesPerSecond;

    public double PricePerByte(int from, int to) =>
        1e-9 * Separation(from, to) switch { 0 => 0, 1 => _prices.BetweenZones, _ => _prices.BetweenRegions };

    private (double Seconds, double BytesPerSecond, bool IsMeasured) Link(int from, int to) => _links.Length == 0
        ? default
        : _links[(from * Count) + to] is { IsMeasured: true } link ? link : _links[(to * Count) + from];

    private void Add(ZoneLink link)
    {
        if (TryFind(link.From, out var from) && TryFind(link.To, out var to))
            _links[(from * Count) + to] = (link.RoundTripMicros * 1e-6, link.BytesPerSecond, true);
    }
}
