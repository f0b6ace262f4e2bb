using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>The controller: on the meta leader, gathers the cluster's load, forecasts it, asks the planner, and
/// starts what is due. The other voters forecast and learn along, so that the next controller has the same records
/// of who forecasts well and of what demand costs. One round at a time; the planner and the forecasters run here, off
/// the loop.</summary>
public sealed class BalancerService(
    LoadKeeper loads, DemandSeries series, ModelsInForce models, SnapshotBuilder snapshots,
    ClusterTelemetry telemetry)
{
    private const int Steps = 30;
    private const long SampleAgeMsMax = 3_000;

    /// <summary>What the nodes use beside their shards lately is the median of so many seconds: for up to three of them
    /// a shard that changes hands still burns where it was and counts where it is.</summary>
    private const int LatelySeconds = 7;

    private readonly CostLearning _costs = new(new NodeSpeeds(node => SpeedHistory.Read(loads, node)), LatelySeconds);
    private readonly EntryForecasts _entries = new(series);
    private readonly DemandCalibration _demand = new();
    private readonly LevelSeries _levels = new(loads);
    private readonly OutlookRecorder _recorder = new();
    private readonly EarlyForecasts _early = new(loads);
    private readonly PolicyInForce _policy = new();
    private readonly LearningInForce _learning = new(telemetry, loads);
    private readonly RecommendationKeeper _recommendations = new(loads);
    private readonly ScalePlanning _scaling = new(loads) { Pause = () => models.Pause?.Invoke() };
    private readonly TenantPlanning _tenants = new(loads, series);
    private TenantRound _tenantRound = TenantRound.None;
    private ControllerRound? _latest;
    private volatile RoundFailures _failures = RoundFailures.None;

    /// <summary>What applies while no policy has been set.</summary>
    public BalancingPolicy DefaultPolicy { get; set; } = BalancingPolicy.Default;

    public ShardLayouts Layouts { get; } = new(loads);

    /// <summary>Any thread may replace these.</summary>
    public ImmutableArray<JointUse> JointUses { get; set; } = [];

    /// <summary>By shard id. Any thread may replace these.</summary>
    public IReadOnlyDictionary<int, EntryNode>? EntryNodes { get; set; }

    /// <summary>The last round of this node as controller, or null.</summary>
    public ControllerRound? Latest => Volatile.Read(ref _latest);

    /// <summary>Set by the loop that runs the rounds. Any thread may read it.</summary>
    public RoundFailures Failures { get => _failures; set => _failures = value; }

    /// <summary>Each second on the meta leader: adds the newest samples to the history.</summary>
    public void AddSamples(MetaView view, long nowMonotonicMs, long unixMs)
    {
        loads.AddSamples(telemetry, nowMonotonicMs, unixMs, SampleAgeMsMax);
        var second = Observe(view, nowMonotonicMs);
        _policy.Read(view, DefaultPolicy);
        SpeedHistory.Record(loads, _costs.Speeds, view, unixMs);
        // A standby imports the history of the tenants, which its own samples would hide.
        if (!view.Role.IsStandby)
            _tenants.AddSamples(view, _policy.Policy, unixMs);
        _learning.Observe(view, second with { Policy = _policy.Policy }, nowMonotonicMs, unixMs);
    }

    /// <summary>Each second on every voter, since each hears the load of all: learns what demand costs, so that the
    /// next controller need not start again. Returns what it measured.</summary>
    public ClusterSnapshot Observe(MetaView view, long nowMonotonicMs)
    {
        FollowMetadata(view);
        var second = snapshots.OfSecond(view, nowMonotonicMs);
        _costs.Observe(second);
        _scaling.NoteSecond();
        return second;
    }

    /// <summary>Each second on a node without a vote. It forecasts nothing, but reports slow disks too.</summary>
    public void ObserveWithoutVote(MetaView view, long nowMonotonicMs)
    {
        FollowMetadata(view);
        snapshots.ObserveStorage(view, nowMonotonicMs);
    }

    /// <summary>Forecasts and decides anew.</summary>
    public ControllerRound Decide(MetaView view, long nowMonotonicMs, long unixMs)
    {
        var views = Read(view);
        models.Pause?.Invoke();
        var known = models.Forecast(views, Steps);
        var round = _early.Complete(
            known, [.. view.Map.Shards.Select(shard => shard.Id)], _policy.UsageOf, Steps, unixMs);
        var tenants = _tenantRound = _tenants.Plan(view, _policy, views, models.Acting, unixMs);
        round = tenants.Corrections.OfShards(round, tenants.Shards);
        _entries.Update(view, models.Acting, Steps, _policy.ClusterUsage);
        models.Pause?.Invoke();
        _levels.Update(views);
        models.Pause?.Invoke();
        var policy = _learning.Tune(view, _policy.Policy);
        var snapshot = _demand.Refine(Measure(view, round, policy, nowMonotonicMs, unixMs), nowMonotonicMs);
        models.Pause?.Invoke();
        _learning.Learn(view, snapshot, unixMs);
        snapshot = UnservedDemand.Add(Layouts.Complete(snapshot, view, unixMs));
        models.Pause?.Invoke();
        var decision = Planner.Decide(snapshot, unixMs, seed: (ulong)view.Map.Epoch, models.Pause);
        var latest = new ControllerRound(unixMs, snapshot, decision, round)
        {
            Models = models.Report,
            Tenants = tenants.Outlooks,
            Records = _recorder.Observe(snapshot, decision.Outlooks, unixMs),
        };
        models.Pause?.Invoke();
        latest = latest with
        {
            Scaling = _scaling.Plan(
                view, latest, views,
                () => tenants.Corrections.OfCluster(TotalDemand.Forecast(views, known, models.Acting)), tenants),
        };
        Volatile.Write(ref _latest, latest);
        return latest;
    }

    /// <summary>What the round calls for, as commands for the meta group: a change of the model, numbers for new rows,
    /// the rows whose time has come, and what came of those that have ended.</summary>
    public IEnumerable<MetaCommand> Due(MetaView view, ControllerRound round)
    {
        if (models.Due() is { } move)
            yield return move;
        if (_learning.TakeUnsaved() is { } learning)
            yield return learning;
        foreach (var command in _recommendations.Due(view, round).Concat(ReshardStarts.Due(view, round, Layouts)))
            yield return command;
    }

    /// <summary>Between two rounds: starts the drains and placement moves that have become possible. It plans with the
    /// present placement and the forecasts of the last round, and learns nothing. Before the first round it starts
    /// nothing.</summary>
    public IEnumerable<MetaCommand> Continue(MetaView view, long nowMonotonicMs, long unixMs)
    {
        if (Latest is not { } last)
            return [];
        _policy.Read(view, DefaultPolicy);
        var policy = _learning.Tune(view, _policy.Policy);
        var snapshot = Measure(view, last.Forecasts, policy, nowMonotonicMs, unixMs) with
        {
            Corrections = last.Snapshot.Corrections,
        };
        var decision = last.Decision with
        {
            Recommendations = [.. Planner.Continue(snapshot, unixMs, seed: (ulong)view.Map.Epoch)],
        };
        return RecommendationKeeper.Starts(view, last with { AtMs = unixMs, Snapshot = snapshot, Decision = decision });
    }

    /// <inheritdoc cref="ClusterTelemetry.SaturatedSamples"/>
    public long SaturatedSamples => telemetry.SaturatedSamples;

    /// <summary>Starts the leader transfers that relieve saturated nodes. It changes nothing here, so it may run on any
    /// thread, also during a round.</summary>
    public IEnumerable<MetaCommand> Relieve(MetaView view, long nowMonotonicMs, long unixMs)
    {
        if (Latest is not { } last || snapshots.Refresh(last, view, nowMonotonicMs, unixMs) is not { } second
            || !second.Nodes.Any(node => node.UnservedShare > 0))
            return [];
        var decision = last.Decision with
        {
            Recommendations = [.. Planner.Relieve(second, unixMs, seed: (ulong)view.Map.Epoch)],
        };
        return RecommendationKeeper.Starts(view, last with { AtMs = unixMs, Snapshot = second, Decision = decision });
    }

    /// <summary>Where another node is the controller: forecasts and measures as the controller does.</summary>
    public ForecastRound Follow(MetaView view, long nowMonotonicMs, long unixMs)
    {
        var round = models.Forecast(Read(view), Steps);
        _scaling.Follow(
            view, _policy.Policy.Scaling.Mode,
            () => Measure(view, round, _learning.Tune(view, _policy.Policy), nowMonotonicMs, unixMs), unixMs);
        // Tune has loaded the tuning agent. A new controller must load it again, with the latest learned state.
        _learning.StepDown();
        return round;
    }

    /// <summary>No longer the controller: what was decided here is no longer true.</summary>
    public void StepDown()
    {
        _learning.StepDown();
        (JointUses, EntryNodes, Failures, _tenantRound) = ([], null, RoundFailures.None, TenantRound.None);
        Volatile.Write(ref _latest, null);
        _recommendations.Forget();
        _scaling.Forget();
        _entries.Forget();
        _levels.Forget();
    }

    private ClusterSnapshot Measure(
        MetaView view, ForecastRound round, BalancingPolicy policy, long nowMonotonicMs, long unixMs)
    {
        var forecasts = round.Series.ToDictionary(
            shard => (int)shard.Id.Value, shard => shard.Forecast with { AgeSeconds = AgeOf(shard, unixMs) });
        var (snapshot, entries) = (snapshots.Build(view, forecasts, policy, nowMonotonicMs, unixMs), EntryNodes);
        snapshot = _levels.Complete(snapshot, view, _tenantRound.Outlooks, unixMs);
        return _costs.Refine(snapshot with
        {
            Nodes = [.. snapshot.Nodes.Select(node => _entries.Complete(node, unixMs))],
            Shards = [.. snapshot.Shards.Select(shard => shard with
            {
                Entry = entries?.GetValueOrDefault(shard.Id.Value) ?? default,
                Tenants = _tenantRound.Mixes.GetValueOrDefault(shard.Id.Value, TenantMix.None),
            })],
            KnowsClientZones = entries is not null,
            JointUses = JointUses,
            VetoedShards = RecommendationKeeper.VetoedShards(view, unixMs),
            Kept = RecommendationKeeper.Kept(view, unixMs),
        });
    }

    /// <summary>Time since the last step that the forecast knows.</summary>
    private static double AgeOf(SeriesForecast shard, long unixMs) => Math.Max(0, unixMs - shard.StartUnixMs) / 1000.0;

    /// <summary>Keeps the history and the samples in line with the shards and members.</summary>
    private void FollowMetadata(MetaView view)
    {
        (loads.Map, loads.Origins) = (view.Map, view.Reshards.Origins);
        if (!view.Map.Retired.IsEmpty)
            telemetry.ForgetShards(view.Map.Retired.ContainsKey);
        foreach (var node in telemetry.Nodes().Select(known => known.Utilization.Node).Where(view.Removed.ContainsKey))
            telemetry.Forget(node);
    }

    private SeriesView[] Read(MetaView view)
    {
        _policy.Read(view, DefaultPolicy);
        var shards = view.Map.Shards.Select(shard => shard.Id).Order();
        models.Read(view);
        return [.. series.Read(shards).Select(_policy.WithUsage)];
    }
}

/// <summary>What the controller saw and decided last; immutable, for the API and for people.</summary>
public sealed record ControllerRound(
    long AtMs, ClusterSnapshot Snapshot, Decision Decision, ForecastRound Forecasts)
{
    public required ModelReport Models { get; init; }

    /// <summary>Null if scaling is off.</summary>
    public ScaleOutlook? Scaling { get; init; }

    public ImmutableArray<TenantOutlook> Tenants { get; init; } = [];

    /// <summary>The past of each resource of each node, since this node became the controller.</summary>
    public IReadOnlyDictionary<(NodeId, Resource), OutlookRecord> Records { get; init; } =
        ImmutableDictionary<(NodeId, Resource), OutlookRecord>.Empty;

    /// <summary>The outlooks as every view shows them; see <see cref="ForecastReach"/>.</summary>
    public OverloadOutlook[] ShownOutlooks()
    {
        var reach = ForecastReach.Seconds(Snapshot.Shards, Snapshot.Policy);
        return [.. Decision.Outlooks.Select(outlook => outlook.Within(reach, AtMs))];
    }

    public QuantileForecast? ForecastOf(int shard) =>
        Forecasts.Series.FirstOrDefault(series => series.Id.Value == shard)?.Forecast;
}
