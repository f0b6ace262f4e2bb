using ShardStore.Balancer.Simulation;
using Xunit;

namespace ShardStore.Balancer.Tests.Simulation;

/// <summary>Daily jobs that do not change the request rate. A day is compressed to four hours, and the third and the
/// fourth day are scored.</summary>
public sealed class DailyChangeTests(ITestOutputHelper output)
{
    private const int DaySteps = 48;

    [Fact]
    public void Large_writes_at_a_constant_rate_are_foreseen_from_the_third_day() =>
        AssertForeseen(DailyChanges.RulesForLargeWrites(SimulationRuns.Rules), DailyChanges.LargeWrites);

    [Fact]
    public void Queues_move_before_they_fill_a_disk() =>
        AssertForeseen(SimulationRuns.Rules with { SizeSpread = 0.2, ShardBytes = 2e8 }, DailyChanges.Queues);

    private void AssertForeseen(
        ClusterRules rules, Func<ClusterDesign, DemandTable, (ClusterDesign, ShardChanges)> change)
    {
        float[][] points = [.. Enumerable.Repeat(Enumerable.Repeat(1000f, (4 * DaySteps) + 1).ToArray(), 30)];
        var flat = ClusterDraw.Scale(
            new DemandTable("flat", points, 2 * DaySteps, 300) { SeasonSteps = DaySteps, Jitter = 0.03 }, rules);
        var (ratesOnly, forecast, oracle) = (0.0, 0.0, 0.0);
        for (var seed = 1UL; seed <= 3; seed++)
        {
            var (design, changes) = change(ClusterDraw.Of(flat, rules, seed), flat);
            SimulatedCluster[] cluster = [new(design, BalancingPolicy.Default, [])];
            var demand = flat.With(changes);
            ratesOnly += Breach(new(demand, cluster, [SimulatedStrategy.Predictive]) { ForecastsLevels = false });
            forecast += Breach(new(demand, cluster, [SimulatedStrategy.Predictive]));
            oracle += Breach(new(demand, cluster, [SimulatedStrategy.Oracle]));
        }

        output.WriteLine($"seconds over a limit: rates only {ratesOnly}, forecast {forecast}, oracle {oracle}");
        Assert.True(ratesOnly > 0 && forecast <= 0.3 * ratesOnly);
    }

    private static double Breach(SimulationRun run) => SimulationRuns.Run(run)[0].Score.BreachSeconds;
}
