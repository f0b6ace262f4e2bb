using ShardStore.Balancer.Simulation;
using Xunit;

namespace ShardStore.Balancer.Tests.Simulation;

/// <summary>A day in which the first node differs from the others.</summary>
public class UnequalNodeTests
{
    private const int Shards = 42;

    [Fact]
    public void The_peak_of_a_node_that_all_clients_enter_through_is_forecast_and_blamed_on_forwarding()
    {
        // Nothing moves, so that each forecast can be compared with what comes an hour later.
        var policy = BalancingPolicy.Default with { PinnedShards = [.. Enumerable.Range(1, Shards)] };
        var ticks = Run("one-entry", policy, out _);
        Assert.True(ticks.Max(tick => Cpu(tick.Snapshot)) > 1);

        var hours = Enumerable.Range(0, (ticks.Count / 12) - 1).Select(hour => 12 * hour).ToArray();
        Assert.All(hours, tick => Assert.InRange(Error(tick, snapshot => snapshot), 0, 0.15));
        var seen = hours.Average(tick => Error(tick, snapshot => snapshot));
        var blind = hours.Average(tick => Error(tick, Blind));
        Assert.True(seen < 0.6 * blind, $"{seen} with the entry load, {blind} without");

        var before = ticks[ticks.FindLastIndex(tick => Cpu(tick.Snapshot) < 0.78)];
        var advice = Assert.Single(Planner.Decide(before.Snapshot, before.NowMs, 1).Advice);
        Assert.Equal(AdviceKind.SpreadClients, advice.Kind);
        Assert.Contains("forwarding", advice.Text, StringComparison.Ordinal);

        double Error(int tick, Func<ClusterSnapshot, ClusterSnapshot> change) => Math.Abs(
            (Planner.Decide(change(ticks[tick].Snapshot), ticks[tick].NowMs, 1).Outlooks[0].Median[^1]
                / Cpu(ticks[tick + 12].Snapshot)) - 1);

        static double Cpu(ClusterSnapshot snapshot) => snapshot.Nodes[0].Utilization.Cpu;

        static ClusterSnapshot Blind(ClusterSnapshot snapshot) => snapshot with
        {
            Nodes = [.. snapshot.Nodes.Select(node => node with { Entry = default, BackgroundCores = null })],
        };
    }

    [Fact]
    public void A_node_that_is_half_as_fast_ends_with_about_half_the_leaders_load_and_no_move_is_reversed()
    {
        var last = Run("slow-node", BalancingPolicy.Default, out var score)[^1].Snapshot;

        Assert.InRange(last.Nodes[0].Speed, 0.5, 0.6);
        Assert.All(last.Nodes.Skip(1), node => Assert.Equal(1, node.Speed));
        var led = last.Nodes.Select(node => last.Shards.Where(shard => shard.Leader == node.Id)
            .Sum(shard => shard.AttributedCpuCores!.Value)).ToArray();
        Assert.InRange(led[0] / led.Skip(1).Average(), 0.3, 0.7);
        Assert.Equal(0, score.Reversals);
    }

    /// <summary>Returns what the predictive balancer has seen, every five minutes.</summary>
    private static List<(ClusterSnapshot Snapshot, long NowMs)> Run(
        string scenario, BalancingPolicy policy, out SimulationScore score)
    {
        var made = SimulationRuns.Case(scenario, seed: 1, SimulationRuns.Rules with { Load = 0.4 }, Shards);
        var ticks = new List<(ClusterSnapshot, long)>();
        var lane = new SimulationLane(made.Clusters[0] with { Policy = policy }, SimulatedStrategy.Predictive, null)
        {
            Deciding = (snapshot, nowMs) => ticks.Add((snapshot, nowMs)),
        };
        score = SimulationRuns.Run(new SimulationRun(made.Demand.WithTicksOf(300), [lane]))[0].Score;
        return ticks;
    }
}
