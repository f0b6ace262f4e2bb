using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using Xunit;

namespace ShardStore.Node.Tests.Telemetry;

/// <summary>What the controller takes for the load of now, with steps so short that seconds count: a replay.</summary>
public class PresentLoadTests
{
    private const int StepSeconds = 5;
    private const double CoresPerOp = 0.005;
    private const double IdleCores = 0.2;
    private readonly TestCluster _cluster = new();
    private readonly BalancerService _balancer;

    public PresentLoadTests()
    {
        var loads = new LoadKeeper(StepSeconds);
        var snapshots = new SnapshotBuilder(_cluster.Telemetry, loads);
        _balancer = new BalancerService(
            loads, new DemandSeries(loads, seasonSteps: 1), TestCluster.ModelsOf(new DemandForecaster([])), snapshots,
            _cluster.Telemetry);
    }

    [Fact]
    public void A_load_that_doubles_within_a_step_is_known_two_seconds_later()
    {
        for (var second = 0; second < 60; second++)
            Live(opsPerShard: 60);
        // Two shards a node, two cores each.
        Assert.Equal(Share(60), Current(), 0.03);
        for (var second = 1; second <= StepSeconds; second++)
            Live(60 + (second * 60.0 / StepSeconds));
        for (var second = 0; second < 2; second++)
            Live(120);
        Assert.Equal(Share(120), Current(), 0.06);
    }

    private static double Share(double opsPerShard) => (IdleCores + (2 * opsPerShard * CoresPerOp)) / 2;

    private double Current() => _balancer.Decide(_cluster.ViewOf(1), _cluster.MonotonicMicros / 1000, _cluster.WallMs)
        .Decision.Outlooks[0].CurrentFraction;

    private void Live(double opsPerShard)
    {
        _cluster.MonotonicMicros += 1_000_000;
        _cluster.WallMs += 1_000;
        for (var node = 1; node <= TestCluster.Nodes; node++)
        {
            var demands = _cluster.State.Shards.Values.Where(shard => shard.LeaderNode == node)
                .Select(shard => new ShardStore.Node.Shards.Telemetry.ShardDemand(shard.Id, (float)opsPerShard, 0)
                {
                    CpuMicrosPerSecond = (float)(opsPerShard * CoresPerOp * 1e6),
                }).ToArray();
            var used = new NodeUtilization(node, (uint)(_cluster.MonotonicMicros / 1_000_000))
            {
                CpuShare = (float)Share(opsPerShard),
            };
            _cluster.Telemetry.Accept(
                new UtilizationBlock(used, 0, demands), direct: true, _cluster.MonotonicMicros / 1000);
        }
        _balancer.AddSamples(_cluster.ViewOf(1), _cluster.MonotonicMicros / 1000, _cluster.WallMs);
    }
}
