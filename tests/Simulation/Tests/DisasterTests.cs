using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Recovery;
using ShardStore.Simulation.Backups;
using ShardStore.Simulation.Checks;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>A seed with jobs ends in only one disaster. These runs leave out the other clients, faults and jobs, and
/// cost a fraction of that.</summary>
public sealed class DisasterTests
{
    private const int FullSeeds = 60;

    [Fact]
    public void Backups_and_recoveries_keep_their_promises_although_a_node_fails_in_every_stage()
    {
        var (totals, seeds) = (new RunCounters(), LongTests.Sample(quick: 4, full: FullSeeds));
        RunSeeds(seeds, totals, RunDisaster);
        if (seeds == FullSeeds)
            Assert.Empty(ArchivePlan.RequiredCounts.Where(name => totals[name] == 0).ToArray());
    }

    /// <summary>A new shard soon has a snapshot of its own, so few disasters meet one without it.</summary>
    [LongFact]
    public void Restores_rebuild_new_shards_from_their_parents()
    {
        var totals = new RunCounters();
        RunSeeds(10, totals, world => RunBackup(new(world, ClusterShape.Draw(world.Random)), withReshards: true));
        Assert.InRange(totals["continuous backup: shards rebuilt from their parents"], 1, long.MaxValue);
    }

    /// <summary>The key b is in shard 1 on nodes 1 to 3, which the larger value makes the home. The key a is in shard 2
    /// on nodes 2 to 4. Only the lost nodes have the decision, but the coordinator has heard of it.</summary>
    [Fact]
    public void A_plan_names_a_transaction_whose_commit_is_still_on_its_way_to_a_shard()
    {
        var calm = new CalmCluster(equip: cluster => _ = new ArchivePlan(cluster));
        var (cluster, deaf, leader) = (calm.Cluster, calm.Cluster.Network.Deaf, calm.Cluster.Node(2));
        calm.WaitUntil(() => cluster.Nodes.All(node => node.Core!.Routing.Map.Level == CommandLevel.Current));
        calm.MoveLeader(shard: 1, leader);
        calm.MoveLeader(shard: 2, leader);
        deaf.Add((3, 1));
        new ClientConnection(cluster.Node(4), isStandalone: true).Send(["MSET", "a", "1", "b", "larger"], _ => { });
        calm.World.Events.RunUntil(
            calm.World.NowMicros + 1_000_000,
            () => leader.Group(1)!.Shard!.Commands.Intents.All is [{ IsDecision: true }]);
        deaf.UnionWith([(3, 2), (4, 2)]);
        calm.Run(50_000);
        SimulatedNode[] lost = [cluster.Node(1), leader];
        Array.ForEach(lost, node => node.Retire("lost for good"));
        calm.Run(1_000_000);
        calm.World.Events.After(8_000_000, deaf.Clear);

        var forecast = new RecoveryOperator(cluster, lost) { HasFailures = false }.Recover();

        var found = Assert.Single(forecast.Incomplete);
        Assert.Equal((2, 1), (Assert.Single(found.Applied).Shard, Assert.Single(found.Missing).Shard));
    }

    [Fact]
    public void A_plan_does_not_trust_the_time_of_an_entry_that_a_replaced_leader_may_have_written()
    {
        var calm = new CalmCluster(equip: cluster => _ = new ArchivePlan(cluster));
        var (cluster, survivor) = (calm.Cluster, calm.Cluster.Node(1));
        calm.WaitUntil(() => cluster.Nodes.All(node => node.Core!.Routing.Map.Level == CommandLevel.Current));
        calm.MoveLeader(shard: 1, survivor);
        var (client, shard) = (new ClientConnection(survivor, isStandalone: true), survivor.Group(1)!);
        client.Send(["SET", "b", "committed"], _ => { });
        calm.Run(100_000);
        var committedMs = shard.Machine.ClockMs;
        cluster.Network.Deaf.Add((1, 1));
        client.Send(["SET", "b", "uncommitted"], _ => { });
        calm.Run(50_000);
        Assert.True(shard.Raft.LastIndex > shard.Raft.AppliedIndex);
        SimulatedNode[] lost = [cluster.Node(2), cluster.Node(3)];
        Array.ForEach(lost, node => node.Retire("lost for good"));
        calm.Run(1_000_000);
        cluster.Network.Deaf.Clear();

        var plan = new RecoveryOperator(cluster, lost) { HasFailures = false }.Recover().Plan;

        Assert.Equal(committedMs, plan.LossAfterMs(shard: 1));
    }

    [Fact]
    public void A_node_recovers_a_shard_whose_parent_was_deleted_after_the_plan_was_made()
    {
        var calm = new CalmCluster(replicas: 1);
        var (node, shard) = (calm.NodeOf(calm.Leader!), calm.Leader!);
        var range = node.Core!.Meta.State.Shards[(int)shard.Id].Range();
        var child = new ShardRecovery(range, new(range.Id, shard.Identity.Replica.Value, node.Number), LastMs: 1);
        var parent = child with { Range = range with { Id = 99 }, IsParent = true };

        RecoveryOperator.RestartWith(node, new RecoveryOrder(Metadata: null, [parent, child], new(0, 0)));

        calm.WaitUntil(() => node.IsAlive && node.Group(shard.Id) is { IsReadyLeader: true, Raft.Term.Value: > 1000 });
    }

    private static void RunSeeds(int seeds, RunCounters totals, Action<SimulatedWorld> scene)
    {
        var failures = Enumerable.Range(1, seeds).Select(seed => Run(new(seed), totals, scene)).ToArray();
        Assert.True(failures.All(failure => failure is null), string.Join("\n\n", failures.OfType<string>()));
    }

    private static string? Run(SimulatedWorld world, RunCounters totals, Action<SimulatedWorld> scene)
    {
        var failure = Record.Exception(() => scene(world));
        totals.Add(world.Counters);
        return failure is null ? null : $"seed {world.Seed}: {failure}\n{string.Join('\n', world.LastLines)}";
    }

    private static void RunDisaster(SimulatedWorld world)
    {
        var cluster = new SimulatedCluster(world, ClusterShape.Draw(world.Random));
        new DisasterPlan(cluster, RunBackup(cluster, withReshards: false)).Run(withReshards: world.Chance(0.5));
    }

    private static ArchivePlan RunBackup(SimulatedCluster cluster, bool withReshards)
    {
        var (world, archive, convergence) = (cluster.World, new ArchivePlan(cluster), new Convergence(cluster));
        var reshards = withReshards ? new ReshardPlan(cluster) : null;
        foreach (var node in cluster.Nodes)
            node.Start();
        archive.Start(withFaults: true);
        reshards?.Start();
        world.Events.RunUntil(world.Random.Next(3_000_000, 8_000_000));
        reshards?.Stop();
        archive.Heal();
        for (; convergence.Missing() is { } missing; world.Events.RunUntil(world.NowMicros + 100_000))
            Assert.True(world.NowMicros < 60_000_000, missing);
        archive.Check(SimulatedClock.TrueMs(world) - 1_500);
        return archive;
    }
}
