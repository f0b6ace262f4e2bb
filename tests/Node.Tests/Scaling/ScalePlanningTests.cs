using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;
using ScalingMode = ShardStore.Balancer.ScalingMode;

namespace ShardStore.Node.Tests.Scaling;

/// <summary>The controller's path from telemetry to the size of the cluster, in virtual time.</summary>
[Trait("Category", Categories.Slow)]
public sealed class ScalePlanningTests
{
    private const int StepSeconds = 300;
    private const float CoresPerOp = 0.001f;

    private readonly TestCluster _cluster = new();
    private BalancerService _balancer;

    public ScalePlanningTests() => _balancer = NewBalancer(StepSeconds, seasonSteps: 1);

    [Fact]
    public void Nodes_are_requested_before_a_daily_peak_and_released_after_it()
    {
        const int daySeconds = 120;
        _balancer = NewBalancer(stepSeconds: 2, daySeconds / 2);
        _balancer.DefaultPolicy = new()
        {
            Triggers = new() { HorizonMinutes = 0.1 },
            Scaling = new() { Mode = ScalingMode.Automatic, MaxNodes = 9, StartupSeconds = 8, MarginSeconds = 0 },
        };
        var targets = new int[daySeconds];
        for (var second = 0; second < 4 * daySeconds; second++)
        {
            Serve(second % daySeconds is >= 80 and < 100 ? 7000 : 500);
            targets[second % daySeconds] = Plan().Target.Nodes;
        }

        Assert.Equal(3, targets[20]);
        Assert.All(targets[72..80], nodes => Assert.InRange(nodes, 5, 9));
    }

    /// <summary>Every step has the same mean in both cases. A node has room for 1,440 requests per second.</summary>
    [Theory]
    [InlineData(1500, 1500, 3)]
    [InlineData(7100, 100, 5)]
    public void The_size_covers_peaks_that_are_shorter_than_a_step(int peakOps, int otherOps, int nodes)
    {
        _cluster.WallMs += (1000 * StepSeconds) - (_cluster.WallMs % (1000 * StepSeconds));
        for (var second = 0; second < 60 * (ShortPeaks.WindowMinutes + 1); second++)
            Serve(second % StepSeconds / 60 == 2 ? peakOps : otherOps);

        var plan = Plans(otherOps).Last();

        Assert.True(plan.IsCalibrated);
        Assert.Equal(nodes, plan.Target.Nodes);
    }

    [Fact]
    public void A_controller_that_has_just_started_does_not_trust_its_costs() =>
        Assert.All(Plans(ops: 7000), plan => Assert.Equal((false, 3), (plan.IsCalibrated, plan.Target.Nodes)));

    /// <summary>A former controller still has the seconds that it recorded, and must not measure with them.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_controller_knows_the_size_in_its_first_round(bool wasController)
    {
        _balancer.DefaultPolicy = new() { Scaling = new() { Mode = ScalingMode.Automatic, MaxNodes = 9 } };
        if (wasController)
            Plans(ops: 100);
        for (var second = 0; second < 60; second++)
        {
            Serve(ops: 7000, isController: false);
            _balancer.StepDown();
            _balancer.Follow(_cluster.ViewOf(2), _cluster.MonotonicMicros / 1000, _cluster.WallMs);
        }

        Assert.All(Plans(ops: 7000), plan => Assert.Equal(7000 / 1440.0, plan.Input.Demand.Now, tolerance: 0.1));
    }

    private List<ScaleOutlook> Plans(int ops) => [.. Enumerable.Range(0, 10).Select(_ =>
    {
        Serve(ops);
        return Plan();
    })];

    private ScaleOutlook Plan() =>
        _balancer.Decide(_cluster.ViewOf(1), _cluster.MonotonicMicros / 1000, _cluster.WallMs).Scaling!;

    private BalancerService NewBalancer(int stepSeconds, int seasonSteps)
    {
        var loads = new LoadKeeper(stepSeconds);
        return new BalancerService(
            loads, new DemandSeries(loads, seasonSteps), TestCluster.ModelsOf(new DemandForecaster([])),
            new SnapshotBuilder(_cluster.Telemetry, loads),
            _cluster.Telemetry);
    }

    /// <summary>One second on nodes with two cores.</summary>
    private void Serve(float ops, bool isController = true)
    {
        var (nowMs, shardOps) = ((_cluster.MonotonicMicros += 1_000_000) / 1000, ops / TestCluster.Shards);
        for (var node = 1; node <= TestCluster.Nodes; node++)
        {
            ShardDemand[] demands = [.. _cluster.State.Shards.Values.Where(shard => shard.LeaderNode == node).Select(
                shard => new ShardDemand(shard.Id, shardOps, 0) { CpuMicrosPerSecond = shardOps * CoresPerOp * 1e6f })];
            var used = new NodeUtilization(node, (uint)(nowMs / 1000))
            {
                CpuShare = demands.Length * shardOps * CoresPerOp / 2,
            };
            _cluster.Telemetry.Accept(new UtilizationBlock(used, 0, demands), direct: true, nowMs);
        }
        _balancer.Observe(_cluster.ViewOf(isController ? 1 : 2), nowMs);
        if (isController)
            _balancer.AddSamples(_cluster.ViewOf(1), nowMs, _cluster.WallMs);
        _cluster.WallMs += 1_000;
    }
}
