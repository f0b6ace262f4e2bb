using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using Xunit;

namespace ShardStore.Balancer.Tests.Scaling;

public sealed class NodeSizingTests
{
    /// <summary>12,000 reads per second take 1.2 cores.</summary>
    private readonly TestCluster _cluster =
        new TestCluster().AddNodes(3).AddShard(0.4, [1, 2, 3]).AddShard(0.4, [2, 3, 1]).AddShard(0.4, [3, 1, 2]);

    [Fact]
    public void CPU_that_no_shard_explains_grows_with_the_square_root_of_the_requests()
    {
        Assert.Equal(2.4 / 0.72, Demand(24_000).Now, 6);
        ChangeNodes(node => node with { BackgroundCores = 0.1, LatelyUnexplainedCores = 0.1 });
        Assert.Equal(((4 * 1.2) + (2 * 3 * 0.07)) / (0.72 - 0.03), Demand(48_000).Now, 6);
    }

    /// <summary>7,200 requests per second fill a node, and 12,000 are served now.</summary>
    [Theory]
    [InlineData(21_600, 0, 3, false)]
    [InlineData(57_600, 0, 8, true)]
    [InlineData(720_000, 0, 10, true)]
    [InlineData(720_000, 72_000, 60, true)]
    [InlineData(720_000, 360_000, 100, false)]
    public void An_estimate_beyond_the_measured_loads_is_uncertain_and_grows_in_stages(
        double ops, double peakOps, double nodes, bool isUncertain)
    {
        var forecast = new QuantileForecast(
            300, ForecastLevels.All, [.. ForecastLevels.All.Select(_ => ops)], "test", ForecastState.Ok);
        var peak = peakOps > 0 ? new PeakUse(peakOps, Cores: peakOps / 10_000, Nodes: 3) : null;

        var demand = new NodeSizing(_cluster.Snapshot(), TestCluster.NowMs).Demand(forecast, 12_000, 0, peak);

        var target = new ScalePlanner(new(demand, 3, 900, BalancingPolicy.Default)).Target();
        Assert.Equal(nodes, target.Load, 6);
        Assert.Equal(isUncertain, target.Reason.Contains("uncertain"));
    }

    [Fact]
    public void Outdated_costs_explain_little_more_CPU_than_the_nodes_use()
    {
        ChangeNodes(node => node with { BackgroundCores = 0, LatelyUnexplainedCores = 0 });
        _cluster.ChangeShard(1, shard => shard with { AttributedCpuCores = 4 });

        Assert.Equal(1.5 / 0.72, Demand(12_000).Now, 6);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1e-12)]
    public void Requests_need_nodes_although_a_starting_node_has_driven_their_fitted_cost_to_zero(double seconds)
    {
        for (var id = 1; id <= 3; id++)
            _cluster.ChangeShard(id, shard => shard with { AttributedCpuCores = 0.4 });
        var snapshot = _cluster.Snapshot() with { Costs = new() { ReadCpuSeconds = seconds, SampleWeight = 100 } };
        var calibration = new LoadCalibration(latelySamples: 7);
        for (var second = 0; second < 30; second++)
            calibration.Observe(snapshot);

        snapshot = calibration.Refine(snapshot);

        Assert.All(snapshot.Nodes, node => Assert.Equal(0, node.BackgroundCores!.Value, 6));
        Assert.Equal(4.8 / 0.72, new NodeSizing(snapshot, TestCluster.NowMs).NodesFor(48_000, null), 2);
    }

    /// <summary>The peak really needs 5.3 nodes. Its requests are forecast exactly, and half of them have been served.
    /// </summary>
    [Theory]
    [InlineData(3)]
    [InlineData(6)]
    public void The_size_covers_the_first_peak_although_its_cost_is_underestimated_by_a_fifth(int nodes)
    {
        double[] ops = [.. ForecastLevels.All.Select(_ => 0.8 * 5.3 * 7200)];
        var forecast = new QuantileForecast(300, ForecastLevels.All, ops, "test", ForecastState.Ok);

        var demand = new NodeSizing(_cluster.Snapshot(), TestCluster.NowMs).Demand(forecast, 12_000, 16_000, null);

        Assert.Equal(6, new ScalePlanner(new(demand, nodes, 900, BalancingPolicy.Default)).Target().Nodes);
    }

    [Fact]
    public void A_learned_threshold_replaces_the_policy_s()
    {
        _cluster.Policy = _cluster.Policy with { Tuning = TuningKnobs.Neutral with { CpuThreshold = 0.5 } };

        Assert.Equal(2.4 / 0.45, Demand(24_000).Now, 6);
    }

    [Fact]
    public void The_cost_that_was_measured_at_the_peak_applies_to_the_next_peak() =>
        Assert.Equal(4 / 0.72, Demand(120_000, new PeakUse(120_000, Cores: 4, Nodes: 6)).Now, 6);

    [Theory]
    [InlineData(Resource.Memory, 3 / 0.85)]
    [InlineData(Resource.DiskSpace, 3 / 0.85)]
    [InlineData(Resource.DiskWrites, 3 / 0.72)]
    [InlineData(Resource.Network, 3 / 0.72)]
    public void The_scarcest_resource_decides(Resource resource, double nodes)
    {
        var all = new ResourceAmounts(0, Of(Resource.Memory), Of(Resource.DiskSpace), Of(Resource.Network))
        {
            DiskWriteBytesPerSecond = Of(Resource.DiskWrites),
        };
        ChangeNodes(node => node with { Used = all, Capacity = all });
        for (var id = 1; id <= 3; id++)
            _cluster.ChangeShard(id, shard => shard with { WrittenBytesPerSecond = 400_000 });

        Assert.Equal(resource, Demand(12_000).Resources[0]);
        Assert.Equal(nodes, Demand(12_000).Now, 6);

        double Of(Resource each) => each == resource ? 30e6 : 0;
    }

    [Fact]
    public void An_event_of_a_profile_is_in_the_total_also_beyond_the_forecast()
    {
        var policy = PolicyDocument.Parse("""
            { "format": 1, "profiles": [ { "shards": [1], "events": [
                { "name": "sale", "start": "2000-01-03T10:00:00Z", "minutes": 60, "factor": 5 } ] } ] }
            """);
        const long year2000Step = 946_684_800 / 300;
        var history = new LoadHistory(2 * 288);
        while (history.Count < history.Capacity)
            history.TryAppend(year2000Step + history.Count, 100);
        SeriesView[] shards = [.. Enumerable.Range(1, 3).Select(id =>
            new SeriesView(new(id), history, new(300, 288, 0)) { Usage = KnownUsage.Of(policy.Profiles, id) })];
        var forecaster = new DemandForecaster([]);

        var total = TotalDemand.Forecast(shards, forecaster.Forecast(shards, ForecastLevels.StepsMax), forecaster);

        Assert.Equal([300, 300, 700, 300], new[] { 1, 110, 126, 288 }.Select(step => Math.Round(total.At(step, 0.5))));
    }

    private void ChangeNodes(Func<NodeLoad, NodeLoad> change) =>
        _cluster.ChangeNode(1, change).ChangeNode(2, change).ChangeNode(3, change);

    private NodeDemand Demand(double ops, PeakUse? peak = null) =>
        new NodeSizing(_cluster.Snapshot(), TestCluster.NowMs).Demand(null, ops, 0, peak);
}
