using System.Collections.Immutable;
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

    /// <summary>The wake-ups, system calls and syncs of a lone request take up to this many times the CPU that its
    /// shard accounts for. Any more is not caused by requests.</summary>
    private const double BatchedFactorMax = 10;

    /// <summary>The estimate for more than this many times the highest measured load is uncertain.</summary>
    private const double CertainFactor = 2;

    /// <summary>An uncertain estimate is limited to this many times the largest certain one, or the smallest
    /// replicated cluster. The next stage follows when a higher load has been measured.</summary>
    private const double StageFactor = 3, StageNodesMin = 3;

    /// <summary>The measured CPU is smoothed, so it lags behind a rising load.</summary>
    private const double MeasuredSlack = 1.25;

    /// <summary>The relative standard error of the CPU that a higher load adds, before and after a peak was measured.
    /// Costs that are measured at a low load are noisy, and the extrapolation multiplies that noise.</summary>
    private const double ExtrapolationError = 0.2, InterpolationError = 0.1;

    private readonly ResourceModel[] _models;
    private readonly double _snapshotOps;
    private readonly double _horizonSeconds;
    private readonly long _measuredMs;

    // The median requests of all shards in each step.
    private readonly double[] _stepOps;

    /// <param name="snapshot">A cluster with at least one node that is not down.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public NodeSizing(ClusterSnapshot snapshot, long nowMs)
    {
        var state = new PlanState(snapshot, nowMs);
        _stepOps =
        [
            .. Enumerable.Range(0, ForecastLevels.StepsMax + 1)
                .Select(step => state.Shards.Sum(shard => CostChanges.OpsOf(shard, step))),
        ];
        _models = [.. state.Resources.Select(curves => ModelOf(state, curves)).OfType<ResourceModel>()];
        _measuredMs = nowMs;
        _snapshotOps = snapshot.Shards.Sum(shard => shard.PresentOps);
        _horizonSeconds = 60 * snapshot.Policy.Triggers.HorizonMinutes;
    }

    private NodeSizing(NodeSizing all, Resource resource)
    {
        (_snapshotOps, _horizonSeconds, _measuredMs) = (all._snapshotOps, all._horizonSeconds, all._measuredMs);
        (_stepOps, _models) = (all._stepOps, Array.FindAll(all._models, model => model.Resource == resource));
    }

    private Step Present => new(0, new double[_models.Length]);

    /// <summary>A sizing that ignores the other resources.</summary>
    public NodeSizing Only(Resource resource) => new(this, resource);

    public double NodesFor(double ops, PeakUse? peak) => Need(ops, peak, Present).Nodes;

    /// <param name="ops">The forecast of all requests. Null assumes that the current load stays.</param>
    /// <param name="currentOps">The measured requests.</param>
    /// <param name="recentPeakOps">The highest recent step.</param>
    /// <param name="peak">Null if the CPU use at the peak is unknown.</param>
    /// <param name="nowMs">The time that the forecast's age refers to, if that is later than the snapshot.</param>
    public NodeDemand Demand(
        QuantileForecast? ops, double currentOps, double recentPeakOps, PeakUse? peak, long? nowMs = null)
    {
        var width = ForecastLevels.Count;
        var (now, recent) = (Need(currentOps, peak, Present), Need(recentPeakOps, peak, Present));
        Step[] steps = [.. Enumerable.Range(1, ops?.Steps ?? 0).Select(step => StepOf(ops!, step, nowMs))];
        var needs = ops?.Values.Select((value, at) => Need(value, peak, steps[at / width])).ToArray()
            ?? [.. Enumerable.Repeat(now, width)];
        var measuredOps = Math.Max(Math.Max(currentOps, recentPeakOps), peak?.OpsPerSecond ?? 0);
        var certain = Need(CertainFactor * measuredOps, peak, Present).Nodes;
        foreach (ref var need in needs.AsSpan())
        {
            if (need.Resource == Resource.Cpu)
                need.Nodes = Math.Min(need.Nodes, StageFactor * Math.Max(certain, StageNodesMin));
        }
        var error = peak is null ? ExtrapolationError : InterpolationError;
        for (var row = 0; row < needs.Length; row += width)
            AddCostError(needs.AsSpan(row, width), (now.Nodes, certain), error);
        var shape = ops ?? new QuantileForecast(
            _horizonSeconds, ForecastLevels.All, [], "current", ForecastState.NotEnoughHistory);
        var medians = needs.Where((_, at) => at % width == ForecastLevels.MedianColumn);
        return new NodeDemand(shape with { Values = [.. needs.Select(need => need.Nodes)] }, now.Nodes, recent.Nodes)
        {
            Resources = [now.Resource, .. medians.Select(need => need.Resource)],
            CertainMax = certain,
            Overheads = _models.ToImmutableDictionary(
                model => model.Resource, model => model.Overhead / (model.Overhead + model.Room)),
        };
    }

    /// <summary>The errors of the cost and of the forecast are independent, so their squares add up. The uncertain part
    /// of an estimate gets no margin, because that would multiply a guess.</summary>
    private static void AddCostError(
        Span<(double Nodes, Resource Resource)> quantiles, (double Now, double Certain) known, double error)
    {
        var (median, resource) = quantiles[ForecastLevels.MedianColumn];
        var added = Math.Min(median, known.Certain) - known.Now;
        if (resource != Resource.Cpu || added <= 0)
            return;
        for (var column = ForecastLevels.MedianColumn + 1; column < quantiles.Length; column++)
        {
            var ofCost = Gauss.Sigmas(ForecastLevels.All[column]) * error * added;
            quantiles[column].Nodes = median + double.Hypot(quantiles[column].Nodes - median, ofCost);
        }
    }

    private Step StepOf(QuantileForecast ops, int step, long? nowMs)
    {
        var end = (((nowMs ?? _measuredMs) - _measuredMs) / 1000.0) + (step * ops.StepSeconds) - ops.AgeSeconds;
        // A mix is read early in the step, because the second half already counts a rise in the next one.
        var early = Math.Max(0, end - (0.75 * ops.StepSeconds));
        var known = Math.Min(step, ForecastLevels.StepsMax);
        return new Step(step, Array.ConvertAll(_models, model => model.Resource.IsFilled()
            ? model.Changes.Bytes(Math.Max(0, end))
            : model.Changes.Rate(early, known) / Math.Max(1, _stepOps[known])));
    }

    private (double Nodes, Resource Resource) Need(double ops, PeakUse? peak, Step step)
    {
        var highest = (Nodes: 0.0, Resource: Resource.Cpu);
        for (var at = 0; at < _models.Length; at++)
        {
            var nodes = Amount(_models[at], ops, peak, step.Number, step.Added[at]) / _models[at].Room;
            if (nodes > highest.Nodes)
                highest = (nodes, _models[at].Resource);
        }
        return highest;
    }

    /// <summary>Requests are batched, so each one costs less CPU in a busy cluster than in an idle one. Until a second
    /// level of load has been measured, the CPU that they share is assumed to grow with their square root, as it does
    /// for GET and SET.</summary>
    private double Amount(ResourceModel model, double ops, PeakUse? peak, int step, double added)
    {
        if (model.Resource.IsFilled())
            return model.Constant + added;
        if (model.Resource != Resource.Cpu || ops <= _snapshotOps
            || peak is null || peak.OpsPerSecond <= PeakRatioMin * _snapshotOps)
            return Modeled(ops);
        var now = Modeled(_snapshotOps);
        var atPeak = Math.Max(now, peak.Cores - (peak.Nodes * model.Overhead));
        // The line through two close measurements would carry their noise far beyond them.
        return ops > peak.OpsPerSecond && Modeled(peak.OpsPerSecond) is > 0 and var expected
            ? atPeak * Modeled(ops) / expected
            : double.Lerp(now, atPeak, (ops - _snapshotOps) / (peak.OpsPerSecond - _snapshotOps));

        double Modeled(double load) => model.Constant
            + (model.Batched > 0 ? model.Batched * Math.Sqrt(Math.Max(0, load) / _snapshotOps) : 0)
            + (load * model.Factor * (model.PerOp[Math.Min(step, model.PerOp.Length - 1)] + added));
    }

    /// <summary>Null if no running node has a limit for the resource.</summary>
    private ResourceModel? ModelOf(PlanState state, ResourceCurves curves)
    {
        int[] live = [.. Enumerable.Range(0, state.Nodes.Length).Where(at => state.Nodes[at].State != NodeState.Down)];
        int[] limited = [.. live.Where(node => double.IsFinite(curves.Capacity(node)))];
        if (limited.Length == 0)
            return null;
        var limit = curves.Limit * (curves.IsFilled ? 1 : EvenShare) * limited.Average(curves.Capacity);
        // The median ignores the few nodes that are starting or copying shards.
        var background = live.Select(curves.Background).Order().ElementAt((live.Length - 1) / 2);
        var entry = curves.EntryPerOp();
        double[] costs = [.. state.Shards.Select((_, at) => CostChanges.CostOf(state, curves, at) + entry)];
        var (batched, factor) = (0.0, 1.0);
        if (curves.Resource == Resource.Cpu)
            (background, batched, factor) = Reconcile(state, live, background, costs);
        var overhead = Math.Clamp(background, 0, OverheadShareMax * limit);
        return new ResourceModel(curves.Resource, limit - overhead, overhead)
        {
            Constant = (live.Length * (background - overhead)) + (curves.IsFilled ? costs.Sum() : 0),
            Changes = new CostChanges(state, curves),
            Factor = factor,
            Batched = batched,
            PerOp = curves.IsFilled ? [] : [.. _stepOps.Select((_, step) => MeanCost(state, costs, step))],
        };
    }

    /// <summary>Compares the CPU costs with what the nodes really use. Returns the background that is left, the
    /// CPU that requests share, and the factor that corrects the costs.</summary>
    private static (double Background, double Batched, double Factor) Reconcile(
        PlanState state, int[] live, double background, double[] costs)
    {
        var served = state.Shards.Zip(costs, (shard, cost) => shard.PresentOps * cost).Sum();
        if (served <= 0)
            return (background, 0, 1);
        // Most of what no shard explains still grows with the requests.
        var batched = Math.Min(live.Length * Math.Max(0, background - IdleCores), BatchedFactorMax * served);
        // A negative background means that the costs are too high.
        var excess = Math.Min(live.Length * Math.Max(0, -background), served);
        // Costs are learned slowly, so they stay too high for minutes after a burst of expensive requests.
        var measured = MeasuredSlack * live.Sum(node => state.Nodes[node].Used.CpuCores);
        var modeled = served + (live.Length * background);
        var factor = modeled > measured && measured > 0 ? measured / modeled : 1;
        var left = Math.Max(0, background) - (batched / live.Length);
        return (factor * left, factor * batched, factor * (1 - (excess / served)));
    }

    /// <summary>Each shard counts with its part of the requests in that step. Step 0 is the present.</summary>
    private double MeanCost(PlanState state, double[] costs, int step) => _stepOps[step] > 0
        ? state.Shards.Zip(costs, (shard, cost) => CostChanges.OpsOf(shard, step) * cost).Sum() / _stepOps[step]
        : costs.DefaultIfEmpty().Average();

    /// <summary><paramref name="Room"/> is what a node can give to shards without exceeding its limit.</summary>
    private sealed record ResourceModel(Resource Resource, double Room, double Overhead)
    {
        public required double Constant { get; init; }

        public required CostChanges Changes { get; init; }

        /// <summary>Corrects the cost of a request.</summary>
        public required double Factor { get; init; }

        /// <summary>What the measured requests use together, beyond their own costs.</summary>
        public required double Batched { get; init; }

        public required double[] PerOp { get; init; }
    }

    /// <param name="Number">0 is the present.</param>
    /// <param name="Added">For each model, what changes of the shards add: bytes if data fills the resource, and
    /// otherwise the cost of a request.</param>
    private sealed record Step(int Number, double[] Added);
}
