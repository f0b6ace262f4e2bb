using ShardStore.Balancer.Capacity;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using Xunit;

namespace ShardStore.Balancer.Tests.Capacity;

/// <summary>Four nodes and eight shards of 10 MB, each with three replicas, 1,000 reads per second and three days of
/// hourly history.</summary>
public sealed class ResourcePlanTests
{
    private const int Day = PlannedCluster.DaySteps;
    private const int Steps = 3 * Day;
    private const double ShardBytes = 1e7;

    private readonly TestCluster _cluster = new TestCluster().AddNodes(4);

    public ResourcePlanTests()
    {
        for (var shard = 0; shard < 8; shard++)
            _cluster.AddShard(0.1, [1 + (shard % 4), 1 + ((shard + 1) % 4), 1 + ((shard + 2) % 4)]);
    }

    [Fact]
    public void Growing_data_fills_the_disks_first_and_the_plan_says_when()
    {
        // From 60% to the limit of 85% in 41.7 hours.
        Limit(new(0, 0, 1e8, 0), used: new(0, 0, 6 * ShardBytes, 0));
        var input = Input(Past(_ => 0, step => ShardBytes * (1 + (0.01 * (step - Steps))))) with { Days = 2 };

        var outcome = new CapacityStudy(input, new() { AddedNodes = 1 }).Run(() => { });

        var first = outcome.Now.Scarcest;
        Assert.Equal((Resource.DiskSpace, 42.0, 1), (first.Resource, HoursUntil(first), first.MissingNodes));
        var said = CapacityAdvice.Of(outcome);
        Assert.Contains(
            "The first resource to run out is disk space, at 2026-01-09 18:00 UTC. The period needs at least 1 more "
            + "node.", said);
        Assert.Contains("With this change, no resource runs out.", said);
    }

    [Fact]
    public void A_nightly_job_of_large_writes_runs_out_of_network_bandwidth()
    {
        Limit(new(0, 0, 0, 1e6), used: new(0, 0, 0, 2e5));

        var plans = Plans(Input(Past(step => step % Day is 2 or 3 ? 1 : 0, _ => ShardBytes)));

        Assert.Equal((Resource.Network, 2.0), (plans[1].Resource, HoursUntil(plans[1])));
    }

    [Fact]
    public void The_room_of_a_large_node_is_of_no_use_beyond_one_replica_of_each_shard()
    {
        Limit(new() { MaxMemoryBytes = 6e7 }, used: new() { MaxMemoryBytes = 6 * ShardBytes });
        _cluster.ChangeNode(1, node => node with { Capacity = new() { MaxMemoryBytes = 1e12 } });

        Assert.Equal(16 * ShardBytes / (3 * 0.85 * 6e7), Plans(Input())[1].PeakShare, 6);
    }

    [Theory]
    [InlineData("""{"shards":[1,2,3,4,5,6,7,8],"dataGrowthPercentPerDay":24}""", 0)]
    [InlineData("""{"shards":[1,2,3,4,5,6,7,8],"dataGrowthPercentPerDay":24}""", 0.005)]
    [InlineData("""{"tenant":"shop","dataGrowthPercentPerDay":48}""", 0)]
    public void Growth_that_a_profile_states_counts_once(string profile, double measuredPerHour)
    {
        Limit(new(0, 0, 1e8, 0), used: new(0, 0, 6 * ShardBytes, 0));
        _cluster.Policy = PolicyWith(profile);

        var plans = Plans(Input(Past(_ => 0, step => ShardBytes * (1 + (measuredPerHour * (step - Steps))))));

        Assert.Equal(42, HoursUntil(plans[1]));
    }

    [Fact]
    public void A_profile_of_a_tenant_raises_its_part_of_its_shards()
    {
        var policy = PolicyWith("""
            {"tenant":"shop","events":[{"name":"sale","start":"2026-01-09T10:00:00Z","minutes":120,"factor":5}]}
            """);

        var demand = DemandProjection.Of(Input(), policy);

        // The tenant has a quarter of all requests, and half of those of the first four shards.
        Assert.Equal(
            [1000, 3000, 1000],
            new[] { (0, 33), (0, 34), (7, 34) }.Select(at => Math.Round(demand.Point(at.Item1, Steps + at.Item2))));
    }

    [Fact]
    public void Entry_work_grows_with_the_requests_in_a_plan_and_in_scaling()
    {
        var (planned, sized) = (Plans(Input())[0].PeakShare, Sizing().NodesFor(16_000, null));
        var entry = new EntryLoad(8000) { ForwardedPerSecond = 6000, CoresPerRequest = TestCluster.CoresPerOp / 2 };
        _cluster.ChangeNode(
            1, node => node with { Entry = entry, Utilization = new(0.6, 0, 0, 0), Used = new(0.6, 0, 0, 0) });

        Assert.Equal(1.5 * planned, Plans(Input())[0].PeakShare, 6);
        Assert.Equal(1.5 * sized, Sizing().NodesFor(16_000, null), 6);
    }

    [Fact]
    public void The_share_of_a_resource_includes_the_overhead_of_the_nodes()
    {
        Limit(new(0, 0, 1e8, 0), used: new(0, 0, 7 * ShardBytes, 0));

        var demand = Sizing().Demand(null, 8000, 0, null);

        Assert.Equal(0.7 / 0.85, Plans(Input())[1].PeakShare, 6);
        Assert.Equal(0.7 / 0.85, new ScalePlanner(new(demand, 4, 900, BalancingPolicy.Default)).Shortage().Share, 6);
    }

    [Theory]
    [InlineData(Resource.DiskSpace, 3000)]
    [InlineData(Resource.Network, 1500)]
    public void Scaling_says_which_resource_runs_out_first_and_when(Resource resource, double seconds)
    {
        Limit(new(0, 0, 1e8, 1e6), used: new(0, 0, 6 * ShardBytes, 2e5));
        var size = new LevelForecast(LevelMethod.Daily, [.. Enumerable.Range(0, 33).Select(step => 4e5f * step)]);
        var bytes = resource == Resource.DiskSpace ? LevelForecast.None
            : new(LevelMethod.Daily, [.. Enumerable.Range(0, 33).Select(step => step == 6 ? 400f : 100)]);
        var levels = new ShardLevels(300, LevelForecast.None, bytes, LevelForecast.None, size);
        for (var shard = 1; shard <= 8; shard++)
            _cluster.ChangeShard(shard, load => load with { Levels = levels });
        double[] ops = [.. Enumerable.Repeat(8000.0, 30 * ForecastLevels.Count)];

        var demand = Sizing().Demand(new(300, ForecastLevels.All, ops, "test", ForecastState.Ok), 8000, 0, null);

        var shortage = new ScalePlanner(new(demand, 4, 900, BalancingPolicy.Default)).Shortage();
        Assert.Equal((resource, seconds), (shortage.Resource, shortage.Seconds));
    }

    [Theory]
    [InlineData("""{"shards":[1],"dataGrowthPercentPerDay":0}""", "0.001 to 1000")]
    [InlineData("""{"tenant":"api","dataGrowthPercentPerDay":1}""", "has no data of its own")]
    [InlineData("""{"tag":"a","dataGrowthPercentPerDay":1},{"tag":"a","dataGrowthPercentPerDay":2}""", "contradicts")]
    public void A_growth_of_data_that_cannot_apply_is_rejected(string profiles, string expected) =>
        Assert.Contains(expected, Assert.Throws<PolicyException>(() => PolicyWith(profiles)).Message);

    private static BalancingPolicy PolicyWith(string profiles) => PolicyDocument.Parse($$"""
        {"format":1,"profiles":[{{profiles}}],
         "tenants":[{"name":"shop","users":["a"],"databases":[1]},{"name":"api","users":["b"]}]}
        """);

    private static double HoursUntil(ResourcePlan plan) =>
        (plan.FullMs!.Value / 3_600_000.0) - PlannedCluster.FirstStep - Steps;

    private static float[] Row(Func<int, double> value) =>
        [.. Enumerable.Range(0, Steps).Select(step => (float)value(step))];

    private static ShardPast Past(Func<int, double> writeShare, Func<int, double> size) => new(
        Row(step => 1000 * (1 - writeShare(step))), Row(step => 1000 * writeShare(step)),
        Row(step => 1e6 * writeShare(step)), Row(_ => 1e5), Row(size));

    private static ResourcePlan[] Plans(CapacityInput input) => new CapacityCluster(input.Snapshot)
        .Resources(DemandProjection.Of(input, input.Snapshot.Policy), new(), input.Snapshot.Policy);

    private NodeSizing Sizing() => new(_cluster.Snapshot(), TestCluster.NowMs);

    private void Limit(ResourceAmounts capacity, ResourceAmounts used)
    {
        for (var id = 1; id <= 4; id++)
            _cluster.ChangeNode(id, node => node with { Capacity = capacity, Used = used });
    }

    private CapacityInput Input(ShardPast? past = null)
    {
        ShardId[] ids = [.. Enumerable.Range(1, 8).Select(id => new ShardId(id))];
        var history = ids.ToDictionary(id => id, _ => Enumerable.Repeat(1000.0, Steps).ToArray());
        return PlannedCluster.Of(_cluster.Snapshot(), history, Steps) with
        {
            Levels = past is null ? [] : ids.ToDictionary(id => id, _ => past),
            Tenants =
            [
                new("shop", Row(_ => 4000), Row(_ => 4000), ids[..4].ToDictionary(id => id, _ => 0.25))
                {
                    StoredBytes = 4 * ShardBytes,
                },
                new("default", Row(_ => 12_000), Row(_ => 12_000), ids.ToDictionary(id => id, _ => 0.125)),
            ],
        };
    }
}
