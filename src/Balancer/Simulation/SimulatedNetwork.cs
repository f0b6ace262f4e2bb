using System.Collections.Immutable;

namespace ShardStore.Balancer.Simulation;

/// <summary>The links between the zones of one lane. It reports them and the clients' zones to the planner, and adds
/// up the delay and the charges that really arise. Clients that talk to the leaders directly are spread over the zones
/// as the nodes are.</summary>
internal sealed class SimulatedNetwork
{
    private readonly ClusterDesign _design;
    private readonly SimulatedPlacement _placement;
    private readonly TrafficPrices _prices;
    private readonly ZoneLink[,] _links;
    private readonly SortedDictionary<double, double> _writesByDelay = [];
    private double _requests;
    private double _delaySeconds;
    private double _delayPoints;
    private double _charges;

    public SimulatedNetwork(ClusterDesign design, SimulatedPlacement placement, BalancingPolicy policy)
    {
        (_design, _placement, _prices) = (design, placement, policy.Topology.PricePerGigabyte);
        var listed = design.Links.ToDictionary(link => (link.From, link.To));
        _links = new ZoneLink[design.Nodes, design.Nodes];
        foreach (var (one, from) in design.Zones.Index())
        {
            foreach (var (other, to) in design.Zones.Index())
                _links[one, other] = listed.GetValueOrDefault((from, to), listed.GetValueOrDefault((to, from)));
        }
    }

    public ClusterSnapshot Describe(ClusterSnapshot snapshot, TickDemand tick) => snapshot with
    {
        Nodes = ImmutableArray.CreateRange(snapshot.Nodes, node => node with
        {
            Entry = node.Entry with { Forecast = tick.EntryForecasts?[node.Id.Value - 1] },
        }),
        Shards = ImmutableArray.CreateRange(
            snapshot.Shards, shard => shard with { Entry = EntryOf(shard.Demand.OpsPerSecond) }),
        Links = _design.Links,
        KnowsClientZones = true,
    };

    /// <summary>Charges for the copy of a move, and returns the bytes per second that its link allows.</summary>
    public double StartCopy(int shard, int target)
    {
        var source = _placement.Replicas(shard).Select(replica => replica.Node.Value - 1).Where(_placement.IsUp)
            .Prepend(_placement.Leader(shard)).MinBy(node => Separation(node, target));
        _charges += _placement.Traits(shard).SizeBytes * PricePerByte(source, target);
        return _links[source, target].BytesPerSecond is > 0 and var rate ? rate : double.PositiveInfinity;
    }

    public void AddTick(TickDemand tick)
    {
        var (before, total) = (_delaySeconds, tick.Ops.Sum());
        for (var shard = 0; shard < tick.Ops.Length; shard++)
        {
            if (_placement.Leader(shard) is not SimulatedPlacement.NoNode and var leader)
                Add(shard, leader, tick.Ops[shard] * tick.Seconds);
        }
        if (total > 0)
            _delayPoints += (_delaySeconds - before) * DistanceHarm.PointsPerRequestSecond(_design.Nodes, total);
    }

    public SimulationScore AddTo(SimulationScore score)
    {
        var (limit, sum) = (0.99 * _writesByDelay.Values.Sum(), 0.0);
        return score with
        {
            DelayMs = _requests > 0 ? 1000 * _delaySeconds / _requests : 0,
            WriteDelayMs99 = 1000 * _writesByDelay.FirstOrDefault(each => (sum += each.Value) >= limit).Key,
            DelayPoints = _delayPoints,
            TrafficCharges = _charges,
        };
    }

    private void Add(int shard, int leader, double requests)
    {
        var (traits, shares) = (_placement.Traits(shard), _placement.EntryShares);
        int[] holders = [.. _placement.Replicas(shard).Select(replica => replica.Node.Value - 1)];
        int[] live = [.. holders.Where(_placement.IsUp)];
        var commit = live.Select(node => RoundTrip(leader, node)).Order().Take((holders.Length / 2) + 1).Last();
        var directShare = Math.Max(0, 1 - shares.Sum()) / _design.Nodes;
        _charges += requests * traits.WrittenBytes * live.Sum(node => PricePerByte(leader, node));
        for (var node = 0; node < _design.Nodes; node++)
        {
            var (entering, direct) = (requests * shares.ElementAtOrDefault(node), requests * directShare);
            var (all, trip) = (entering + direct, RoundTrip(node, leader));
            var writes = all * (1 - traits.ReadShare);
            _requests += all;
            _delaySeconds += (all * trip) + (writes * commit);
            _writesByDelay[trip + commit] = _writesByDelay.GetValueOrDefault(trip + commit) + writes;
            var readLocally = live.Any(holder => Separation(holder, node) == 0) ? entering : 0;
            _charges += PricePerByte(node, leader)
                * ((all * traits.Bytes) - (readLocally * (traits.Bytes - traits.WrittenBytes)));
        }
    }

    private EntryNode EntryOf(double ops)
    {
        var shares = _placement.EntryShares;
        if (shares.Length == 0)
            return new EntryNode(NodeId.None, 0, ops);
        var (busiest, share) = shares.Index().MaxBy(node => node.Item);
        return new EntryNode(new NodeId(busiest + 1), share * ops, ops)
        {
            Zones = [.. shares.Select((own, node) => new ZoneRate(_design.Zones[node], IsStandalone: true, own * ops))],
        };
    }

    private double RoundTrip(int one, int other) => one == other ? 0 : 1e-6 * _links[one, other].RoundTripMicros;

    private int Separation(int one, int other) => _design.Zones[one] == _design.Zones[other] ? 0
        : _design.RegionOf(one) == _design.RegionOf(other) ? 1
        : 2;

    private double PricePerByte(int one, int other) =>
        1e-9 * Separation(one, other) switch { 0 => 0, 1 => _prices.BetweenZones, _ => _prices.BetweenRegions };
}
