using System.Collections.Immutable;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer.Scaling;

/// <summary>
/// Decides how many nodes a cluster needs, and when to request them.
/// For each step, it minimizes the number of nodes plus the expected cost of an overload. Unlike a fixed quantile, this
/// buys much safety where one node covers the whole forecast error, and little where ten would not.
/// Nodes are requested one lead time early. A node is released only if the recent load and the forecast for the
/// policy's horizon both fit without it. The planner assumes that the balancer can spread the load evenly.
/// </summary>
public sealed class ScalePlanner
{
    /// <summary>
    /// An overloaded minute costs as much as running the nodes that it may need for this many minutes.
    /// </summary>
    private const double OverloadPrice = 15;

    /// <summary>Keeping a node is cheaper than replacing it, and the difference prevents oscillation.</summary>
    private const double KeepFactor = 10;

    /// <summary>A load above the forecast's 0.95 quantile is assumed to rise as far again, by at most this
    /// share.</summary>
    private const double SurgeShareMax = 0.25;
    private const double SurgeLevel = 0.95;

    /// <summary>A rounding error must not cost a node.</summary>
    private const double Tolerance = 1e-6;

    private readonly ScaleInput _input;
    private readonly QuantileForecast _forecast;
    private readonly double _price;

    public ScalePlanner(ScaleInput input)
    {
        (_input, _forecast) = (input, input.Demand.Forecast);
        var weights = input.Policy.Weights;
        _price = OverloadPrice * weights.Availability / Math.Max(weights.Cost, 0.1);
    }

    /// <summary>How long the measured load must have fitted before a node is released.</summary>
    public static double LookBackSeconds(BalancingPolicy policy) => 30 * policy.Triggers.HorizonMinutes;

    /// <summary>The number of nodes that should serve or be on their way now.</summary>
    public ScaleTarget Target() => TargetAt(0, _input.Nodes);

    /// <summary>The targets to expect if the median forecast comes true. The first one is
    /// <see cref="Target"/>.</summary>
    public ImmutableArray<ScalePeriod> Schedule()
    {
        var periods = ImmutableArray.CreateBuilder<ScalePeriod>();
        var (start, target) = (0.0, Target());
        for (var step = StepAt(0) + 1; step <= _forecast.Steps; step++)
        {
            var next = TargetAt(StartOf(step), target.Nodes);
            if (next.Nodes == target.Nodes)
                continue;
            periods.Add(new ScalePeriod(start, StartOf(step), target));
            (start, target) = (StartOf(step), next);
        }
        periods.Add(new ScalePeriod(start, Math.Max(start, StartOf(_forecast.Steps + 1)), target));
        return periods.ToImmutable();
    }

    /// <summary>What the median forecast means for a cluster that keeps its size.</summary>
    public ScaleShortage Shortage()
    {
        var nodes = Math.Max(1, _input.Nodes);
        var (highest, seconds) = ((Step: 0, Load: _input.Demand.Now), 0.0);
        for (var step = StepAt(0); step <= _forecast.Steps && Whole(highest.Load) <= nodes; step++)
        {
            if (Median(step) > highest.Load)
                (highest, seconds) = ((step, Median(step)), Math.Max(0, StartOf(step)));
        }
        var resource = _input.Demand.ResourceAt(highest.Step);
        var share = double.Lerp(_input.Demand.Overheads.GetValueOrDefault(resource), 1, highest.Load / nodes);
        return new ScaleShortage(resource, Whole(highest.Load) > nodes ? seconds : null, share);
    }

    private ScaleTarget TargetAt(double seconds, int nodes)
    {
        var arrival = StepAt(seconds + _input.LeadSeconds);
        var wanted = Insured(arrival, seconds, _price);
        if (seconds == 0)
            wanted = Higher(Measured(_input.Demand.Now, ScaleCause.CurrentLoad), wanted);
        if (wanted.Nodes >= nodes)
            return Bounded(wanted);
        var kept = Higher(wanted, Kept(seconds, arrival));
        if (kept.Nodes < nodes && _input.ThrottledTenant is { } tenant && seconds < LookBackSeconds(_input.Policy))
            kept = new ScaleTarget(nodes, ScaleCause.Throttled) { Tenant = tenant };
        return Bounded(kept with { Nodes = Math.Min(kept.Nodes, nodes) });
    }

    private ScaleTarget Kept(double seconds, int arrival)
    {
        var back = seconds - LookBackSeconds(_input.Policy);
        var ahead = seconds + Math.Max(60 * _input.Policy.Triggers.HorizonMinutes, 2 * _input.LeadSeconds);
        var kept = Measured(back < 0 ? _input.Demand.RecentPeak : 0, ScaleCause.RecentLoad);
        var present = StepAt(seconds);
        for (var step = StepAt(Math.Max(0, back)); step <= StepAt(ahead); step++)
        {
            // Beyond the lead time there will be a better forecast in time, so only the median counts.
            kept = Higher(
                kept, step >= present && step <= arrival
                    ? Insured(step, seconds, KeepFactor * _price)
                    : Expected(step, seconds, Whole(Median(step))));
        }
        return kept;
    }

    /// <summary>The cheapest count for a step, given the uncertainty that a forecast made at that time will
    /// have.</summary>
    private ScaleTarget Insured(int step, double seconds, double price)
    {
        var reach = Math.Clamp(step - StepAt(seconds) + StepAt(0), 1, _forecast.Steps);
        var median = Median(step) + (seconds == 0 ? Surge() : 0);
        var errors = Quantiles(reach);
        var smallest = Math.Max(_input.Policy.Scaling.MinNodes, _input.PlacementNodes);
        // Overloads happen during bursts, so their cost follows the highest quantile and not the median.
        var overload = price * Math.Max(median + errors[^1] - Median(reach), smallest);
        var (best, lowest) = (0, double.PositiveInfinity);
        for (var nodes = Whole(median); nodes < lowest && nodes <= ScalingRules.NodesMax; nodes++)
        {
            var cost = nodes + (overload * ChanceAbove(errors, nodes - median + Median(reach)));
            if (cost < lowest)
                (best, lowest) = (nodes, cost);
        }
        return Expected(step, seconds, best) with { Load = median };
    }

    private double Surge()
    {
        var excess = Math.Max(0, _input.Demand.Now - _forecast.At(StepAt(0), SurgeLevel));
        return excess + Math.Min(excess, SurgeShareMax * _input.Demand.Now);
    }

    /// <summary>Between two quantiles, and beyond the last one, the chance decays exponentially.</summary>
    private static double ChanceAbove(ReadOnlySpan<double> quantiles, double nodes)
    {
        var upper = ForecastLevels.MedianColumn + 1;
        while (upper < quantiles.Length - 1 && quantiles[upper] <= nodes + Tolerance)
            upper++;
        var width = quantiles[upper] - quantiles[upper - 1];
        var (before, after) = (1 - ForecastLevels.All[upper - 1], 1 - ForecastLevels.All[upper]);
        return width > 0 ? before * Math.Pow(after / before, Math.Max(0, nodes - quantiles[upper - 1]) / width) : 0;
    }

    private ScaleTarget Bounded(ScaleTarget target)
    {
        var rules = _input.Policy.Scaling;
        var floor = rules.MinNodes > _input.PlacementNodes
            ? new ScaleTarget(rules.MinNodes, ScaleCause.MinNodes)
            : new ScaleTarget(_input.PlacementNodes, ScaleCause.Placement);
        if (target.Nodes > rules.Ceiling)
            target = target with { Nodes = rules.Ceiling, Cause = ScaleCause.MaxNodes };
        return target.Nodes < floor.Nodes ? floor : target with
        {
            HasUnusedReservations = _input.HasUnusedReservations,
            IsUncertain = target.Resource == Resource.Cpu && target.Load > _input.Demand.CertainMax + Tolerance,
        };
    }

    private ScaleTarget Measured(double load, ScaleCause cause) =>
        new(Whole(load) + _input.Policy.Scaling.SpareNodes, cause)
        {
            Resource = _input.Demand.ResourceAt(0),
            Load = load,
        };

    private ScaleTarget Expected(int step, double seconds, int nodes) =>
        new(nodes + _input.Policy.Scaling.SpareNodes, ScaleCause.Forecast)
        {
            Resource = _input.Demand.ResourceAt(step),
            Load = Median(step),
            AheadSeconds = Math.Max(0, StartOf(step) - seconds),
        };

    private static ScaleTarget Higher(ScaleTarget one, ScaleTarget other) =>
        (other.Nodes, other.Load).CompareTo((one.Nodes, one.Load)) > 0 ? other : one;

    private static int Whole(double load) => (int)Math.Clamp(Math.Ceiling(load - Tolerance), 0, ScalingRules.NodesMax);

    private ReadOnlySpan<double> Quantiles(int step) =>
        _forecast.Values.AsSpan((step - 1) * ForecastLevels.Count, ForecastLevels.Count);

    private double Median(int step) => Quantiles(step)[ForecastLevels.MedianColumn];

    private int StepAt(double seconds) =>
        (int)Math.Min(((seconds + _forecast.AgeSeconds) / _forecast.StepSeconds) + 1 + Tolerance, _forecast.Steps);

    private double StartOf(int step) => ((step - 1) * _forecast.StepSeconds) - _forecast.AgeSeconds;
}
