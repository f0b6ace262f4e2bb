using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;

namespace ShardStore.Node.Control.Scaling;

/// <summary>What the controller does next. It calls the provider only after the change is committed.</summary>
internal sealed record ScaleStep(SetScaling? Change = null, bool CallsProvider = false, string? WaitsBecause = null);

/// <summary>The waits that the policy does not set.</summary>
internal sealed record ScaleTiming
{
    public long PauseMs { get; init; } = 1_000;
    public long BackoffMsMin { get; init; } = 5_000;
    public long BackoffMsMax { get; init; } = 600_000;

    /// <summary>The pause after a drain that stalled, or that an operator stopped.</summary>
    public long KeepMs { get; init; } = 3_600_000;

    /// <summary>How long a call that stops nodes may keep another node from joining, if it can be canceled.</summary>
    public long JoinWaitMs { get; init; } = 30_000;
}

/// <summary>
/// The state machine of a scale operation, as a pure function of the metadata:
/// Starting, then Filling, adds nodes. Draining, then Stopping, removes one.
/// A failed start also goes through Stopping. No further nodes are requested until the provider has confirmed that
/// stage, so nodes that never join cannot accumulate beyond the policy's limit.
/// </summary>
/// <param name="view">The current metadata.</param>
/// <param name="rules">Of the current policy.</param>
/// <param name="plan">Null unless the last plan is based on this metadata.</param>
/// <param name="conditions">The obstacles.</param>
/// <param name="nowMs">Unix milliseconds.</param>
internal sealed class ScaleSteps(
    MetaView view, ScalingRules rules, ScaleOutlook? plan, ScaleConditions conditions, long nowMs)
{
    /// <summary>Covers the time from a decision until its call begins.</summary>
    private const long ClosedMarginMs = 30_000;

    private static readonly ScaleStep s_nothing = new();

    private readonly ScalingRecord _record = view.Scaling;

    public ScaleTiming Timing { get; init; } = new();

    private int Members => view.Nodes.Length;

    /// <summary>While the load is unknown, only the limits of the policy can change the size.</summary>
    private int? Wanted => plan is null ? null
        : plan.IsCalibrated || plan.Target.Nodes > plan.Input.Nodes || plan.Target.Nodes >= rules.Ceiling
            ? plan.Target.Nodes + plan.Unusable
        : null;

    private int? Allowed => Wanted is { } wanted ? Math.Min(wanted, rules.Ceiling) : null;

    private ScalingRecord Healthy => _record with { Problem = null, Failures = 0, RetryAtMs = 0 };

    /// <summary>No further node can relieve the load if a node is left over although none has two replicas. An empty
    /// node alone does not prove that, because it may be in the wrong zone.</summary>
    private bool LacksShards => plan is { Target.Load: > 0, Unusable: 0 }
        && view.Nodes.Any(node => !node.Draining && ReplicasOn(at => at == node.Number) == 0)
        && view.Nodes.All(node => ReplicasOn(at => at == node.Number) <= 1);

    public ScaleStep Next() => _record.Operation switch
    {
        not null when rules.Mode != ScalingMode.Automatic => Cancel(Healthy, "the mode is no longer automatic"),
        { Stage: ScaleStage.Starting } operation => WhileStarting(operation),
        { Stage: ScaleStage.Filling } operation => WhileFilling(operation),
        { Stage: ScaleStage.Draining } operation => WhileDraining(operation),
        { } operation => nowMs < _record.RetryAtMs ? s_nothing : Call(operation with
        {
            ClosedUntilMs = nowMs + (long)(1000 * rules.ProviderTimeoutSeconds) + ClosedMarginMs,
        }),
        _ => WhileIdle(),
    };

    /// <summary>Records the outcome of a call. <paramref name="failure"/> is null if it succeeded. A failed
    /// call may not have superseded that of an earlier controller, so nodes keep waiting for that one.</summary>
    public ScaleStep AfterCall(string? failure, long earlierClosedUntilMs = 0) => _record.Operation! switch
    {
        var operation when failure is not null => FailAndStop(operation, failure, earlierClosedUntilMs),
        { Stage: ScaleStage.Starting } operation => Continue(operation with { IsRequested = true, ProgressMs = nowMs }),
        { NodeName: null } => Set(_record with { Operation = null }),
        _ => Finish(Healthy),
    };

    private ScaleStep WhileIdle()
    {
        var isAutomatic = rules.Mode == ScalingMode.Automatic;
        var isSettled = Allowed == Members || (Allowed > Members && LacksShards);
        if (_record.Problem is not null && (!isAutomatic || (isSettled && nowMs >= _record.RetryAtMs)))
            return Set(Healthy);
        if (!isAutomatic)
            return s_nothing;
        if (Allowed > Members && nowMs >= _record.RetryAtMs)
        {
            var obstacle = conditions.AgainstGrowth
                ?? (LacksShards ? "each replica already has a node of its own, so a shard must be split first" : null);
            return obstacle is null ? Start(view.Nodes.Max(node => node.Number)) : new(WaitsBecause: obstacle);
        }
        return Wanted < Members ? Drain() : s_nothing;
    }

    private ScaleStep Start(int lastOldNode)
    {
        var operation = Begin(ScaleStage.Starting, Allowed!.Value) with
        {
            Node = lastOldNode,
            FillSeconds = plan!.FillEstimateSeconds,
        };
        return Set(_record with { Operation = operation }, Event(EventTypes.ScaleOutStarted, operation));
    }

    private ScaleStep Drain()
    {
        var obstacle = conditions.Fault ?? conditions.Doubt ?? conditions.AgainstDrain
            ?? (nowMs < _record.KeepUntilMs ? "the last drain did not finish" : null);
        if (obstacle is not null || conditions.Leaver is not { } node)
            return new ScaleStep(WaitsBecause: obstacle);
        var operation = Begin(ScaleStage.Draining, Members - 1) with { Node = node.Number, NodeName = node.Name };
        return Set(_record with { Operation = operation }, Event(EventTypes.ScaleInStarted, operation));
    }

    private ScaleStep WhileStarting(ScaleOperation operation)
    {
        if (Members >= operation.Nodes)
        {
            return Set(Healthy with
            {
                Operation = Enter(operation, ScaleStage.Filling),
                StartupSeconds = Blend(_record.StartupSeconds, SecondsIn(operation)),
            });
        }
        if (operation.Nodes > rules.Ceiling)
            return Continue(Enter(operation, ScaleStage.Stopping) with { Nodes = Members });
        if (!operation.IsRequested)
            return Call(operation);
        if (IsStalled(operation))
        {
            return FailAndStop(operation, $"{operation.Nodes - Members} of the requested nodes did not join within "
                + $"{rules.ProgressTimeoutSeconds:0} s");
        }
        return Allowed > operation.Nodes ? Start(operation.Node) : s_nothing;
    }

    private ScaleStep WhileFilling(ScaleOperation operation)
    {
        var empty = view.Nodes.FirstOrDefault(
            node => node.Number > operation.Node && ReplicasOn(at => at == node.Number) == 0);
        if (plan is not null && empty is null && conditions.IsEven)
        {
            var factor = SecondsIn(operation) / operation.FillSeconds;
            return Finish(_record with { FillFactor = Blend(_record.FillFactor, factor) });
        }
        if (Allowed > Members && conditions.AgainstGrowth is null)
            return Start(operation.Node);
        if (Wanted < Members)
            return Finish(_record);
        return Progress(operation, ReplicasOn(node => node > operation.Node))
            ?? (IsStalled(operation) ? Finish(_record) : s_nothing);
    }

    private ScaleStep WhileDraining(ScaleOperation operation)
    {
        var paused = _record with { Operation = null, KeepUntilMs = nowMs + Timing.KeepMs };
        if (view.Nodes.FirstOrDefault(member => member.Number == operation.Node) is not { } node)
            return Continue(Enter(operation, ScaleStage.Stopping));
        if (!node.Draining)
            return Cancel(paused, $"an operator stopped the drain of {node.Name}");
        if ((conditions.Fault ?? (Wanted >= Members ? plan!.Target.Reason : null)) is { } reason)
            return Cancel(_record, reason);
        var replicas = ReplicasOn(number => number == node.Number);
        if (replicas == 0 && Wanted is not null && conditions.Doubt is null && IsDispensable(node.Number))
            return Continue(Enter(operation, ScaleStage.Stopping));
        return Progress(operation, replicas) ?? (IsStalled(operation)
            ? Fail(paused, $"the drain of {node.Name} made no progress for {rules.ProgressTimeoutSeconds:0} s")
            : new ScaleStep(WaitsBecause: conditions.Doubt));
    }

    /// <summary>A removed node is disconnected at once, so the metadata must have a majority and a leader without
    /// it.</summary>
    private bool IsDispensable(int node) => view.LeaderNode != node
        && !view.Active.Any(move => move.From == node || move.To == node)
        && view.Nodes.Count(other => other.Number != node && view.Voters.Contains(other.Number))
            > view.Voters.Count / 2;

    /// <summary>A plan is void once the record changes, so progress is recorded only as often as the timeout
    /// requires.</summary>
    private ScaleStep? Progress(ScaleOperation operation, int replicas) =>
        replicas != operation.Replicas && nowMs - operation.ProgressMs > 250 * rules.ProgressTimeoutSeconds
            ? Continue(operation with { Replicas = replicas, ProgressMs = nowMs })
            : null;

    private bool IsStalled(ScaleOperation operation) =>
        nowMs - operation.ProgressMs > 1000 * rules.ProgressTimeoutSeconds;

    private int ReplicasOn(Func<int, bool> isCounted) =>
        view.Shards.Sum(shard => shard.Replicas.Count(replica => isCounted(replica.Node)))
        + (view.Role.Standby?.Shards.Sum(shard => shard.Nodes.Count(isCounted)) ?? 0);

    private double SecondsIn(ScaleOperation operation) => Math.Max(0, nowMs - operation.StageSinceMs) / 1000.0;

    private static double Blend(double? known, double measured) => ((known ?? measured) + measured) / 2;

    private ScaleOperation Begin(ScaleStage stage, int nodes) =>
        new(_record.Version + 1, stage, nodes, plan!.Target.Reason, nowMs) { ProgressMs = nowMs };

    private ScaleOperation Enter(ScaleOperation operation, ScaleStage stage) =>
        operation with { Stage = stage, StageSinceMs = nowMs, ProgressMs = nowMs, ClosedUntilMs = 0 };

    private ScaleStep FailAndStop(ScaleOperation operation, string problem, long closedUntilMs = 0) => Fail(
        _record with
        {
            Operation = Enter(operation, ScaleStage.Stopping) with { Nodes = Members, ClosedUntilMs = closedUntilMs },
            RetryAtMs = nowMs + Math.Min(Timing.BackoffMsMin << Math.Min(_record.Failures, 16), Timing.BackoffMsMax),
        },
        problem);

    private ScaleStep Fail(ScalingRecord record, string problem) => Set(
        record with { Problem = problem, Failures = record.Failures + 1 },
        new EventFields(EventTypes.ScalingFailed) { Detail = problem });

    private ScaleStep Cancel(ScalingRecord record, string reason) =>
        Set(record with { Operation = null }, new EventFields(EventTypes.ScalingCanceled) { Detail = reason });

    private ScaleStep Finish(ScalingRecord record) =>
        Set(record with { Operation = null }, new EventFields(EventTypes.ScalingDone) { Count = Members });

    private ScaleStep Call(ScaleOperation operation) => Continue(operation) with { CallsProvider = true };

    private ScaleStep Continue(ScaleOperation operation) => Set(_record with { Operation = operation });

    private ScaleStep Set(ScalingRecord record, EventFields? happened = null) =>
        new(new SetScaling(_record.Version, record with { Version = _record.Version + 1 }, happened));

    private EventFields Event(string type, ScaleOperation operation) => new(type)
    {
        Node = operation.NodeName,
        Count = operation.Nodes,
        PreviousCount = Members,
        Detail = operation.Reason,
    };
}
