namespace ShardStore.Balancer;

/// <summary>The clients of one zone on one kind of port.</summary>
/// <param name="Zone"><see cref="ClientZones.Unknown"/> for clients of the cluster port that no subnet explains.
/// </param>
/// <param name="IsStandalone">Such clients count in the zone of the node that they are connected to.</param>
/// <param name="ByShard">Their measured requests per second.</param>
/// <param name="Rates">Their requests per second for all shards, in each span.</param>
/// <param name="Expected">The mean of those rates, in which the near future counts most.</param>
internal sealed record ClientOrigin(int Zone, bool IsStandalone, double[] ByShard, double[] Rates, double Expected);

/// <summary>Where each shard's requests come from, now and within the horizon. The shards provide the present shares,
/// and the forecast entry rates of a zone's nodes say how that zone's requests will change.</summary>
internal sealed class ClientZones
{
    public const int Unknown = -1;

    /// <summary>A request this part of the horizon ahead counts 1/e.</summary>
    private const double SightPart = 0.25;

    /// <summary>The rates are measured over this many decisions.</summary>
    private const double DecisionsMeasured = 3;

    /// <summary>With this many measured requests, a shard's own shares count as much as those of the cluster. Hashing
    /// gives most shards the same clients, so a few requests do not show that a shard is different.</summary>
    private const double PriorRequests = 300;

    /// <summary>One zone must have 60% of the requests against another's 40%, and more in a small sample.</summary>
    private const double ShareDoubtMin = 0.2;
    private const double SampleSigmas = 4;

    private readonly ZoneTable _zones;
    private readonly ShardLoad[] _shards;
    private readonly double _total;
    private readonly double _prior;
    private readonly (double Seconds, double Price)[] _fromUnknown;

    public ClientZones(ClusterSnapshot snapshot, PlanLayout layout, PlanTimes times)
    {
        var measuredSeconds = DecisionsMeasured * snapshot.DecisionSeconds;
        (_zones, _shards, _prior) = (layout.Zones, layout.Shards, PriorRequests / measuredSeconds);
        _total = _shards.Sum(shard => shard.Entry.TotalPerSecond);
        var nodesOf = layout.Nodes.Index().ToLookup(node => layout.Traits.Zone(node.Index), node => node.Item);
        var looksAhead = snapshot.Policy.Mode != BalancerMode.Reactive;
        Origins =
        [
            .. from origin in Measure().OrderBy(each => each.Key)
               let nodes = origin.Key.IsStandalone && looksAhead ? nodesOf[origin.Key.Zone] : []
               let rates = Course(origin.Value.Sum(), nodes, times)
               where rates.Max() > 0
               select new ClientOrigin(
                   origin.Key.Zone, origin.Key.IsStandalone, origin.Value, rates, Mean(rates, times)),
        ];
        ExpectedTotal = Origins.Sum(origin => origin.Expected);
        ShareDoubt = Math.Max(ShareDoubtMin, SampleSigmas / Math.Sqrt(ExpectedTotal * measuredSeconds));
        // Clients whose zone is unknown are assumed to be spread over the zones as the nodes are.
        _fromUnknown =
        [
            .. Enumerable.Range(0, _zones.Count).Select(to => (
                nodesOf.Sum(zone => zone.Count() * _zones.RoundTripSeconds(zone.Key, to)) / layout.Nodes.Length,
                nodesOf.Sum(zone => zone.Count() * _zones.PricePerByte(zone.Key, to)) / layout.Nodes.Length)),
        ];
    }

    public ClientOrigin[] Origins { get; }

    /// <summary>Requests per second.</summary>
    public double ExpectedTotal { get; }

    /// <summary>The difference between two zones' shares of a shard's requests that may be due to chance.</summary>
    public double ShareDoubt { get; }

    /// <summary>The round trip from the clients to a zone, and the price of a byte on that way.</summary>
    public (double Seconds, double Price) Reach(ClientOrigin origin, int zone) => origin.Zone == Unknown
        ? _fromUnknown[zone]
        : (_zones.RoundTripSeconds(origin.Zone, zone), _zones.PricePerByte(origin.Zone, zone));

    /// <summary>The part of an origin's requests that goes to the shard. Clients that are asleep now are expected to
    /// use the shards as the others do, or all shards alike if the cluster is idle.</summary>
    public double Part(int shard, ClientOrigin origin)
    {
        var rate = _shards[shard].Entry.TotalPerSecond;
        var usual = (rate + (1.0 / _shards.Length)) / (_total + 1);
        var own = (origin.ByShard[shard] + (_prior * usual)) / (origin.Rates[0] + _prior);
        return double.Lerp(usual, own, rate / (rate + _prior));
    }

    /// <summary>Adds the forecast change to the present rate, but never goes beyond the forecast itself. A peak that
    /// has ended a little early must not be subtracted a second time.</summary>
    private static double[] Course(double present, IEnumerable<NodeLoad> nodes, PlanTimes times)
    {
        var forecast = new double[times.Count];
        foreach (var node in nodes)
        {
            for (var span = 0; span < forecast.Length; span++)
                forecast[span] += MedianOf(node.Entry, times.Middle(span));
        }
        return Array.ConvertAll(forecast, rate =>
            Math.Clamp(present + (rate - forecast[0]), Math.Min(present, rate), Math.Max(present, rate)));
    }

    private static double MedianOf(EntryLoad entry, double seconds)
    {
        if (entry.Forecast is not { State: not ForecastState.NotEnoughHistory, Steps: > 0, StepSeconds: > 0 } forecast)
            return entry.RequestsPerSecond;
        var (middle, _, _) = QuantileColumns.Of(forecast.Levels);
        var at = Math.Clamp(((seconds + forecast.AgeSeconds) / forecast.StepSeconds) - 0.5, 0, forecast.Steps - 1);
        var median = double.Lerp(Row((int)at), Row((int)Math.Ceiling(at)), at - (int)at);
        return double.IsFinite(median) ? Math.Max(0, median) : entry.RequestsPerSecond;

        double Row(int step) => forecast.Values[(step * forecast.Levels.Length) + middle];
    }

    private static double Mean(double[] rates, PlanTimes times)
    {
        var (sight, sum, left) = (SightPart * times.End(times.Count - 1), 0.0, 1.0);
        for (var span = 1; span < rates.Length; span++)
        {
            var after = span < rates.Length - 1 ? Math.Exp(-times.End(span) / sight) : 0;
            (sum, left) = (sum + ((left - after) * rates[span]), after);
        }
        return sum;
    }

    private Dictionary<(int Zone, bool IsStandalone), double[]> Measure()
    {
        var rates = Enumerable.Range(0, _zones.Count)
            .ToDictionary(zone => (Zone: zone, IsStandalone: true), _ => new double[_shards.Length]);
        for (var shard = 0; shard < _shards.Length; shard++)
        {
            var unknown = _shards[shard].Entry.TotalPerSecond;
            foreach (var (name, isStandalone, perSecond) in _shards[shard].Entry.Zones)
            {
                if (!_zones.TryFind(name, out var zone))
                    continue;
                Of(zone, isStandalone)[shard] += perSecond;
                unknown -= perSecond;
            }
            // Rounding alone must not create clients.
            if (unknown > 1e-3 * _shards[shard].Entry.TotalPerSecond)
                Of(Unknown, isStandalone: false)[shard] = unknown;
        }
        return rates;

        double[] Of(int zone, bool isStandalone) => rates.TryGetValue((zone, isStandalone), out var known)
            ? known
            : rates[(zone, isStandalone)] = new double[_shards.Length];
    }
}
