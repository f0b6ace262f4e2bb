using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Recommendations;

/// <summary>The controller's placement moves, from real metadata and telemetry to the commands that start them.
/// </summary>
public sealed class PlacementRoundTests
{
    private readonly TestCluster _cluster = new();
    private readonly BalancerService _balancer;

    public PlacementRoundTests() => _balancer = new BalancerService(
        _cluster.Loads, new DemandSeries(_cluster.Loads, seasonSteps: 60),
        TestCluster.ModelsOf(new DemandForecaster([])),
        new SnapshotBuilder(_cluster.Telemetry, _cluster.Loads),
        _cluster.Telemetry);

    private long NowMs => _cluster.MonotonicMicros / 1000;

    private MetaView View => _cluster.ViewOf(1) with
    {
        Level = _cluster.State.Level,
        ReplicaCount = _cluster.State.ReplicaCount,
    };

    [Fact]
    public void A_silent_node_is_repaired()
    {
        Pass(301, 1, 2, 3);

        var starts = Decide();
        Assert.Equal(2, starts.Count(start => start is { From: 4, Recommended.Cause: MoveCause.Repair }));
        Assert.StartsWith("n4 has been silent for 5 min", starts[0].Reason);
    }

    [Fact]
    public void A_new_controller_gives_the_others_time_to_reach_it_before_it_repairs()
    {
        Upgrade();
        _cluster.LeaderNode = 2;
        Pass(400, 1, 2, 3);
        _cluster.LeaderNode = 1;

        Pass(5, 1, 2, 3);
        Assert.DoesNotContain(Decide(), start => start.Kind.CopiesData());
        Pass(6, 1, 2, 3);
        Assert.Contains(Decide(), start => start.Kind.CopiesData());
    }

    [Fact]
    public void Leaderships_are_evened_out_between_rounds_and_are_not_judged_by_load()
    {
        Upgrade();
        Pass(15, 1, 2, 3, 4);
        Assert.Empty(Decide());
        Lead(shard: 1, node: 2);

        var start = Assert.IsType<StartMigration>(Assert.Single(_balancer.Continue(View, NowMs, _cluster.WallMs)));
        Assert.Equal((2, 1, MoveCause.EvenLeaders), (start.From, start.To, start.Recommended!.Cause));
        _cluster.End(_cluster.Apply(start).Id);

        // The new leader has not reported itself yet.
        Assert.Empty(_balancer.Continue(View, NowMs, _cluster.WallMs));
        Assert.Equal(MoveHelp.Placement, _cluster.Only().Outcome!.Help);
    }

    [Fact]
    public void The_move_of_an_operator_is_stored_with_the_shard_and_is_not_evened_out()
    {
        Upgrade();
        _cluster.End(_cluster.Apply(new StartMigration(MoveKind.LeaderTransfer, 1, 1, 2, "by hand", 0)).Id);
        Lead(shard: 1, node: 2);
        Pass(15, 1, 2, 3, 4);

        Assert.Empty(Decide());
        Assert.Equal(
            new DeliberateMove(new NodeId(1), new NodeId(2), IsLeadership: true),
            Assert.Single(MetaState.Load(_cluster.Store).Shards[1].DeliberateMoves!.Value));
    }

    [Fact]
    public void Nothing_new_is_stored_with_a_shard_while_an_older_node_is_a_member()
    {
        var id = _cluster.Apply(new StartMigration(MoveKind.LeaderTransfer, 1, 1, 2, "by hand", 0)).Id;
        _cluster.End(id);

        Assert.Equal(MigrationStage.Done, _cluster.State.Migrations[id].Stage);
        Assert.Null(_cluster.State.Shards[1].DeliberateMoves);
    }

    private void Upgrade()
    {
        foreach (var node in _cluster.State.Nodes.Values.ToArray())
            Assert.True(_cluster.Apply(new ReportNode(node with { Level = CommandLevel.Release12 })).Ok);
    }

    private void Lead(int shard, int node) =>
        Assert.True(_cluster.Apply(new ReportLeaders([new LeaderReport(shard, node, 4)])).Ok);

    /// <summary>The shards of a node that is not heard are led by another.</summary>
    private void Pass(int seconds, params int[] heard)
    {
        foreach (var shard in _cluster.State.Shards.Values.Where(shard => !heard.Contains(shard.LeaderNode)).ToArray())
            Lead(shard.Id, shard.Replicas.First(replica => heard.Contains(replica.Node)).Node);
        for (var second = 0; second < seconds; second++)
        {
            _cluster.Pass(1, heard: heard);
            _balancer.Observe(View, NowMs);
        }
    }

    private StartMigration[] Decide() =>
        [.. _balancer.Due(View, _balancer.Decide(View, NowMs, _cluster.WallMs)).OfType<StartMigration>()];
}
