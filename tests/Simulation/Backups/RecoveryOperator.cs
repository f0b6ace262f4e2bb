using ShardStore.Node;
using ShardStore.Node.Control.Recovery;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Backups;

/// <summary>What `ctl recover plan` shows before anything is changed.</summary>
internal sealed record LossForecast(RecoveryPlan Plan, IncompleteTransaction[] Incomplete, bool IsPartial);

internal enum RecoveryStage
{
    Planning,
    Tracing,
    Applying,
    Rewriting,
}

/// <summary>Plans and applies a recovery at any survivor until no work remains, as `ctl recover` does. Some of the
/// survivors die in the middle of a stage.</summary>
internal sealed class RecoveryOperator(SimulatedCluster cluster, SimulatedNode[] lost)
{
    private const long MicrosMax = 60_000_000;
    private const double FailureChance = 0.15;

    private readonly SimulatedWorld _world = cluster.World;
    private readonly string[] _names = [.. lost.Select(node => node.Name)];
    private string _obstacle = "";

    private delegate void Request<T>(MajorityRecovery recovery, Action<T> done, Action<Exception> failed);

    public bool HasFailures { get; init; } = true;

    /// <summary>The order stays until a start has carried it out completely.</summary>
    public static void RestartWith(SimulatedNode node, RecoveryOrder order)
    {
        var world = node.World;
        var isCut = world.Chance(2 * FailureChance);
        node.BeforeStart = (log, stores) =>
        {
            node.Disk.Moment = (CutMoment)world.Random.Next(3);
            node.Disk.CutAfter(isCut ? world.Random.Next(1, 12) : 0);
            isCut = false;
            try
            {
                var recovery = new ForcedRecovery(log, stores, node.Clock.WallMs);
                recovery.RecoverShards(order);
                if (order.Metadata is { } command)
                    recovery.RecoverMetadata(command, ControlPlaneKind.Builtin);
                node.BeforeStart = node.Disk.IsCut ? node.BeforeStart : null;
            }
            finally
            {
                world.Counters.Count($"recovery: node failed in {RecoveryStage.Rewriting}", node.Disk.IsCut ? 1 : 0);
                node.Disk.CutAfter(0);
            }
        };
        node.Later(world.Between(10_000, 200_000), () =>
        {
            node.Crash(losesPower: false, "it restarts to recover its replicas");
            world.Events.After(world.Between(1_000, 100_000), node.Start);
        });
    }

    public LossForecast Recover()
    {
        LossForecast? forecast = null;
        for (var deadline = _world.NowMicros + MicrosMax; _world.NowMicros < deadline; Pause())
        {
            if (cluster.Node(cluster.RandomNode()) is not { IsAlive: true } node || Plan(node) is not { } plan)
                continue;
            forecast ??= Call<LossForecast>(node, RecoveryStage.Tracing, (recovery, done, failed) =>
                recovery.FindIncomplete(plan, result => done(new(plan, result.Found, result.IsPartial)), failed));
            if (forecast is null)
                continue;
            if (!plan.HasWork && plan.HasLeaders)
                return forecast;
            _obstacle = plan.HasWork ? "work remains" : "a group has no leader";
            if (plan.HasWork)
                Apply(node, plan);
        }
        new Checks.Convergence(cluster).NoteGroups();
        throw new ViolationException($"the recovery does not finish: {_obstacle}");
    }

    private void Pause() => _world.Events.RunUntil(_world.NowMicros + _world.Between(20_000, 400_000));

    private RecoveryPlan? Plan(SimulatedNode node) => Call<RecoveryPlan>(
        node, RecoveryStage.Planning, (recovery, done, failed) => recovery.Plan(_names, done, failed));

    private void Apply(SimulatedNode node, RecoveryPlan plan)
    {
        _world.Note($"node {node.Number} recovers {(plan.Metadata is null ? "" : "the metadata and ")}"
            + string.Join(", ", plan.Shards.Select(shard => $"shard {shard.Range.Id} on node {shard.Replica.Node} "
                + (shard.IsEmpty ? "empty" : $"up to {shard.LastMs}"))));
        _world.Counters.Count("recovery: metadata forced", plan.Metadata is null ? 0 : 1);
        _world.Counters.Count("recovery: empty shards", plan.Shards.Count(shard => shard.IsEmpty));
        _world.Counters.Count("recovery: splits and merges completed", plan.Shards.Count(shard => shard.IsParent));
        Call<RecoveryPlan>(node, RecoveryStage.Applying, (recovery, done, failed) =>
            recovery.Apply(plan, () => done(plan), failed, default));
    }

    /// <summary>Returns null if the request must be repeated.</summary>
    private T? Call<T>(SimulatedNode node, RecoveryStage stage, Request<T> request) where T : class
    {
        var (process, result, failure) = (node.Core, default(T), default(Exception));
        node.OnLoop(core => request(core.Recovery, value => result = value, thrown => failure = thrown));
        if (HasFailures && _world.Chance(FailureChance) && !Await(_world.Between(100, 100_000)))
        {
            _world.Counters.Count($"recovery: node failed in {stage}");
            node.Crash(_world.Chance(0.5), $"the recovery is in {stage}");
            _world.Events.After(_world.Between(20_000, 500_000), node.Start);
        }
        if (!Await(MicrosMax) || failure is not (null or RecoveryException { IsTemporary: true }))
            SimulatedWorld.Fail($"the recovery fails in {stage}: {failure?.ToString() ?? "there is no answer"}");
        _obstacle = failure?.Message ?? _obstacle;
        return result;

        bool IsOver() => result is not null || failure is not null || node.Core is null || node.Core != process;

        bool Await(long micros)
        {
            if (!IsOver())
                _world.Events.RunUntil(_world.NowMicros + micros, IsOver);
            return IsOver();
        }
    }
}
