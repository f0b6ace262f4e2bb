using Xunit;

namespace ShardStore.Balancer.Tests;

public class OverloadOutlookTests
{
    [Fact]
    public void Contributions_and_background_sum_to_the_median_at_the_peak()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var snapshot = RuledCluster.Draw(seed, BalancerMode.Predictive);
            foreach (var outlook in Planner.Decide(snapshot, TestCluster.NowMs, 1).Outlooks)
            {
                var capacity = snapshot.Nodes.Single(node => node.Id == outlook.Node).CapacityCores;
                var sum = outlook.BackgroundCores + outlook.Contributions.Sum(part => part.Cores);
                var step = (int)Math.Round((outlook.PeakMs - TestCluster.NowMs) / 1000.0 / outlook.StepSeconds);
                var median = step == 0 ? outlook.CurrentFraction : outlook.Median[step - 1];
                Assert.True(Math.Abs((sum / capacity) - median) < 1e-9, $"seed {seed} node {outlook.Node}");
                Assert.True(outlook.Median.Zip(outlook.High).All(pair => pair.First <= pair.Second));
            }
        }
    }

    [Fact]
    public void A_node_has_a_peak_above_its_limit_exactly_where_it_is_expected_to_pass_it()
    {
        var (over, below) = (0, 0);
        for (var seed = 0; seed < 100; seed++)
        {
            foreach (var outlook in Planner.Decide(
                RuledCluster.Draw(seed, BalancerMode.Predictive), TestCluster.NowMs, 1).Outlooks)
            {
                var isExpected = outlook.BreachMsAct is not null;
                var peak = $"seed {seed} node {outlook.Node}: peak {outlook.PeakFraction}, limit {outlook.Threshold}";
                Assert.True(
                    isExpected ? outlook.PeakFraction >= outlook.Threshold : outlook.PeakFraction <= outlook.Threshold,
                    $"{peak}, probability {outlook.Probability}");
                (over, below) = isExpected ? (over + 1, below) : (over, below + 1);
            }
        }
        Assert.True(over > 10 && below > 10, $"{over} over, {below} below");
    }

    [Fact]
    public void Measured_load_that_no_shard_explains_is_background_and_stays()
    {
        var cluster = new TestCluster().AddNodes(3).AddShard(0.2, [1, 2, 3], TestCluster.Flat(0.2))
            .ChangeNode(1, node => node with
            {
                Utilization = new ResourceFractions(0.5, 0, 0, 0),
                Used = new ResourceAmounts(0.5, 0, 0, 0),
            });

        var outlook = cluster.Decide().Outlooks[0];

        Assert.Equal(0.3, outlook.BackgroundCores, 9);
        Assert.Equal(0.5, outlook.Median[0], 9);
    }

    [Fact]
    public void A_model_dearer_than_what_nodes_measure_is_scaled_down()
    {
        var cluster = new TestCluster().AddNodes(3).AddShard(0.8, [1, 2, 3], TestCluster.Ramp(0.8, 1.6));
        for (var id = 1; id <= 3; id++)
        {
            var used = id == 1 ? 0.2 : 0.0;
            cluster.ChangeNode(id, node => node with
            {
                Utilization = new ResourceFractions(used, 0, 0, 0),
                Used = new ResourceAmounts(used, 0, 0, 0),
            });
        }

        // A little less: demand of now is below the first step of the ramp.
        Assert.InRange(cluster.Decide().Outlooks[0].Median[^1], 0.39, 0.4);
    }

    /// <summary>The steps count from the last sample. A decision made four minutes after it has four minutes less.
    /// </summary>
    [Fact]
    public void An_aged_forecast_breaches_earlier_by_its_age()
    {
        static long BreachMs(double ageSeconds) => new TestCluster().AddNodes(3)
            .AddShard(0.3, [1, 2, 3], TestCluster.Curve(step => step <= 4 ? 0.3 : 1.1) with { AgeSeconds = ageSeconds })
            .Decide().Outlooks[0].BreachMsP50!.Value;

        var fresh = BreachMs(0);
        Assert.InRange(fresh - TestCluster.NowMs, 1_200_000, 1_500_000);
        Assert.Equal(300_000, fresh - BreachMs(300));
        Assert.Equal(300_000, fresh - BreachMs(240));
        Assert.Equal(fresh, BreachMs(60));
    }

    /// <summary>Demand is 0.5 now where 0.3 was forecast for the hour.</summary>
    [Theory]
    [InlineData(1, 0.5, 0.5)]
    [InlineData(0.1, 0.32, 0.33)]
    [InlineData(0, 0.3, 0.31)]
    public void An_error_is_carried_on_as_far_as_errors_have_lasted(double left, double least, double most)
    {
        var outlook = new TestCluster().AddNodes(3)
            .AddShard(0.5, [1, 2, 3], TestCluster.Flat(0.3, 0.05) with { ErrorLeft = left }).Decide().Outlooks[0];

        Assert.InRange(outlook.Median[^1], least - 1e-9, most + 1e-9);
    }

    /// <summary>Of many shards some are always higher by chance than they will be, and as many lower.</summary>
    [Fact]
    public void What_one_shard_is_above_its_forecast_another_may_be_below()
    {
        var outlook = new TestCluster().AddNodes(3)
            .AddShard(0.4, [1, 2, 3], TestCluster.Flat(0.3, 0.05) with { ErrorLeft = 0 })
            .AddShard(0.2, [1, 2, 3], TestCluster.Flat(0.3, 0.05) with { ErrorLeft = 0 }).Decide().Outlooks[0];

        Assert.All(outlook.Median, fraction => Assert.Equal(0.6, fraction, 9));
    }

    [Fact]
    public void Wider_forecasts_may_breach_earlier()
    {
        static OverloadOutlook Outlook(double sigma)
        {
            var cluster = new TestCluster().AddNodes(3)
                .AddShard(0.3, [1, 2, 3], TestCluster.Ramp(0.5, 0.9, sigma));
            cluster.Policy = PolicyPresets.Of(PolicyPresets.Performance);
            return cluster.Decide().Outlooks[0];
        }

        var (narrow, wide) = (Outlook(0.01), Outlook(0.1));
        Assert.True(wide.BreachMsAct < narrow.BreachMsAct);
        Assert.True(wide.BreachMsAct < wide.BreachMsP50 && wide.BreachMsP50 <= narrow.BreachMsP50);
    }

    [Fact]
    public void Gauss_excess_matches_its_limits()
    {
        Assert.Equal(0.5, Gauss.MeanExcess(1, 1.5, 0), 12);
        Assert.Equal(0, Gauss.MeanExcess(1, 0.5, 0.001), 12);
        Assert.Equal(0.3989422804, Gauss.MeanExcess(0, 0, 1), 9);
        Assert.Equal(0.1586552539, Gauss.TailAbove(1, 0, 1), 9);
    }
}
