using ShardStore.Balancer;
using ShardStore.Balancer.Scaling;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Scaling;

/// <summary>Chooses the next of the <see cref="ScaleSteps"/> from the last round and from what this controller has
/// observed. It is not thread-safe.</summary>
internal sealed class ScaleDecider(ClusterTelemetry telemetry, IScaleProvider? provider, ScaleTiming timing)
{
    // Only executed requests count as demand, so a cluster that rejects many looks idle.
    private const double ErrorShareMax = 0.05;
    private const double ErrorsPerSecondMax = 10;

    /// <summary>The last time at which the measured load could not be trusted. Null while another node is the
    /// controller.</summary>
    private (long AtMs, string Cause)? _disturbance;
    private (long AtMs, int Nodes) _recommended;

    public IScaleProvider? Provider => provider;

    public ScaleTiming Timing => timing;

    /// <param name="round">Null while another node is the controller.</param>
    public void Observe(ControllerRound? round)
    {
        if (round is null)
            _disturbance = null;
        else if (_disturbance is null)
            (_disturbance, _recommended) = ((round.AtMs, "the controller changed"), (round.AtMs, 0));
    }

    /// <summary>All nodes are asked for their release before one of them leaves. The question also finds a failed node
    /// long before it counts as down.</summary>
    public IEnumerable<int> NodesToAsk(MetaView view, ControllerRound round) =>
        round.Snapshot.Policy.Scaling.Mode == ScalingMode.Automatic && provider is not null
        && (view.Scaling.Operation?.Stage == ScaleStage.Draining
            || PlanOf(view, round)?.Target.Nodes < view.Nodes.Length)
            ? view.Nodes.Select(node => node.Number)
            : [];

    /// <summary>There is a release for each of the <see cref="NodesToAsk"/>, or null if it did not answer.</summary>
    public ScaleStep Next(MetaView view, ControllerRound round, NodeRelease?[] releases, long nowMs)
    {
        var (rules, conditions) = (round.Snapshot.Policy.Scaling, new ScaleConditions());
        if (rules.Mode == ScalingMode.Automatic)
        {
            if (provider is null)
                return new ScaleStep(WaitsBecause: $"the controller has no provider; {ScaleProviders.Advice}");
            conditions = WithHistory(ScaleConditions.Of(view, round, provider.Stoppable(view.Nodes)), view, round);
            if (releases.Length > 0)
                conditions = WithReleases(conditions, view, releases);
        }
        return new ScaleSteps(view, rules, PlanOf(view, round), conditions, nowMs) { Timing = timing }.Next();
    }

    /// <summary>In the recommend mode, the event that announces a new size.</summary>
    public RecordEvent? Recommend(ControllerRound round)
    {
        if (round is not { Scaling: { IsCalibrated: true } plan, Snapshot.Policy.Scaling.Mode: ScalingMode.Recommend }
            || plan.Target.Nodes == (_recommended.Nodes > 0 ? _recommended.Nodes : plan.Input.Nodes)
            || plan.AtMs - _recommended.AtMs < 1000 * ScalePlanner.LookBackSeconds(plan.Input.Policy))
            return null;
        _recommended = (plan.AtMs, plan.Target.Nodes);
        return RecordEvent.Of(new EventFields(EventTypes.ScalingRecommended)
        {
            Count = plan.Target.Nodes,
            PreviousCount = plan.Input.Nodes,
            Detail = plan.Target.Reason,
        });
    }

    private static ScaleOutlook? PlanOf(MetaView view, ControllerRound round) =>
        round.Scaling?.Version == view.Scaling.Version && round.Snapshot.Nodes.Length == view.Nodes.Length
            ? round.Scaling
            : null;

    private ScaleConditions WithHistory(ScaleConditions conditions, MetaView view, ControllerRound round)
    {
        var loads = view.Nodes.Select(node => telemetry.Node(node.Number)?.Utilization ?? default).ToArray();
        var fault = conditions.Fault
            ?? (loads.Any(load => load.IsDamaged || load.IsDiskLow) ? "a node has a full disk or corrupt data" : null);
        var errorsMax = Math.Max(ErrorsPerSecondMax, ErrorShareMax * loads.Sum(load => load.OpsPerSecond));
        if (fault is not null)
            _disturbance = (round.AtMs, "a node was unavailable");
        else if (loads.Sum(load => load.ErrorsPerSecond) > errorsMax)
            _disturbance = (round.AtMs, "requests were rejected");
        var restart = view.Events.LastOrDefault(happened => happened.Kind == EventKinds.Restart);
        if (restart?.AtMs > _disturbance!.Value.AtMs)
            _disturbance = (restart.AtMs, "a node restarted");
        var (atMs, cause) = _disturbance.Value;
        var calm = ScalePlanner.LookBackSeconds(round.Snapshot.Policy);
        return conditions with
        {
            Fault = fault,
            AgainstDrain = conditions.AgainstDrain
                ?? (round.AtMs - atMs < 1000 * calm ? $"{cause} within the last {calm:0} s" : null),
        };
    }

    private static ScaleConditions WithReleases(ScaleConditions conditions, MetaView view, NodeRelease?[] releases)
    {
        var isUpgrading = view.FinalizedLevel < CommandLevel.Current
            || releases.Any(release => release is not null && release.Version != NodeRelease.Own.Version);
        var silent = Array.IndexOf(releases, null);
        return conditions with
        {
            Fault = conditions.Fault ?? (isUpgrading ? "an upgrade is in progress" : null),
            Doubt = silent < 0 ? null : $"{view.Nodes[silent].Name} does not answer",
        };
    }
}
