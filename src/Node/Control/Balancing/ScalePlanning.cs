using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>The size that the cluster should have, as of one round of the controller.</summary>
public sealed record ScaleOutlook(long AtMs, ScaleInput Input)
{
    private readonly Lazy<ImmutableArray<ScalePeriod>> _schedule = new(() => new ScalePlanner(Input).Schedule());

    public ScaleTarget Target { get; } = new ScalePlanner(Input).Target();

    public ScaleShortage Shortage => new ScalePlanner(Input).Shortage();

    public ImmutableArray<ScalePeriod> Schedule => _schedule.Value;

    /// <summary>The <see cref="ScalingRecord.Version"/> that the plan is based on.</summary>
    public long Version { get; init; }

    /// <summary>Members that are lost, or that an operator drains. They do not count toward the target.</summary>
    public int Unusable { get; init; }

    public double StartupSeconds { get; init; }

    /// <summary>The time to fill a node, before <see cref="ScalingRecord.FillFactor"/> corrects it.</summary>
    public double FillEstimateSeconds { get; init; }

    /// <summary>Until the cost of requests has been measured, the target is the smallest allowed size.</summary>
    public bool IsCalibrated { get; init; }

    /// <summary>The cores that all nodes together need for the highest load of the forecast or the last season,
    /// including the headroom that the policy keeps. It is null until the costs are calibrated.</summary>
    public double? PeakCores => MeasurePeakCores?.Invoke();

    /// <summary>Any thread may call it. Only a continuous backup does, and seldom.</summary>
    internal Func<double>? MeasurePeakCores { get; init; }
}

/// <summary>Prepares the input of the <see cref="ScalePlanner"/> on the controller. It is not thread-safe.</summary>
internal sealed class ScalePlanning(LoadKeeper loads)
{
    /// <summary>The first nodes are never removed, because the others find the cluster through them.</summary>
    public const int ProtectedNodes = 3;

    private const int PeakSteps = 7;

    /// <summary>The time that a move takes without any data.</summary>
    private const double MoveSeconds = 2;

    private readonly SizingSamples _samples = new();
    private (long Step, long Samples, long Policy, bool HasTenantRates) _known;
    private StepForecast? _step;
    private ScaleOutlook? _last;

    /// <summary>Is called between the steps of a plan, and may block.</summary>
    public Action? Pause { get; init; }

    /// <summary>Null if scaling is off.</summary>
    public ScaleOutlook? Plan(
        MetaView view, ControllerRound round, IReadOnlyList<SeriesView> series, Func<QuantileForecast> forecast,
        TenantRound tenants)
    {
        var (snapshot, policy) = (round.Snapshot, round.Snapshot.Policy);
        if (policy.Scaling.Mode == ScalingMode.Off || snapshot.Nodes.All(node => node.State == NodeState.Down))
        {
            _samples.Clear();
            return _last = null;
        }
        _samples.AddLoad(snapshot);
        var known = (series.Select(shard => shard.History.LastStep).DefaultIfEmpty().Max(),
            series.Sum(shard => (long)shard.History.Count), policy.Version, tenants.Corrections.AreAllMeasured);
        if (known != _known)
            (_known, _step) = (known, series.Count > 0 ? ForecastStep(snapshot, series, forecast) : null);
        else if (policy.Scaling.Mode == ScalingMode.Recommend && IsCurrent(view, round))
            return _last;
        Pause?.Invoke();
        _samples.AddCosts(view, snapshot, round.AtMs);
        Pause?.Invoke();
        return _last = OutlookOf(view, round, tenants);
    }

    /// <summary>Called each second on every node.</summary>
    public void NoteSecond() => _samples.NoteSecond();

    /// <summary>A round on a node that is not the controller. In the automatic mode it measures costs too, because
    /// a failover is the worst time to measure them, and nodes may be needed at that moment.</summary>
    public void Follow(MetaView view, ScalingMode mode, Func<ClusterSnapshot> measure, long unixMs)
    {
        if (mode != ScalingMode.Automatic)
        {
            _samples.Clear();
        }
        else if (view.KnowsAllHolders() && measure() is var snapshot
            && snapshot.Nodes.Any(node => node.State != NodeState.Down))
        {
            _samples.AddLoad(snapshot);
            _samples.AddCosts(view, snapshot, unixMs);
        }
    }

    /// <summary>Another node is the controller now.</summary>
    public void Forget() => (_known, _step, _last) = (default, null, null);

    private bool IsCurrent(MetaView view, ControllerRound round) => _last is { IsCalibrated: true }
        && _last.Input.Nodes + _last.Unusable == view.Nodes.Length && round.AtMs - _last.AtMs < 60_000;

    private ScaleOutlook OutlookOf(MetaView view, ControllerRound round, TenantRound tenants)
    {
        var (snapshot, record, policy) = (round.Snapshot, view.Scaling, round.Snapshot.Policy);
        var leaving = record.Operation is { Stage: ScaleStage.Draining } drain ? drain.Node : 0;
        var unusable = snapshot.Nodes.Count(node => node.Id.Value != leaving && IsUnusable(node, policy));
        var nodes = record.Operation is { Stage: ScaleStage.Starting } start
            ? Math.Max(start.Nodes, snapshot.Nodes.Length)
            : snapshot.Nodes.Count(node => node.Id.Value != leaving);
        var (startup, fill) = (record.StartupSeconds ?? policy.Scaling.StartupSeconds, FillSeconds(snapshot));
        var lead = startup + (fill * (record.FillFactor ?? 1)) + policy.Scaling.MarginSeconds;
        var zones = snapshot.Nodes.Where(node => !node.IsLeaving).DistinctBy(node => node.Zone).Count();
        var (step, demandOf) = (_step, DemandOf(round, tenants.Corrections));
        var (floor, cores) = (FloorOf(view, round), snapshot.Nodes.Average(node => node.CapacityCores));
        var sizing = _samples.IsCalibrated ? _samples.MedianSizing(step?.Peak) : null;
        var demand = sizing is null ? NodeDemand.None : demandOf(sizing);
        demand = floor > 0 ? demand.WithCpuFloor(floor / cores) : demand;
        var input = new ScaleInput(demand, nodes - unusable, lead, policy)
        {
            ThrottledTenant = tenants.Throttled,
            HasUnusedReservations = tenants.Corrections.HasUnusedReservations,
            PlacementNodes = Math.Max(
                Math.Max(view.ReplicaCount, zones), Math.Min(view.InitialNodes, ProtectedNodes)),
        };
        return new ScaleOutlook(round.AtMs, input)
        {
            Version = record.Version,
            Unusable = unusable,
            StartupSeconds = startup,
            FillEstimateSeconds = fill,
            // A standby that does not know its primary's load would shrink.
            IsCalibrated = sizing is not null && (floor > 0 || !view.Role.IsStandby),
            MeasurePeakCores = sizing is null ? null
                : () => Math.Max(floor, cores * Highest(sizing.Only(Resource.Cpu))),
        };

        double Highest(NodeSizing cpu) =>
            Math.Max(demandOf(cpu).Peak(), step is null ? 0 : cpu.NodesFor(step.SeasonPeakOps, step.Peak));
    }

    /// <summary>The cores that the primary of a standby needs. They still count for a season after the promotion,
    /// because the cluster has not measured what its peak costs until then.</summary>
    private double FloorOf(MetaView view, ControllerRound round) =>
        view.Role.Standby is { } standby && (view.Role.IsStandby || round.AtMs - standby.PromotedMs < loads.SeasonMs)
            ? standby.PeakCores : 0;

    private Func<NodeSizing, NodeDemand> DemandOf(ControllerRound round, TenantCorrections tenants)
    {
        var ageSeconds = Math.Max(0, (round.AtMs / 1000.0) - ((_known.Step + 1) * loads.StepSeconds));
        var (step, currentOps, atMs) = (_step, Math.Max(0, _samples.CurrentOps + tenants.ShortfallOps), round.AtMs);
        return sizing => sizing.Demand(
            step?.Ops is { } ops ? ops with { AgeSeconds = ageSeconds } : null, currentOps, step?.RecentPeakOps ?? 0,
            step?.Peak, atMs);
    }

    private StepForecast ForecastStep(
        ClusterSnapshot snapshot, IReadOnlyList<SeriesView> series, Func<QuantileForecast> forecast)
    {
        var total = TotalDemand.Sum(series).History;
        var steps = (int)Math.Ceiling(ScalePlanner.LookBackSeconds(snapshot.Policy) / loads.StepSeconds);
        Pause?.Invoke();
        var ops = snapshot.Policy.Mode == BalancerMode.Reactive ? null : forecast();
        Pause?.Invoke();
        ops = ops is null ? null : ShortPeaks.Widen(ops, Minutes(series));
        Pause?.Invoke();
        return new StepForecast(
            ops, Highest(steps), Highest((int)(loads.SeasonMs / 1000 / loads.StepSeconds)),
            PeakOf(total, snapshot.Nodes.Average(node => node.CapacityCores)));

        double Highest(int count) => total.Values[^Math.Min(count, total.Count)..].ToArray().Max();
    }

    /// <summary>The requests of all shards in each minute up to the end of the last step.</summary>
    private double[] Minutes(IReadOnlyList<SeriesView> series)
    {
        var sums = new double[ShortPeaks.WindowMinutes];
        var first = ((series.Max(shard => shard.History.LastStep) + 1) * loads.StepSeconds / 60) - sums.Length;
        foreach (var shard in series)
        {
            var ops = loads.Series(new MeasureKey(SeriesKind.Shard, (int)shard.Id.Value, LoadMeasure.Ops), 60);
            for (var minute = 0; minute < sums.Length; minute++)
            {
                var at = first + minute - (ops.StartUnixMs / 60_000);
                sums[minute] += at >= 0 && at < ops.Values.Length ? ops.Values[at] : double.NaN;
            }
        }
        return sums;
    }

    /// <summary>Of the busiest steps of the last season, the one with the median cost. Removed nodes count
    /// too.</summary>
    private PeakUse? PeakOf(LoadHistory total, double capacityCores)
    {
        var stepMs = 1000L * loads.StepSeconds;
        var count = (int)Math.Min(total.Count, loads.SeasonMs / stepMs);
        var first = total.LastStep - count + 1;
        PeakUse[] uses = [.. total.Values[^count..].ToArray().Select(ops => new PeakUse(ops, 0, 0))];
        foreach (var key in loads.Keys().Where(key => key is { Kind: SeriesKind.Node, Metric: LoadMetric.CpuShare }))
        {
            var shares = loads.Series(key, loads.StepSeconds, count);
            foreach (var (index, share) in shares.Values.Index().Where(each => float.IsFinite(each.Item)))
            {
                if ((shares.StartUnixMs / stepMs) + index - first is >= 0 and var at && at < count)
                    uses[at] = new(uses[at].OpsPerSecond, uses[at].Cores + (share * capacityCores), uses[at].Nodes + 1);
            }
        }
        // An imported history has no CPU, and the cost of a few requests says nothing about its peak.
        var highest = uses.Max(use => use.OpsPerSecond);
        return uses.Where(use => use.Nodes > 0 && use.OpsPerSecond > highest / 2)
            .OrderByDescending(use => use.OpsPerSecond).Take(PeakSteps)
            .OrderBy(use => use.Cores / use.OpsPerSecond).ElementAtOrDefault(PeakSteps / 2);
    }

    private static bool IsUnusable(NodeLoad node, BalancingPolicy policy) => node.IsLeaving
        || (node is { State: NodeState.Down, InMaintenance: false }
            && policy.Limits.RepairAfterSeconds is > 0 and var wait && node.SilentSeconds >= wait);

    private static double FillSeconds(ClusterSnapshot snapshot)
    {
        var limits = snapshot.Policy.Limits;
        var rate = snapshot.CopyBytesPerSecond ?? limits.BytesPerSecondMax;
        var seconds = snapshot.Shards.Sum(shard => shard.Replicas.Length * (MoveSeconds + (shard.SizeBytes / rate)));
        return seconds / (snapshot.Nodes.Length + 1) / Math.Min(limits.ReplicaMovesPerNodeMax, limits.ReplicaMovesMax);
    }

    private sealed record StepForecast(
        QuantileForecast? Ops, double RecentPeakOps, double SeasonPeakOps, PeakUse? Peak);
}
