using ShardStore.Simulation.Backups;
using ShardStore.Simulation.Checks;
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
