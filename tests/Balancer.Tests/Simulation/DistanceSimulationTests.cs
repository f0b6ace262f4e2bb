using ShardStore.Balancer.Simulation;
using Xunit;

namespace ShardStore.Balancer.Tests.Simulation;

/// <summary>Six nodes in three zones, of which the third is 80 ms away. A day has 96 steps of five minutes.</summary>
public class DistanceSimulationTests(ITestOutputHelper output)
{
    private const int Shards = 12;
    private const int DaySteps = 96;
    private const int HistorySteps = 4 * DaySteps;

    private static readonly ClusterRules s_rules = DistantZones.Rules(SimulationRuns.Rules);

    private static readonly BalancingPolicy s_priced = new()
    {
        Topology = new TopologyRules { PricePerGigabyte = new() { BetweenZones = 0.02, BetweenRegions = 0.09 } },
    };

    [Fact]
    public void With_the_clients_in_one_zone_no_leader_stays_in_the_distant_one()
    {
        var demand = ClusterDraw.Scale(Flat(DaySteps), s_rules);
        var design = DistantZones.LocalClients(ClusterDraw.Of(demand, s_rules, 1), demand);
        var (off, on) = (Lane(design, SimulatedStrategy.Off), Lane(design, SimulatedStrategy.Predictive));

        var scores = SimulationRuns.Run(new SimulationRun(demand, [off, on])).Select(result => result.Score).ToArray();

        output.WriteLine(string.Join('\n', scores.Select(Figures)));
        Assert.Equal((4, 0), (LedIn("z3", design, off), LedIn("z3", design, on)));
        Assert.True(scores[0].WriteDelayMs99 > 80 && scores[1].WriteDelayMs99 < 20);
        Assert.True(scores[1].TrafficCharges < scores[0].TrafficCharges && scores[1].Objective < scores[0].Objective);
        Assert.Equal((0.0, 0, 0), (scores[1].BreachSeconds, scores[1].Moves, scores[1].Reversals));
        Assert.InRange(scores[1].LeaderTransfers, 4, 8);
    }

    [Fact]
    public void Leaders_move_before_each_working_day_and_at_most_twice_a_day()
    {
        var demand = ClusterDraw.Scale(DistantZones.WithWorkingDays(Flat(3 * DaySteps)), s_rules);
        var design = DistantZones.TwoWorkingDays(ClusterDraw.Of(demand, s_rules, 1), demand);
        var (reactive, lane) = (Lane(design, SimulatedStrategy.Reactive), Lane(design, SimulatedStrategy.Predictive));
        var step = demand.Steps - SimulationRun.Rounds(demand);
        var (moves, ready) = (new List<(int Day, ShardId Shard)>(), new List<(int Predictive, int Reactive)>());
        // The moves for a day's first peak may follow the last one of the day before, which ends at 22:00.
        lane.Moves.Started += row => moves.Add(((step + (DaySteps / 8)) / DaySteps, row.Shard));

        var results = SimulationRuns.Run(new SimulationRun(demand, [reactive, lane]), () =>
        {
            // The load rises during the step that begins now.
            step++;
            ready.AddRange(
                from zone in (string[])["z1", "z3"]
                where step > HistorySteps && !DistantZones.IsWorking(zone, step, demand)
                    && DistantZones.IsWorking(zone, step + 1, demand)
                select (LedIn(zone, design, lane), LedIn(zone, design, reactive)));
        });

        output.WriteLine($"{string.Join(' ', ready)}\n{Figures(results[0].Score)}\n{Figures(results[1].Score)}");
        Assert.Equal(Enumerable.Repeat(Shards, 6), ready.Select(led => led.Predictive));
        Assert.All(ready, led => Assert.InRange(led.Reactive, 0, Shards / 2));
        Assert.InRange(moves.CountBy(move => move).Max(count => count.Value), 1, 2);
        Assert.Equal((0.0, 0), (results[1].Score.BreachSeconds, results[1].Score.Moves));
        Assert.True(results[1].Score.Objective < results[0].Score.Objective);
    }

    [Fact]
    public void A_zone_without_room_for_all_leaders_gets_some_and_the_cluster_comes_to_rest()
    {
        var rules = s_rules with { Load = 0.5 };
        var demand = ClusterDraw.Scale(Flat(DaySteps), rules);
        var design = DistantZones.LocalClients(ClusterDraw.Of(demand, rules, 1), demand) with { Entry = null };
        var lane = Lane(design, SimulatedStrategy.Predictive);

        var score = SimulationRuns.Run(new SimulationRun(demand, [lane]))[0].Score;

        output.WriteLine(Figures(score));
        Assert.InRange(LedIn("z3", design, lane), 1, 3);
        Assert.InRange(score.LeaderTransfers, 1, 4);
        Assert.Equal(0, score.BreachSeconds);
    }

    [Fact]
    public void A_uniform_matrix_without_prices_changes_no_score()
    {
        var made = SimulationRuns.Case("day-phases", 1, SimulationRuns.Rules with { Zones = 3 }, shards: 18);
        var (plain, zones) = (made.Clusters[0], made.Clusters[0].Design.Zones.Distinct().ToArray());
        var links = zones.SelectMany(_ => zones, (from, to) => new ZoneLink(from, to, 500, 0));
        var uniform = plain with { Design = plain.Design with { Links = [.. links] } };

        var results = SimulationRuns.Run(
            new SimulationRun(made.Demand, [plain, uniform], [SimulatedStrategy.Predictive]));

        var (before, after) = (results[0].Score, results[1].Score);
        output.WriteLine($"{Figures(before)}\n{Figures(after)}");
        Assert.True(before.LeaderTransfers > 0, "there must be something to decide");
        Assert.Equal(
            before, after with { DelayMs = 0, WriteDelayMs99 = 0, DelayPoints = 0, Objective = before.Objective });
    }

    private static DemandTable Flat(int scoredSteps) => new(
        "flat", [.. Enumerable.Range(20, Shards).Select(ops => Row(ops, scoredSteps))], HistorySteps, 300)
    {
        SeasonSteps = DaySteps,
        Jitter = 0.03,
    };

    private static float[] Row(float ops, int scoredSteps) =>
        [.. Enumerable.Repeat(ops, HistorySteps + scoredSteps + 1)];

    private static SimulationLane Lane(ClusterDesign design, SimulatedStrategy strategy) =>
        new(new SimulatedCluster(design, s_priced, []), strategy, timeline: null);

    private static int LedIn(string zone, ClusterDesign design, SimulationLane lane) =>
        Enumerable.Range(0, Shards).Count(shard => design.Zones[lane.Placement.Leader(shard)] == zone);

    private static string Figures(SimulationScore score) =>
        $"{score.Objective:F0} points, delay {score.DelayMs:F1} ms, write p99 {score.WriteDelayMs99:F1} ms, charges "
        + $"{score.TrafficCharges:F2}, {score.LeaderTransfers} transfers, {score.BreachSeconds} s over";
}
