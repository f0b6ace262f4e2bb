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
}

/// <summary>A cluster is overloaded above the policy's threshold, and saturated above its whole capacity.</summary>
public sealed record ScalingScore(
    ScalingStrategy Strategy, double NodeHours, double OverloadedMinutes, double SaturatedMinutes, int NodesAdded)
{
    /// <summary>The reactive strategy's setting on one trace.</summary>
    public double? TargetUtilization { get; init; }
}

/// <summary>
/// Replays a cluster's total demand under each <see cref="ScalingStrategy"/>. The demand is scaled so that its peak
/// fills the policy's largest cluster to the threshold, and it is always spread evenly. A node is paid for from its
/// request, and serves one lead time later. Only the planner is limited to releasing one node per step.
/// </summary>
public sealed class ScalingSimulation
{
    // The defaults of the Horizontal Pod Autoscaler.
    private const double ReactiveTolerance = 0.1;
    private const double StabilizationSeconds = 300;

    private const int SearchRounds = 24;
    private const double LowestTarget = 2.0 / (1 << SearchRounds);

    private readonly DemandTable _demand;
    private readonly BalancingPolicy _policy;
    private readonly double _leadSeconds;
    private readonly double[] _loads;
    private readonly double[] _stepMeans;

    /// <param name="total">One series, with some demand in its scored part.</param>
    /// <param name="policy">It must limit the number of nodes.</param>
    /// <param name="leadSeconds">The time from the request for a node until it serves.</param>
    public ScalingSimulation(DemandTable total, BalancingPolicy policy, double leadSeconds)
    {
        var ticks = Enumerable.Range(total.HistorySteps * total.TicksPerStep, total.ScoredSteps * total.TicksPerStep);
        _demand = total.Scaled(policy.Scaling.Ceiling / ticks.Max(tick => total.Ops(0, tick)));
        (_policy, _leadSeconds) = (policy, leadSeconds);
        _loads = [.. ticks.Select(tick => Math.Min(_demand.Ops(0, tick), policy.Scaling.Ceiling))];
        _stepMeans = [.. Enumerable.Range(0, total.Steps).Select(step => _demand.StepMean(0, step))];
    }

    private int LeadTicks => (int)Math.Ceiling(_leadSeconds / _demand.TickSeconds);

    /// <param name="forecaster">A new one.</param>
    /// <param name="advanced">Called after each scored step. It may throw to stop the run.</param>
    public ScalingScore[] Run(DemandForecaster forecaster, Action advanced)
    {
        var predictive = Planned(ScalingStrategy.Predictive, Forecasts(forecaster, advanced));
        return
        [
            Replay(ScalingStrategy.Static, (_, _) => _policy.Scaling.Ceiling), ReactiveAt(predictive.NodeHours),
            predictive, Planned(ScalingStrategy.Oracle, TrueFutures()),
        ];
    }

    private QuantileForecast[] Forecasts(DemandForecaster forecaster, Action advanced)
    {
        var source = new ShardForecasts(_demand, forecaster);
        double[] minutes =
            [.. Enumerable.Range(0, _demand.Steps * _demand.TicksPerStep).Select(tick => _demand.Ops(0, tick))];
        var forecasts = new QuantileForecast[_demand.ScoredSteps];
        for (var step = 0; step < forecasts.Length; step++)
        {
            var known = _demand.HistorySteps + step;
            source.Forecast(known);
            var means = DailyRange.Narrow(source.At(0)[0], _stepMeans.AsSpan(..known), _demand.SeasonSteps);
            forecasts[step] = ShortPeaks.Widen(means, minutes.AsSpan(..(known * _demand.TicksPerStep)));
            advanced();
        }
        return forecasts;
    }

    private QuantileForecast[] TrueFutures()
    {
        double[] peaks = [.. _loads.Chunk(_demand.TicksPerStep).Select(step => step.Max())];
        var steps = ForecastLevels.StepsMax + (2 * LeadTicks / _demand.TicksPerStep);
        return [.. peaks.Select((_, first) => new QuantileForecast(
            _demand.StepSeconds, ForecastLevels.All,
            [.. peaks.Skip(first).Take(steps).SelectMany(peak => Enumerable.Repeat(peak, ForecastLevels.Count))],
            "oracle", ForecastState.Ok))];
    }

    private ScalingScore Planned(ScalingStrategy strategy, QuantileForecast[] forecasts)
    {
        var lookBack = (int)Math.Ceiling(ScalePlanner.LookBackSeconds(_policy) / _demand.StepSeconds);
        return Replay(strategy, (tick, nodes) =>
        {
            var (step, within) = Math.DivRem(tick, _demand.TicksPerStep);
            var known = _demand.HistorySteps + step;
            var demand = new NodeDemand(
                forecasts[step] with { AgeSeconds = forecasts[step].AgeSeconds + (within * _demand.TickSeconds) },
                LastLoad(tick), _stepMeans[Math.Max(0, known - lookBack)..known].Max());
            var input = new ScaleInput(demand, nodes, LeadTicks * _demand.TickSeconds, _policy);
            return Math.Max(new ScalePlanner(input).Target().Nodes, within == 0 ? nodes - 1 : nodes);
        });
    }

    /// <summary>The cost changes in jumps, so this is the cheapest setting found that costs at least as much.</summary>
    private ScalingScore ReactiveAt(double nodeHours)
    {
        // Where the load is often zero, no target costs enough, so the rule gets a higher minimum as well.
        var minNodes = _policy.Scaling.MinNodes;
        while (minNodes < _policy.Scaling.Ceiling && Reactive(LowestTarget, minNodes).NodeHours < nodeHours)
            minNodes++;
        var (low, high) = (0.0, 2.0);
        var scores = new List<ScalingScore>();
        for (var round = 0; round < SearchRounds; round++)
        {
            var middle = (low + high) / 2;
            scores.Add(Reactive(middle, minNodes));
            (low, high) = scores[^1].NodeHours >= nodeHours ? (middle, high) : (low, middle);
        }
        return scores.MinBy(score =>
            (score.NodeHours < nodeHours, Math.Abs(score.NodeHours - nodeHours), score.OverloadedMinutes))!;
    }

    internal ScalingScore Reactive(double target, int minNodes = 0)
    {
        var recommendations = new int[(int)Math.Ceiling(StabilizationSeconds / _demand.TickSeconds) + 1];
        var score = Replay(ScalingStrategy.Reactive, (tick, nodes) =>
        {
            var exact = LastLoad(tick) * _policy.Triggers.Threshold / target;
            var wanted = Math.Abs((exact / nodes) - 1) <= ReactiveTolerance ? nodes : Allowed(exact);
            recommendations[tick % recommendations.Length] = wanted;
            return Math.Max(Math.Max(wanted, minNodes), Math.Min(nodes, recommendations.Max()));
        });
        return score with { TargetUtilization = target };
    }

    /// <summary>Every strategy starts with the nodes that the first lead time needs.</summary>
    private ScalingScore Replay(ScalingStrategy strategy, Func<int, int, int> decide)
    {
        var first = strategy == ScalingStrategy.Static ? decide(0, 0) : Allowed(_loads.Take(LeadTicks + 1).Max());
        var readyTicks = new List<int>(new int[first]);
        var (nodeTicks, overloaded, saturated, added) = (0L, 0, 0, 0);
        for (var tick = 0; tick < _loads.Length; tick++)
        {
            var nodes = decide(tick, readyTicks.Count);
            for (; readyTicks.Count < nodes; added++)
                readyTicks.Add(tick + LeadTicks);
            readyTicks.RemoveRange(nodes, readyTicks.Count - nodes);
            var serving = nodes;
            while (readyTicks[serving - 1] > tick)
                serving--;
            nodeTicks += nodes;
            overloaded += _loads[tick] > serving + 1e-6 ? 1 : 0;
            saturated += _loads[tick] * _policy.Triggers.Threshold > serving ? 1 : 0;
        }
        var minutes = _demand.TickSeconds / 60;
        return new ScalingScore(strategy, nodeTicks * minutes / 60, overloaded * minutes, saturated * minutes, added);
    }

    private double LastLoad(int tick) => _loads[Math.Max(0, tick - 1)];

    private int Allowed(double nodes) =>
        (int)Math.Clamp(Math.Ceiling(nodes), _policy.Scaling.MinNodes, _policy.Scaling.Ceiling);
}
