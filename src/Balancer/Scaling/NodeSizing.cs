using System.Numerics.Tensors;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer.Scaling;

/// <summary>The requests, the CPU use and the size of a cluster in its busiest recent steps.</summary>
public sealed record PeakUse(double OpsPerSecond, double Cores, double Nodes);

/// <summary>Converts requests into nodes, with the costs and limits that the balancer uses for each resource.</summary>
public sealed class NodeSizing
{
    /// <summary>At most this part of a node's limit counts as overhead that every further node would have
    /// too.</summary>
    private const double OverheadShareMax = 0.5;

    /// <summary>A peak that is closer to the current load than this says nothing new about costs.</summary>
    private const double PeakRatioMin = 1.5;

    /// <summary>Shards are not divisible, so the balancer cannot keep all nodes below a limit that their mean
    /// reaches.</summary>
    private const double EvenShare = 0.9;

    /// <summary>What a node uses without requests.</summary>
    private const double IdleCores = 0.03;

    /// <summary>Parsing, the network and garbage collection may raise the cost of a request by this factor.</summary>
    private const double UnattributedFactorMax = 3;

    /// <summary>The measured CPU is smoothed, so it lags behind a rising load.</summary>
    private const double MeasuredSlack = 1.25;

    /// <summary>The relative standard error of the CPU that a higher load adds, before and after a peak was measured.
    /// Costs that are measured at a low load are noisy, and the extrapolation multiplies that noise.</summary>
    private const double ExtrapolationError = 0.2, InterpolationError = 0.1;

    private readonly ResourceModel[] _models;
    private readonly double _snapshotOps;
    private readonly double _horizonSeconds;

    /// <param name="snapshot">A cluster with at least one node that is not down.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public NodeSizing(ClusterSnapshot snapshot, long nowMs)
    {
        var state = new PlanState(snapshot, nowMs);
        _models = [.. state.Resources.Select(curves => ModelOf(state, curves)).OfType<ResourceModel>()];
        _snapshotOps = snapshot.Shards.Sum(shard => shard.PresentOps);
        _horizonSeconds = 60 * snapshot.Policy.Triggers.HorizonMinutes;
    }

    public double NodesFor(double ops, PeakUse? peak) => Need(ops, peak).Nodes;

    /// <param name="ops">The forecast of all requests. Null assumes that the current load stays.</param>
    /// <param name="currentOps">The measured requests.</param>
    /// <param name="recentPeakOps">The highest recent step.</param>
    /// <param name="peak">Null if the CPU use at the peak is unknown.</param>
    public NodeDemand Demand(QuantileForecast? ops, double currentOps, double recentPeakOps, PeakUse? peak)
    {
        var width = ForecastLevels.Count;
        var (now, recent) = (Need(currentOps, peak), Need(recentPeakOps, peak));
        var needs = ops?.Values.Select((value, at) => Need(value, peak, (at / width) + 1, ops.StepSeconds)).ToArray()
            ?? [.. Enumerable.Repeat(now, width)];
        for (var row = 0; row < needs.Length; row += width)
            AddCostError(needs.AsSpan(row, width), now.Nodes, peak is null ? ExtrapolationError : InterpolationError);
        var shape = ops ?? new QuantileForecast(
            _horizonSeconds, ForecastLevels.All, [], "current", ForecastState.NotEnoughHistory);
        var medians = needs.Where((_, at) => at % width == ForecastLevels.MedianColumn);
        return new NodeDemand(shape with { Values = [.. needs.Select(need => need.Nodes)] }, now.Nodes, recent.Nodes)
        {
            Resources = [now.Resource, .. medians.Select(need => need.Resource)],
        };
    }

    /// <summary>The errors of the cost and of the forecast are independent, so their squares add up.</summary>
    private static void AddCostError(Span<(double Nodes, Resource Resource)> quantiles, double now, double error)
    {
        var (median, resource) = quantiles[ForecastLevels.MedianColumn];
        if (resource != Resource.Cpu || median <= now)
            return;
        for (var column = ForecastLevels.MedianColumn + 1; column < quantiles.Length; column++)
        {
            var ofCost = Gauss.Sigmas(ForecastLevels.All[column]) * error * (median - now);
            quantiles[column].Nodes = median + double.Hypot(quantiles[column].Nodes - median, ofCost);
        }
    }

    private (double Nodes, Resource Resource) Need(double ops, PeakUse? peak, int step = 0, double stepSeconds = 0)
    {
        var highest = (Nodes: 0.0, Resource: Resource.Cpu);
        foreach (var model in _models)
        {
            // Growth is measured over a minute, which says nothing about the rest of the day.
            var growth = model.GrowthPerSecond * Math.Min(step * stepSeconds, _horizonSeconds);
            var nodes = (Amount(model, ops, peak, step) + growth) / model.Room;
            if (nodes > highest.Nodes)
                highest = (nodes, model.Resource);
        }
        return highest;
    }

    /// <summary>Requests are batched, so each one costs less CPU in a busy cluster than in an idle one.</summary>
    private double Amount(ResourceModel model, double ops, PeakUse? peak, int step)
    {
        if (model.Resource != Resource.Cpu || ops <= _snapshotOps
            || peak is null || peak.OpsPerSecond <= PeakRatioMin * _snapshotOps)
            return model.Constant + (ops * model.PerOp[Math.Min(step, model.PerOp.Length - 1)]);
        var now = Amount(model, _snapshotOps, peak, step);
        var atPeak = Math.Max(now, peak.Cores - (peak.Nodes * model.Overhead));
        return double.Lerp(now, atPeak, (ops - _snapshotOps) / (peak.OpsPerSecond - _snapshotOps));
    }

    /// <summary>Null if no running node has a limit for the resource.</summary>
    private static ResourceModel? ModelOf(PlanState state, ResourceCurves curves)
    {
        int[] live = [.. Enumerable.Range(0, state.Nodes.Length).Where(at => state.Nodes[at].State != NodeState.Down)];
        int[] limited = [.. live.Where(node => double.IsFinite(curves.Capacity(node)))];
        if (limited.Length == 0)
            return null;
        var limit = curves.Limit * (curves.IsFilled ? 1 : EvenShare) * limited.Average(curves.Capacity);
        // The median ignores the few nodes that are starting or copying shards.
        var background = live.Select(curves.Background).Order().ElementAt((live.Length - 1) / 2);
        double[] costs = [.. state.Shards.Select((shard, at) => curves.Costs.Of(at, ReplicaRole.Leader)
            + ((shard.Replicas.Count(replica => replica.IsVoter) - 1) * curves.Costs.Of(at, ReplicaRole.Follower)))];
        if (curves.Resource == Resource.Cpu)
            background = Reconcile(state, live, background, costs);
        var overhead = Math.Clamp(background, 0, OverheadShareMax * limit);
        return new ResourceModel(curves.Resource, limit - overhead, overhead)
        {
            Constant = (live.Length * (background - overhead)) + (curves.IsFilled ? costs.Sum() : 0),
            GrowthPerSecond = live.Sum(node => state.Nodes[node].Growth[curves.Resource]),
            PerOp = curves.IsFilled
                ? [0]
                : [.. Enumerable.Range(0, ForecastLevels.StepsMax + 1).Select(step => MeanCost(state, costs, step))],
        };
    }

    /// <summary>Corrects the CPU costs with what the nodes really use, and returns the background that is
    /// left.</summary>
    private static double Reconcile(PlanState state, int[] live, double background, double[] costs)
    {
        var served = state.Shards.Zip(costs, (shard, cost) => shard.PresentOps * cost).Sum();
        if (served <= 0)
            return background;
        // Most of what no shard explains still grows with the requests.
        var added = Math.Min(
            live.Length * (background - Math.Clamp(background, 0, IdleCores)), (UnattributedFactorMax - 1) * served);
        // Costs are learned slowly, so they stay too high for minutes after a burst of expensive requests.
        var measured = MeasuredSlack * live.Sum(node => state.Nodes[node].Used.CpuCores);
        var modeled = served + (live.Length * background);
        var factor = modeled > measured && measured > 0 ? measured / modeled : 1;
        TensorPrimitives.Multiply(costs, factor * Math.Max(0, 1 + (added / served)), costs);
        return factor * (background - (added / live.Length));
    }

    /// <summary>Each shard counts with its part of the requests in that step. Step 0 is the present.</summary>
    private static double MeanCost(PlanState state, double[] costs, int step)
    {
        var (amount, total) = (0.0, 0.0);
        foreach (var (at, shard) in state.Shards.Index())
        {
            var ops = step > 0 && shard.Forecast is { } forecast
                ? Math.Max(0, forecast.At(Math.Min(step, forecast.Steps), 0.5))
                : shard.PresentOps;
            (amount, total) = (amount + (ops * costs[at]), total + ops);
        }
        return total > 0 ? amount / total : costs.DefaultIfEmpty().Average();
    }

    /// <summary><paramref name="Room"/> is what a node can give to shards without exceeding its limit.</summary>
    private sealed record ResourceModel(Resource Resource, double Room, double Overhead)
    {
        public required double Constant { get; init; }

        public required double GrowthPerSecond { get; init; }

        public required double[] PerOp { get; init; }
    }
}
