using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer;

/// <summary>What a move saves in delay and traffic. All values are negative if it adds to them.</summary>
/// <param name="Points">Points per second at the expected load.</param>
/// <param name="PointsNow">The same until the next decision.</param>
/// <param name="Margin">The points per second that errors of measurement, or the cost of a transfer, could cancel.
/// </param>
/// <param name="Seconds">The mean delay of a request.</param>
/// <param name="MoneyPerSecond">In the currency of the policy's prices.</param>
internal readonly record struct DistanceSaving(
    double Points, double PointsNow, double Margin, double Seconds, double MoneyPerSecond)
{
    /// <summary>Two savings for one shard that differ by no more points than this are the same.</summary>
    public double Resolution { get; init; }

    /// <summary>A leader goes ahead of its clients only while that costs the present ones little.</summary>
    public bool IsWorthAMove => Points > Margin && PointsNow > -Margin / 2;

    /// <summary>The gap between this and <see cref="IsWorthAMove"/> keeps a leader from moving back and forth.
    /// </summary>
    public bool IsNoticeable => Math.Max(Points, PointsNow) > Margin / 2;
}

/// <summary>
/// The delay and traffic terms of the objective. A request waits for the round trip from its zone to the leader, and a
/// write also for that from the leader to its nearest majority. Its bytes are charged on their way to the leader, and
/// those of a write again for every follower. Both terms depend only on the zones of one shard's replicas, so each
/// shard is weighed alone.
/// </summary>
internal sealed class DistanceHarm
{
    /// <summary>A point is worth a hundredth of the currency.</summary>
    public const double PointsPerMoney = 100;

    /// <summary>A saving in distance lasts for hours, so a move has this long to pay for itself.</summary>
    public const double PaybackSeconds = 3600;

    /// <summary>This delay of one node's share of the requests costs a point per second, as an overloaded node does.
    /// Relieving a node therefore pays even if the leader has to cross an ocean.</summary>
    private const double SecondsPerPoint = 0.25;

    /// <summary>Round trips are known to within this time and this part of their length.</summary>
    private const double DoubtSeconds = 0.0005;
    private const double DoubtOfDelay = 0.05;

    private readonly PlanLayout _layout;
    private readonly ZoneTable _zones;
    private readonly ClientZones _clients;
    private readonly double _pointsPerSecond;
    private readonly double _pointsPerMoney;
    private readonly double _rent;

    private DistanceHarm(BalancingPolicy policy, PlanLayout layout, ClientZones clients)
    {
        (_layout, _zones, _clients) = (layout, layout.Zones, clients);
        var (_, latency, effort) = ObjectiveParts.WeightsOf(policy.Weights);
        _pointsPerSecond = latency * PointsPerRequestSecond(layout.Nodes.Length, clients.ExpectedTotal);
        _pointsPerMoney = effort * PointsPerMoney;
        _rent = ActionWorth.EffortWeightOf(policy.Weights) * policy.Tuning.TransferPrice
            * ObjectiveParts.PointsPerTransfer / PaybackSeconds;
    }

    /// <summary>Null if there is only one zone, or if too little is known about the clients.</summary>
    public static DistanceHarm? Of(ClusterSnapshot snapshot, PlanLayout layout, PlanTimes times) =>
        snapshot.KnowsClientZones && layout.Zones.Count > 1
        && new ClientZones(snapshot, layout, times) is { ExpectedTotal: >= EntryNode.PerSecondMin } clients
            ? new DistanceHarm(snapshot.Policy, layout, clients)
            : null;

    /// <summary>What a second of one request's delay costs, in a cluster with this many requests per second.</summary>
    public static double PointsPerRequestSecond(int nodes, double requestsPerSecond) =>
        nodes / (requestsPerSecond * SecondsPerPoint);

    public DistanceSaving SavingOf(MoveCandidate move) => Compare(Before(move.Shard), After(move));

    /// <summary>Subtracts what the move adds in each span. What it saves is left to <see cref="DistanceSearch"/>, which
    /// acts only beyond the margin.</summary>
    public void SubtractLosses(MoveCandidate move, Span<double> gains)
    {
        var (before, after) = (Before(move.Shard), After(move));
        Span<double> saved = stackalloc double[gains.Length];
        foreach (var origin in _clients.Origins)
        {
            var each = _clients.Part(move.Shard, origin) * Points(CostOf(before, origin), CostOf(after, origin));
            for (var span = 1; span < saved.Length; span++)
                saved[span] += each * origin.Rates[span];
        }
        for (var span = 1; span < gains.Length; span++)
            gains[span] += Math.Min(0, saved[span]);
    }

    /// <summary>Whether another voter would be a noticeably better leader than this node.</summary>
    public bool IsFar(int shard, int node)
    {
        var (traits, there) = (_layout.Traits, SitesOf(shard, node));
        foreach (var (other, isVoter) in _layout.Placement.Replicas(shard))
        {
            if (isVoter && traits.IsUsable(other) && !traits.IsImpaired(other) && ZoneOf(other) != ZoneOf(node)
                && _zones.LeaderRank(ZoneOf(other)) == _zones.LeaderRank(ZoneOf(node))
                && Compare(there, SitesOf(shard, other)).IsNoticeable)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Whether a transfer leads away from the clients, so far that distance might soon undo it.</summary>
    public bool WouldStray(MoveCandidate transfer) => ZoneOf(transfer.From) != ZoneOf(transfer.To)
        && SavingOf(transfer) is var saving && Math.Min(saving.Points, saving.PointsNow) < 0
        && IsFar(transfer.Shard, transfer.To);

    private DistanceSaving Compare(in Sites before, in Sites after)
    {
        double rate = 0, seconds = 0, money = 0, pointsNow = 0, delay = 0;
        var (least, most) = (double.PositiveInfinity, double.NegativeInfinity);
        foreach (var origin in _clients.Origins)
        {
            var (part, was, becomes) = (
                _clients.Part(before.Shard, origin), CostOf(before, origin), CostOf(after, origin));
            var (expected, points) = (part * origin.Expected, Points(was, becomes));
            rate += expected;
            delay += expected * was.Seconds;
            seconds += expected * (was.Seconds - becomes.Seconds);
            money += expected * (was.Money - becomes.Money);
            pointsNow += part * origin.Rates[1] * points;
            (least, most) = (Math.Min(least, points), Math.Max(most, points));
        }
        // An error in the shares shifts requests from the clients that gain most to those that gain least.
        var resolution = _pointsPerSecond * DoubtSeconds * rate;
        var margin = _rent + resolution + (_pointsPerSecond * DoubtOfDelay * delay)
            + (_clients.ShareDoubt * rate * (most - least) / 2);
        return new DistanceSaving(
            Points((seconds, money), default), pointsNow, margin, rate > 0 ? seconds / rate : 0, money)
        {
            Resolution = resolution,
        };
    }

    private double Points((double Seconds, double Money) was, (double Seconds, double Money) becomes) =>
        (_pointsPerSecond * (was.Seconds - becomes.Seconds)) + (_pointsPerMoney * (was.Money - becomes.Money));

    /// <summary>What a mean request from the origin costs.</summary>
    private (double Seconds, double Money) CostOf(in Sites sites, ClientOrigin origin)
    {
        var load = _layout.Shards[sites.Shard];
        var perRequest = load.Demand.OpsPerSecond > 0 ? 1 / load.Demand.OpsPerSecond : 0;
        var (seconds, price) = _clients.Reach(origin, sites.LeaderZone);
        // A follower in the zone returns the value, although it still has to ask the leader for the commit index.
        var read = origin.IsStandalone && HasVoterIn(sites, origin.Zone)
            ? 0
            : Math.Max(0, load.Demand.BytesPerSecond - load.WrittenBytesPerSecond);
        return (
            seconds + (perRequest * load.Demand.WritesPerSecond * sites.CommitSeconds),
            perRequest * ((price * read) + ((price + sites.ReplicationPrice) * load.WrittenBytesPerSecond)));
    }

    private Sites Before(int shard) => SitesOf(shard, _layout.Placement.Leader(shard));

    private Sites After(MoveCandidate move)
    {
        var leader = _layout.Placement.Leader(move.Shard);
        return SitesOf(
            move.Shard, leader == move.From && move.Kind != MoveKind.AddReplica ? move.To : leader,
            move.Kind is MoveKind.ReplicaMove or MoveKind.RemoveReplica ? move.From : PlanState.NoNode,
            move.Kind.CopiesData() ? move.To : PlanState.NoNode);
    }

    private Sites SitesOf(int shard, int leader, int removed = PlanState.NoNode, int added = PlanState.NoNode)
    {
        var replicas = _layout.Placement.Replicas(shard);
        Span<double> trips = stackalloc double[replicas.Length + 1];
        var (zone, voters, answering, price) = (ZoneOf(leader), 0, 0, 0.0);
        for (var i = 0; i <= replicas.Length; i++)
        {
            var (node, isVoter) = i < replicas.Length ? replicas[i] : (added, true);
            if (!isVoter || node == removed || node == PlanState.NoNode)
                continue;
            voters++;
            if (node == leader || _layout.Traits.State(node) == NodeState.Down)
                continue;
            trips[answering++] = _zones.RoundTripSeconds(zone, ZoneOf(node));
            price += _zones.PricePerByte(zone, ZoneOf(node));
        }
        trips[..answering].Sort();
        var needed = Math.Min(answering, voters / 2);
        return new Sites(shard, zone, removed, added)
        {
            CommitSeconds = needed > 0 ? trips[needed - 1] : 0,
            ReplicationPrice = price,
        };
    }

    private bool HasVoterIn(in Sites sites, int zone)
    {
        foreach (var (node, isVoter) in _layout.Placement.Replicas(sites.Shard))
        {
            if (isVoter && node != sites.Removed && ZoneOf(node) == zone)
                return true;
        }
        return sites.Added != PlanState.NoNode && ZoneOf(sites.Added) == zone;
    }

    private int ZoneOf(int node) => _layout.Traits.Zone(node);

    /// <summary>Where a shard is, or would be with one node removed from its voters and another added.</summary>
    private readonly record struct Sites(int Shard, int LeaderZone, int Removed, int Added)
    {
        /// <summary>The round trip from the leader to its nearest majority.</summary>
        public double CommitSeconds { get; init; }

        /// <summary>What it costs to send one byte to all followers.</summary>
        public double ReplicationPrice { get; init; }
    }
}
