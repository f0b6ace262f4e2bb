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
        var failures = Enumerable.Range(1, seeds).Select(seed => Run(new SimulatedWorld(seed), totals)).ToArray();
        Assert.True(failures.All(failure => failure is null), string.Join("\n\n", failures.OfType<string>()));
        if (seeds == FullSeeds)
            Assert.Empty(ArchivePlan.RequiredCounts.Where(name => totals[name] == 0).ToArray());
    }

    private static string? Run(SimulatedWorld world, RunCounters totals)
    {
        var failure = Record.Exception(() => Run(world));
        totals.Add(world.Counters);
        return failure is null ? null : $"seed {world.Seed}: {failure}\n{string.Join('\n', world.LastLines)}";
    }

    private static void Run(SimulatedWorld world)
    {
        var cluster = new SimulatedCluster(world, ClusterShape.Draw(world.Random));
        var (archive, convergence) = (new ArchivePlan(cluster), new Convergence(cluster));
        foreach (var node in cluster.Nodes)
            node.Start();
        archive.Start(withFaults: true);
        world.Events.RunUntil(world.Random.Next(3_000_000, 8_000_000));
        archive.Heal();
        for (; convergence.Missing() is { } missing; world.Events.RunUntil(world.NowMicros + 100_000))
            Assert.True(world.NowMicros < 60_000_000, missing);
        archive.Check(SimulatedClock.TrueMs(world) - 1_500);
        new DisasterPlan(cluster, archive).Run(withReshards: world.Chance(0.5));
    }
}
