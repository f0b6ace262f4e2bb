using ShardStore.Balancer.Gains;
using ShardStore.Balancer.Simulation;
using ShardStore.Balancer.Tests.Simulation;
using ShardStore.Tests;
using Xunit;
using Xunit.Abstractions;

namespace ShardStore.Balancer.Tests.Gains;

/// <summary>The ledger sees only the noisy measurements of a balanced cluster. The truth comes from the simulator,
/// which also runs the same demand with balancing off.</summary>
[Trait("Category", Categories.Slow)]
public sealed class GainsEstimateTests(ITestOutputHelper output)
{
    private const double Tolerance = 0.3;

    [Theory]
    [InlineData("crowd-announced", 1)]
    [InlineData("crowd-announced", 2)]
    [InlineData("crowd-surprise", 1)]
    [InlineData("batch", 1)]
    [InlineData("office", 1)]
    [InlineData("hot-wanders", 1)]
    [InlineData("shift", 1)]
    [InlineData("mixed-nodes", 1)]
    public void The_estimate_of_the_avoided_time_agrees_with_a_run_without_balancing(string scenario, int seed)
    {
        var made = SimulationRuns.Case(scenario, seed);
        var cluster = made.Clusters[0];
        var ledger = new OverloadLedger(stepMs: 60_000);
        var moves = new HashSet<FinishedMove>();
        var balanced = new SimulationLane(cluster, SimulatedStrategy.Predictive, timeline: null)
        {
            Deciding = (snapshot, nowMs) =>
            {
                moves.UnionWith(snapshot.RecentMoves);
                ledger.Observe(snapshot, [], moves, nowMs);
            },
        };
        // A score counts the time over the threshold, so this lane counts that over the capacity.
        var whole = cluster.Policy with { Triggers = cluster.Policy.Triggers with { Threshold = 1 } };
        SimulationLane[] lanes =
        [
            balanced, new(cluster, SimulatedStrategy.Off, null),
            new(cluster with { Policy = whole }, SimulatedStrategy.Off, null),
        ];

        var seconds = SimulationRuns.Run(new SimulationRun(made.Demand, lanes))
            .Select(result => result.Score.BreachSeconds).ToArray();

        output.WriteLine($"{string.Join(' ', seconds)}; {ledger.OverLimit}; {ledger.OverCapacity}");
        Assert.True(seconds[1] > seconds[0] + 1800, "balancing has avoided too little for a comparison");
        AssertClose(seconds[1] - seconds[0], ledger.OverLimit.Unmoved - ledger.OverLimit.Measured);
        var (measured, unmoved) = ledger.OverCapacity;
        AssertClose(seconds[2] - measured, unmoved - measured);

        // A few ticks of noise must not fail a run that is hardly ever over its capacity.
        void AssertClose(double truth, double estimate) =>
            Assert.Equal(truth, estimate, Math.Max(Tolerance * Math.Abs(truth), 5 * made.Demand.TickSeconds));
    }
}
