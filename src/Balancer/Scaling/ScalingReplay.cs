using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer.Scaling;

public enum ScalingStrategy : byte
{
    /// <summary>Enough nodes for the peak, at all times.</summary>
    Static = 1,

    /// <summary>The rule of the Kubernetes Horizontal Pod Autoscaler.</summary>
    Reactive = 2,

    Predictive = 3,

    /// <summary>The predictive planner with the true future.</summary>
    Oracle = 4,

    /// <summary>The reactive rule as it is set for services whose nodes are slow to start: it releases a node only
    /// after half an hour.</summary>
    Stabilized = 5,
}

/// <summary>A cluster is overloaded above the policy's threshold, and saturated above its whole capacity.</summary>
public sealed record ScalingScore(
    ScalingStrategy Strategy, double NodeHours, double OverloadedMinutes, double SaturatedMinutes, int NodesAdded)
{
    /// <summary>A reactive strategy's setting on one trace.</summary>
    public double? TargetUtilization { get; init; }
}

/// <summary>
/// Replays a cluster's total demand under each <see cref="ScalingStrategy"/>. The demand is scaled so that its peak
/// fills the policy's largest cluster to the threshold, and it is always spread evenly. All strategies have the same
/// cluster: a node is paid for from its request until the end of its drain, and serves only between one lead time after
/// the former and the start of the latter. A drain takes half a lead time, and one node drains at a time.
/// </summary>
internal sealed class ScalingReplay
{
    // The first two are the defaults of the Horizontal Pod Autoscaler.
    private const double ReactiveTolerance = 0.1;
    private const double ReactiveWindowSeconds = 300;
    private const double StabilizedWindowSeconds = 1800;

    private const int SearchRounds = 24;
    private const double LowestTarget = 2.0 / (1 << SearchRounds);

    private readonly DemandTable _demand;
    private readonly BalancingPolicy _policy;
    private readonly int _leadTicks;
    private readonly double[] _loads;

    public ScalingReplay(DemandTable total, BalancingPolicy policy, double leadSeconds)
    {
        (_demand, _policy) = (Fitted(total, policy.Scaling.Ceiling), policy);
        _leadTicks = (int)Math.Ceiling(leadSeconds / total.TickSeconds);
        _loads = [.. ScoredLoads(_demand).Select(load => Math.Min(load, policy.Scaling.Ceiling))];
    }

    public static DemandTable Fitted(DemandTable total, int nodes) => total.Scaled(nodes / ScoredLoads(total).Max());

    /// <param name="forecasts">One for each scored step, in nodes.</param>
    public ScalingScore[] Compare(QuantileForecast[] forecasts)
    {
        var predictive = Planned(ScalingStrategy.Predictive, forecasts);
        return
        [
            Replay(ScalingStrategy.Static, (_, _) => _policy.Scaling.Ceiling),
            ReactiveAt(ScalingStrategy.Reactive, predictive.NodeHours), predictive,
            Planned(ScalingStrategy.Oracle, TrueFutures()),
            ReactiveAt(ScalingStrategy.Stabilized, predictive.NodeHours),
        ];
    }

    public ScalingScore Reactive(ScalingStrategy strategy, double target, int minNodes = 0)
    {
        var window = strategy == ScalingStrategy.Stabilized ? StabilizedWindowSeconds : ReactiveWindowSeconds;
        var recommendations = new int[(int)Math.Ceiling(window / _demand.TickSeconds) + 1];
        var score = Replay(strategy, (tick, nodes) =>
        {
            var exact = LastLoad(tick) * _policy.Triggers.Threshold / target;
            var wanted = Math.Abs((exact / nodes) - 1) <= ReactiveTolerance ? nodes : Allowed(exact);
            recommendations[tick % recommendations.Length] = wanted;
            return Math.Max(Math.Max(wanted, minNodes), Math.Min(nodes, recommendations.Max()));
        });
        return score with { TargetUtilization = target };
    }

    private static IEnumerable<double> ScoredLoads(DemandTable demand) => Enumerable
        .Range(demand.HistorySteps * demand.TicksPerStep, demand.ScoredSteps * demand.TicksPerStep)
        .Select(tick => demand.Ops(0, tick));

    private QuantileForecast[] TrueFutures()
    {
        double[] peaks = [.. _loads.Chunk(_demand.TicksPerStep).Select(step => step.Max())];
        var steps = ForecastLevels.StepsMax + (2 * _leadTicks / _demand.TicksPerStep);
        return [.. peaks.Select((_, first) => new QuantileForecast(
            _demand.StepSeconds, ForecastLevels.All,
            [.. peaks.Skip(first).Take(steps).SelectMany(peak => Enumerable.Repeat(peak, ForecastLevels.Count))],
            "oracle", ForecastState.Ok))];
    }

    private ScalingScore Planned(ScalingStrategy strategy, QuantileForecast[] forecasts)
    {
        var lookBack = (int)Math.Ceiling(ScalePlanner.LookBackSeconds(_policy) / _demand.StepSeconds);
        double[] means = [.. Enumerable.Range(0, _demand.Steps).Select(step => _demand.StepMean(0, step))];
        return Replay(strategy, (tick, nodes) =>
        {
            var (step, within) = Math.DivRem(tick, _demand.TicksPerStep);
            var known = _demand.HistorySteps + step;
            var demand = new NodeDemand(
                forecasts[step] with { AgeSeconds = forecasts[step].AgeSeconds + (within * _demand.TickSeconds) },
                LastLoad(tick), means.AsSpan(Math.Max(0, known - lookBack)..known).Max());
            var input = new ScaleInput(demand, nodes, _leadTicks * _demand.TickSeconds, _policy);
            return new ScalePlanner(input).Target().Nodes;
        });
    }

    /// <summary>The cost changes in jumps, so this is the cheapest setting found that costs at least as much.</summary>
    private ScalingScore ReactiveAt(ScalingStrategy strategy, double nodeHours)
    {
        // Where the load is often zero, no target costs enough, so the rule gets a higher minimum as well.
        var minNodes = _policy.Scaling.MinNodes;
        while (minNodes < _policy.Scaling.Ceiling && Reactive(strategy, LowestTarget, minNodes).NodeHours < nodeHours)
            minNodes++;
        var (low, high) = (0.0, 2.0);
        var scores = new List<ScalingScore>();
        for (var round = 0; round < SearchRounds; round++)
        {
            var middle = (low + high) / 2;
            scores.Add(Reactive(strategy, middle, minNodes));
            (low, high) = scores[^1].NodeHours >= nodeHours ? (middle, high) : (low, middle);
        }
        return scores.MinBy(score =>
            (score.NodeHours < nodeHours, Math.Abs(score.NodeHours - nodeHours), score.OverloadedMinutes))!;
    }

    /// <summary>Every strategy starts with the nodes that the first lead time needs.</summary>
    private ScalingScore Replay(ScalingStrategy strategy, Func<int, int, int> decide)
    {
        var first = strategy == ScalingStrategy.Static ? decide(0, 0) : Allowed(_loads.Take(_leadTicks + 1).Max());
        var cluster = new Fleet(first, _leadTicks);
        var (nodeTicks, overloaded, saturated) = (0L, 0, 0);
        for (var tick = 0; tick < _loads.Length; tick++)
        {
            var (paid, serving) = cluster.Approach(decide(tick, cluster.Staying), tick);
            nodeTicks += paid;
            overloaded += _loads[tick] > serving + 1e-6 ? 1 : 0;
            saturated += _loads[tick] * _policy.Triggers.Threshold > serving ? 1 : 0;
        }
        var minutes = _demand.TickSeconds / 60;
        return new ScalingScore(
            strategy, nodeTicks * minutes / 60, overloaded * minutes, saturated * minutes, cluster.Added);
    }

    private double LastLoad(int tick) => _loads[Math.Max(0, tick - 1)];

    private int Allowed(double nodes) =>
        (int)Math.Clamp(Math.Ceiling(nodes), _policy.Scaling.MinNodes, _policy.Scaling.Ceiling);

    private sealed class Fleet(int first, int leadTicks)
    {
        // In ascending order.
        private readonly List<int> _readyTicks = [.. new int[first]];
        private (int SinceTick, int ReadyTick)? _drain;

        public int Staying => _readyTicks.Count;

        public int Added { get; private set; }

        public (int Paid, int Serving) Approach(int nodes, int tick)
        {
            if (tick - _drain?.SinceTick >= leadTicks / 2.0)
                _drain = null;
            if (nodes > Staying && _drain is var (since, ready))
            {
                // A drain that is canceled takes as long to undo as it has lasted.
                _readyTicks.Add(Math.Max(ready, tick + (tick - since)));
                _readyTicks.Sort();
                _drain = null;
            }
            for (; nodes > Staying; Added++)
                _readyTicks.Add(tick + leadTicks);
            if (nodes < Staying && _drain is null)
            {
                _drain = (tick, _readyTicks[^1]);
                _readyTicks.RemoveAt(Staying - 1);
            }
            var serving = Staying;
            while (_readyTicks[serving - 1] > tick)
                serving--;
            return (Staying + (_drain is null ? 0 : 1), serving);
        }
    }
}
