using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using ShardDemand = ShardStore.Node.Shards.Telemetry.ShardDemand;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>After a quiet minute and a regular round, the first node is saturated from one second to the next.
/// </summary>
public sealed class SaturatedNodeTests
{
    private readonly TestCluster _cluster = new();
    private readonly BalancerService _balancer;

    public SaturatedNodeTests()
    {
        var loads = new LoadKeeper(stepSeconds: 300);
        _balancer = new BalancerService(
            loads, new DemandSeries(loads, seasonSteps: 1), TestCluster.ModelsOf(new DemandForecaster([])),
            new SnapshotBuilder(_cluster.Telemetry, loads), _cluster.Telemetry);
        _cluster.Apply(new ReportLeaders([.. _cluster.State.Shards.Values
            .Where(shard => shard.Replicas.Any(replica => replica.Node == 1))
            .Select(shard => new LeaderReport(shard.Id, Node: 1, Term: 4))]));
        for (var second = 0; second < 60; second++)
            Live(cpu: 0.1f, unserved: 0);
        _balancer.Decide(_cluster.ViewOf(1), NowMs, _cluster.WallMs);
    }

    private long NowMs => _cluster.MonotonicMicros / 1000;

    [Theory]
    [InlineData(1, 0.4, true)]
    [InlineData(1, 0, false)]
    [InlineData(0.3, 1.5, false)]
    public void Its_first_sample_starts_transfers_if_requests_wait_for_its_cpu(float cpu, float unserved, bool moves)
    {
        Live(cpu, unserved);

        var starts = Relieve();

        Assert.Equal(moves, starts.Length > 0);
        Assert.All(starts, start => Assert.Equal((MoveKind.LeaderTransfer, 1), (start.Kind, start.From)));
        Assert.Equal(unserved > 0 ? 1 : 0, _balancer.SaturatedSamples);
    }

    [Fact]
    public void A_sample_from_before_a_transfer_starts_no_further_ones()
    {
        Live(cpu: 1, unserved: 1);
        Assert.True(_cluster.Apply(Relieve()[0]).Ok);
        Assert.Empty(Relieve());
    }

    [Theory]
    [InlineData(200, false)]
    [InlineData(600, true)]
    public void A_backlog_that_outlasts_a_transfer_is_relieved_by_another_node(int laterMs, bool moves)
    {
        Live(cpu: 1, unserved: 1);
        var first = Relieve()[0];
        var id = _cluster.Apply(first).Id;
        foreach (var next in new[] { MigrationStage.SwitchingOver, MigrationStage.Done })
            _cluster.Apply(new AdvanceMigration(id, _cluster.State.Migrations[id].Stage, next, 0, 0, ""));
        Assert.Equal(MigrationStage.Done, _cluster.State.Migrations[id].Stage);
        _cluster.Apply(new ReportLeaders([new LeaderReport(first.Shard, first.To, Term: 5)]));

        Live(cpu: 1, unserved: 1, laterMs);

        var starts = Relieve();
        Assert.Equal(moves, starts.Length > 0);
        Assert.DoesNotContain(starts, start => start.To == first.To);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 0.5)]
    public void A_regular_round_counts_only_a_backlog_that_lasts(int seconds, double unserved)
    {
        for (var second = 0; second < seconds; second++)
            Live(cpu: 1, unserved: 0.5f);

        var round = _balancer.Decide(_cluster.ViewOf(1), NowMs, _cluster.WallMs);

        Assert.Equal(unserved, round.Snapshot.Nodes[0].UnservedShare);
    }

    [Fact]
    public void A_new_policy_applies_before_the_next_round()
    {
        Assert.True(_cluster.Apply(new SetPolicy("""{ "format": 1, "mode": "off" }""")).Ok);
        Live(cpu: 1, unserved: 1);
        Assert.Empty(Relieve());
    }

    private StartMigration[] Relieve() =>
        [.. _balancer.Relieve(_cluster.ViewOf(1), NowMs, _cluster.WallMs).Cast<StartMigration>()];

    private void Live(float cpu, float unserved, int laterMs = 1_000)
    {
        _cluster.MonotonicMicros += 1_000 * laterMs;
        _cluster.WallMs += laterMs;
        for (var node = 1; node <= TestCluster.Nodes; node++)
        {
            int[] led = [.. _cluster.State.Shards.Values.Where(shard => shard.LeaderNode == node).Select(s => s.Id)];
            var used = new NodeUtilization(node, (uint)NowMs)
            {
                CpuShare = node == 1 ? cpu : 0.1f,
                ErrorsPerSecond = 0,
                Entry = default(EntryWork),
                Health = default(HealthReport),
                UnservedShare = node == 1 ? unserved : 0,
            };
            var each = used.CpuShare / led.Length;
            var micros = 1e6f * each;
            var bytes = new byte[UtilizationBlock.BlockBytesMax];
            new UtilizationBlock(
                used, 0, [.. led.Select(id => new ShardDemand(id, 1e5f * each, 0) { CpuMicrosPerSecond = micros })])
                .Encode(bytes);
            Assert.True(UtilizationBlock.TryDecode(bytes, out var block, out _, out var error), error);
            _cluster.Telemetry.Accept(block!, direct: true, NowMs);
        }
        _balancer.AddSamples(_cluster.ViewOf(1), NowMs, _cluster.WallMs);
    }
}
