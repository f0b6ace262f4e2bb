using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Faults;

/// <summary>Injects faults between the seal of a shard and the first checkpoints of its successors. That takes only a
/// few milliseconds, and a split or merge can no longer be cancelled then. A probe keeps one key busy meanwhile.
/// </summary>
public sealed class CutoverPlay(SimulatedCluster cluster, KeyProbe probe) : Play(cluster)
{
    private readonly HashSet<(long Reshard, Moment Moment)> _seen = [];

    private enum Moment { Committed, Sealed, Opened, Retiring }

    public override void OnTurn(SimulatedNode node)
    {
        if (IsOver || node.Core!.Meta.State.Reshards.Active is not { Stage: >= ReshardStage.Sealing } reshard)
            return;
        Reach(reshard, Moment.Committed, node);
        if (reshard.Parents.Any(parent => node.Group((ulong)parent.Id) is { IsServing: false }))
            Reach(reshard, Moment.Sealed, node);
        if (reshard.Children.Any(child => node.Group((ulong)child.Id) is { IsServing: true }))
            Reach(reshard, Moment.Opened, node);
        if (reshard.Stage == ReshardStage.Retiring)
            Reach(reshard, Moment.Retiring, node);
    }

    /// <summary>May inject a fault, if no node has reached the moment before.</summary>
    private void Reach(ReshardRecord reshard, Moment moment, SimulatedNode node)
    {
        if (!_seen.Add((reshard.Id, moment)))
            return;
        if (moment == Moment.Committed)
            Probe(reshard, node);
        if (World.Chance(0.2))
        {
            var victim = World.Chance(0.5) ? node : Cluster.Node(Cluster.RandomNode());
            World.Events.After(World.Between(0, World.Chance(0.5) ? 3_000 : 60_000), () => Strike(victim, moment));
        }
    }

    private void Probe(ReshardRecord reshard, SimulatedNode node)
    {
        var parent = reshard.Parents[World.Random.Next(reshard.Parents.Length)].Id;
        if (probe.KeyOf((ulong)parent, node) is not { } key || node.Core!.Routing.Map.Shard(parent) is not { } shard)
            return;
        var fromReplica = World.Chance(0.5);
        probe.WriteAndRead(key, Cluster.RandomNode(),
            [.. shard.Replicas.Select(replica => new KeyProbe.Place(replica.Node, fromReplica, false))]);
    }

    private void Strike(SimulatedNode victim, Moment moment)
    {
        if (IsOver)
            return;
        World.Counters.Count("fault: in the cutover of a split or merge");
        var (kind, micros) = (World.Random.Next(7), World.Between(20_000, 2_500_000));
        World.Note($"fault {kind} of a cutover hits node {victim.Number} for {micros / 1000} ms, after {moment}");
        if (kind == 0)
            CutFromAll(victim.Number, micros);
        else if (kind == 1)
            victim.HoldLoop(micros);
        else if (kind == 2)
            victim.Pause(micros);
        else if (kind == 3)
            Crash(Cluster.Nodes, micros);
        else if (kind == 4 && !Cluster.Alive.Any(node => node.Stores!.IsArmed || node.DamagedStores > 0))
            victim.Stores?.IsArmed = victim.IsAlive;
        else
            Crash([victim], micros);
    }

    private void Crash(IReadOnlyList<SimulatedNode> nodes, long microsMax)
    {
        var losesPower = World.Chance(0.5);
        foreach (var node in nodes)
        {
            node.Crash(losesPower, "in the cutover of a split or merge");
            World.Events.After(World.Between(10_000, microsMax), node.Start);
        }
    }
}
