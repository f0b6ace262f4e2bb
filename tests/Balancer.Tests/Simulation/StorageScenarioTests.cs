using ShardStore.Balancer.Simulation;
using Xunit;

namespace ShardStore.Balancer.Tests.Simulation;

/// <summary>Each scenario runs without a balancer, which shows the problem, and with one.</summary>
public class StorageScenarioTests(ITestOutputHelper output)
{
    /// <summary>So little CPU is used that only storage can be over a limit.</summary>
    private static readonly ClusterRules s_rules = new() { Nodes = 5, Load = 0.3 };

    [Theory]
    [InlineData("maxmemory")]
    [InlineData("mixed-disks")]
    public void No_node_is_full_until_the_cluster_is_80_percent_full(string scenario)
    {
        var made = SimulationRuns.Case(scenario, seed: 1, s_rules with { Nodes = 8 }, shards: 48);
        var (lanes, fullest) = (Lanes(made), new double[2]);

        SimulationRuns.Run(new SimulationRun(made.Demand.WithTicksOf(300), lanes), () =>
        {
            for (var lane = 0; lane < lanes.Length; lane++)
                fullest[lane] = Math.Max(fullest[lane], Fullest(made.Clusters[0].Design, lanes[lane].Placement));
        });

        output.WriteLine($"fullest node: {fullest[0]:P0} without, {fullest[1]:P0} with {lanes[1].Finish()}");
        Assert.True(fullest[0] > 0.9, $"{fullest[0]}");
        Assert.InRange(fullest[1], 0.8, 0.9);
        Assert.Equal(0, lanes[1].Moves.Reversals);
    }

    [Theory]
    [InlineData("cache")]
    [InlineData("disk-reads")]
    public void A_node_is_relieved_of_evictions_and_disk_reads(string scenario)
    {
        var made = SimulationRuns.Case(scenario, seed: 1, s_rules);

        var results = SimulationRuns.Run(new SimulationRun(made.Demand.WithTicksOf(300), Lanes(made)));

        var (off, on) = (results[0].Score, results[1].Score);
        output.WriteLine($"{off}\n{on}");
        Assert.True(off.BreachSeconds >= 80_000 && on.BreachSeconds < 0.1 * off.BreachSeconds, $"{off}\n{on}");
        Assert.Equal(0, on.Reversals);
    }

    [Fact]
    public void Leaders_leave_a_slow_disk_within_30_seconds_and_return_and_checkpoints_move_none()
    {
        const int healthySteps = 12;
        var points = Enumerable.Repeat(100f, healthySteps + 6).ToArray();
        var flat = new DemandTable("flat", [.. Enumerable.Repeat(points, 20)], 1, 300);
        var demand = ClusterDraw.Scale(flat, s_rules).WithTicksOf(10);
        var cluster = new SimulatedCluster(ClusterDraw.Of(demand, s_rules, 1), BalancingPolicy.Default,
        [
            new ClusterEvent(healthySteps + 2, ClusterEventKind.SlowDisk, 1),
            new ClusterEvent(healthySteps + 3, ClusterEventKind.DiskRecovers, 1),
        ]);
        var (lanes, marked) = (Lanes(new SimulationCase(demand, [cluster], [1])), new List<long>());
        lanes[1].Moves.Started += row => marked.AddRange(row.Cause == MoveCause.SlowDisk ? [row.ExecuteAtMs] : []);

        var results = SimulationRuns.Run(new SimulationRun(demand, lanes));

        var slowMs = demand.TickMs((healthySteps + 2) * demand.TicksPerStep);
        output.WriteLine($"{results[1].Score}");
        Assert.Equal(300, results[0].Score.BreachSeconds);
        Assert.InRange(results[1].Score.BreachSeconds, 1, 30);
        Assert.All(marked, ms => Assert.InRange(ms, slowMs, slowMs + 30_000));
        Assert.Equal(4, Enumerable.Range(0, 20).Count(shard => lanes[1].Placement.Leader(shard) == 1));
    }

    private static SimulationLane[] Lanes(SimulationCase made) =>
    [
        new(made.Clusters[0], SimulatedStrategy.Off, null), new(made.Clusters[0], SimulatedStrategy.Predictive, null),
    ];

    private static double Fullest(ClusterDesign design, SimulatedPlacement placement) => design.Capacities
        .Select((room, node) => Enumerable.Range(0, placement.Shards)
            .Where(shard => placement.Replicas(shard).Any(replica => replica.Node.Value == node + 1))
            .Sum(shard => placement.Traits(shard).SizeBytes) / (room.DiskBytes + room.MaxMemoryBytes)).Max();
}
