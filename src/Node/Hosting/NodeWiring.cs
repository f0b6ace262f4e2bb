using Microsoft.Extensions.Logging;
using ShardStore.Node.Control.Balancing;
using ShardStore.Raft;

namespace ShardStore.Node.Hosting;

/// <summary>Lets a node's parts hear of each other.</summary>
/// <param name="node">All its parts.</param>
/// <param name="logger">Of the node.</param>
/// <param name="isWarm">Whether what happens now is news: a start elects leaders and compiles.</param>
internal sealed class NodeWiring(NodeRuntime node, ILogger logger, Func<bool> isWarm)
{
    private readonly Lock _conflictGate = new();

    private NodeCore Core => node.Core;

    public void Connect()
    {
        new HistoryLoader(Core.Meta.Machine, node.Loads, node.Clock).RunOn(Core.Hosts.First);
        ConnectGuard(node.Guard);
        Core.Hosts.First.Ticked += node.Origin.Tick;
        node.Loops.SlowTurn += (watch, cost) => ControllerLog.TurnSlow(
            logger, isWarm() ? LogLevel.Warning : LogLevel.Debug, watch.LastMicros / 1000, cost.CpuMicros / 1000,
            cost.PausedMicros / 1000, cost.CompilingMicros / 1000, watch.SlowestPartMicros / 1000, watch.SlowestPart);
        foreach (var loop in Core.Loops)
            Connect(loop);
    }

    private void Connect(LoopCore loop)
    {
        // A start elects a leader for each shard: only later changes are news.
        loop.Host.LeadershipChanged += group => ControllerLog.RoleChanged(
            logger, isWarm() && group.Raft.Role == RaftRole.Leader ? LogLevel.Information : LogLevel.Debug, group.Id,
            group.Raft.Role.ToString(), group.Raft.Term.Value);
        loop.Host.BackgroundFailed += (group, doing, failure) =>
            ControllerLog.BackgroundFailed(logger, group.Id, doing, failure);
        loop.Scrub.FoundDamage += what => ControllerLog.DamageFound(logger, what);
        loop.Scrub.RepairedDamage += what => ControllerLog.DamageRepaired(logger, what);
    }

    private void ConnectGuard(ClusterGuard guard)
    {
        Core.Bootstrap.MayCreate = () => guard.MayBootstrap
            && (Core.Bootstrap.IsForced || !guard.Silent.Union(Core.Bootstrap.Awaited).Any());
        guard.Changed += () => FollowConflict(guard);
        FollowConflict(guard);
    }

    private void FollowConflict(ClusterGuard guard)
    {
        lock (_conflictGate)
            node.Resp.State.SetSuspended(guard.Conflict is { IsSuspended: true });
        if (guard.Conflict is { } conflict)
            ControllerLog.ClusterConflict(logger, conflict.Text);
    }
}
