using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>Sixteen shards of one node, whose forecasts always say 0.03 of it.</summary>
public class DemandCalibrationTests
{
    private const int Shards = 16;
    private const int Decisions = 400;

    [Theory]
    [InlineData(false, 0, 0.1)]
    [InlineData(true, 0.8, 1)]
    public void Noise_is_expected_to_pass_and_how_far_it_meets_all_shards_is_measured(
        bool isShared, double least, double most)
    {
        var random = new Random(1);
        var noise = Enumerable.Range(0, Shards * Decisions).Select(_ => random.NextDouble() - 0.5).ToArray();

        var seen = Live((shard, at) => 0.03 + (0.01 * noise[(at * Shards) + (isShared ? 0 : shard)]));

        Assert.InRange(seen.Corrections[0].Correlation, least, most);
        Assert.All(Enumerable.Range(0, Shards), shard => Assert.Equal(0.03, Next(seen, shard).Median, 0.002));
        // The deviation of that noise is 0.0029.
        Assert.InRange(Next(seen, 0).Sigma, 0.002, 0.004);
    }

    [Fact]
    public void A_drift_that_has_gone_on_is_expected_to()
    {
        static double Load(int shard, int at) => 0.03 + (0.02 * Math.Sin((at / 10.0) + shard));

        var seen = Live(Load);

        // From one decision to the next it changes by up to 0.002.
        Assert.All(
            Enumerable.Range(0, Shards), shard => Assert.Equal(Load(shard, Decisions), Next(seen, shard).Median, 3e-4));
    }

    [Fact]
    public void A_large_change_of_a_forecast_is_believed_although_small_ones_were_worth_nothing()
    {
        var snapshot = new TestCluster().AddNodes(1)
            .AddShard(0.2, [1], TestCluster.Curve(step => step < 4 ? 0.2 : 0.9, 0.01)).Snapshot();

        var decision = Planner.Decide(snapshot with { Corrections = [new(10) { Course = 0 }] }, TestCluster.NowMs, 1);

        Assert.InRange(decision.Outlooks[0].Median[^1], 0.87, 0.9);
    }

    private static (double Median, double Sigma) Next(ClusterSnapshot seen, int shard)
    {
        var grid = new DemandGrid(seen, [.. seen.Shards]);
        return (grid.Median(shard)[1] * TestCluster.CoresPerOp, grid.Sigma(shard)[1] * TestCluster.CoresPerOp);
    }

    private static ClusterSnapshot Live(Func<int, int, double> cores)
    {
        var calibration = new DemandCalibration();
        return Enumerable.Range(0, Decisions).Select(at =>
        {
            var cluster = new TestCluster().AddNodes(1);
            for (var shard = 0; shard < Shards; shard++)
                cluster.AddShard(cores(shard, at), [1], TestCluster.Flat(0.03, 0.005));
            return calibration.Refine(cluster.Snapshot(), TestCluster.NowMs + (at * 10_000));
        }).ToList()[^1];
    }
}
