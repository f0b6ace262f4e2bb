using ShardStore.Balancer.Gains;
using ShardStore.Balancer.Simulation;
using ShardStore.Balancer.Tests.Simulation;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Gains;

/// <summary>The ledger sees only the noisy measurements of a balanced cluster. The truth comes from the simulator,
/// which also runs the same demand with balancing off.</summary>
[Trait("Category", Categories.Slow)]
public sealed class GainsEstimateTests
{
    private const double Tolerance = 0.3;

    /// <summary>The time over capacity is compared for all seeds together. In a single run, one node may stay within a
    /// few percent of its capacity for a whole peak, so that the smallest error decides whether the peak counts.
    /// </summary>
    [Theory]
    [InlineData("crowd-announced")]
    [InlineData("batch")]
    [InlineData("hot-wanders")]
    [InlineData("shift")]
    public void The_estimate_of_the_avoided_time_agrees_with_runs_without_balancing(string scenario)
    {
        var runs = Enumerable.Range(1, 3).Select(seed => Run(SimulationRuns.Case(scenario, seed))).ToArray();

        Assert.All(runs, run => Assert.True(run.Limit.Truth > 3600, "too little was avoided for a comparison"));
        Assert.All(runs, run => Assert.Equal(run.Limit.Truth, run.Limit.Estimate, Tolerance * run.Limit.Truth));
        var truth = runs.Sum(run => run.Capacity.Truth);
        Assert.Equal(truth, runs.Sum(run => run.Capacity.Estimate), Tolerance * truth);
    }

    private static (Avoided Limit, Avoided Capacity) Run(SimulationCase made)
    {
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

        var (limit, capacity) = (ledger.OverLimit, ledger.OverCapacity);
        return (new(seconds[1] - seconds[0], limit.Unmoved - limit.Measured),
            new(seconds[2] - capacity.Measured, capacity.Unmoved - capacity.Measured));
    }

    private readonly record struct Avoided(double Truth, double Estimate);
}
