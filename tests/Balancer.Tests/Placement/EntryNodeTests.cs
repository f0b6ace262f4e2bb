using Xunit;
using static ShardStore.Balancer.Tests.Placement.PlacedCluster;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>Leaders follow the standalone port that their clients use.</summary>
public class EntryNodeTests
{
    private readonly PlacedCluster _cluster = new("aaa", 48, InTurns(3));

    [Fact]
    public void Leaders_gather_on_the_entry_node_without_counting_as_uneven()
    {
        Assert.Equal(32, Enter(2, share: 1).Count(row => row.Cause == MoveCause.NearClients));
        Assert.Equal([0, 48, 0], _cluster.Led);
        Assert.False(PlacementHealth.Of(_cluster.Snapshot).Leaders.IsBeyondTolerance);

        Enter(3, share: 1);
        Assert.Equal([0, 0, 48], _cluster.Led);
    }

    [Fact]
    public void One_leader_near_its_clients_does_not_excuse_the_unevenness_of_the_others()
    {
        Enter(2, share: 1);
        _cluster.Shards(shard => shard.Id.Value == 1 ? shard : shard with { DeliberateMoves = [] });
        Assert.True(PlacementHealth.Of(_cluster.Snapshot).Leaders.IsBeyondTolerance);
    }

    [Fact]
    public void Leaders_move_only_when_the_traffic_has_clearly_changed()
    {
        Assert.Empty(Enter(1, share: 0.7));
        Assert.Empty(Enter(1, share: 1, perSecond: 5));
        Assert.Equal(32, Enter(1, share: 0.8).Count);
        Assert.Empty(Enter(1, share: 0.65));
        Assert.Empty(Enter(0, share: 0, perSecond: 0));
        Enter(1, share: 0.5);
        Assert.Equal([16, 16, 16], _cluster.Led);
    }

    [Fact]
    public void The_move_of_an_operator_stands()
    {
        _cluster.Finish(new FinishedMove(new(1), new(1), new(3), MoveKind.LeaderTransfer, _cluster.NowMs));
        _cluster.NowMs += 86_400_000;
        Enter(1, share: 1);
        Assert.Equal([47, 0, 1], _cluster.Led);
    }

    [Fact]
    public void Leaders_leave_before_a_forecast_peak_and_return_after_it()
    {
        var cluster = new TestCluster().AddNodes(3);
        for (var shard = 0; shard < 12; shard++)
            cluster.AddShard(0.03, InTurns(3)(shard), TestCluster.Flat(0.03));
        _cluster.Snapshot = cluster.Snapshot() with { MaintainsPlacement = true, ReplicaCount = 3 };
        var calm = _cluster.Snapshot.Shards[0].Forecast;
        var peak = new TestCluster().AddNodes(3).AddShard(0.03, [1, 2, 3], TestCluster.Flat(0.12)).Snapshot();
        Enter(1, share: 1);
        Assert.Equal([12, 0, 0], _cluster.Led);

        _cluster.Shards(shard => shard with { Forecast = peak.Shards[0].Forecast });
        var rows = _cluster.Decide().Recommendations;
        Assert.NotEmpty(rows);
        foreach (var row in rows)
        {
            Assert.Equal(MoveCause.ForecastOverload, row.Cause);
            _cluster.Finish(new(row.Shard, row.From, row.To, row.Kind, _cluster.NowMs) { Cause = row.Cause });
        }
        _cluster.NowMs += 3_600_000;
        Assert.DoesNotContain(_cluster.Settle(), row => row.Cause == MoveCause.NearClients);

        _cluster.NowMs += 3_600_000;
        _cluster.Shards(shard => shard with { Forecast = calm }).Settle();
        Assert.Equal([12, 0, 0], _cluster.Led);
    }

    [Theory]
    [InlineData(1.2, 90e-6, 2)]
    [InlineData(0.8, 90e-6, 0)]
    [InlineData(0.8, 3e-6, 2)]
    public void Leaders_gather_on_a_saturated_node_if_forwarding_costs_it_more_than_leading(
        double price, double executionSeconds, int moves)
    {
        var cluster = new TestCluster().AddNodes(3).ChangeNode(1, node => node with
        {
            Entry = new EntryLoad(9000) { FollowerReadsPerSecond = 6000 },
            Used = node.Used with { CpuCores = 0.3 + (0.6 * price) },
            Utilization = node.Utilization with { Cpu = 0.3 + (0.6 * price) },
        });
        for (var shard = 0; shard < 3; shard++)
        {
            cluster.AddShard(0.3, InTurns(3)(shard), TestCluster.Flat(0.3))
                .ChangeShard(shard + 1, load => load with
                {
                    Entry = new(new(1), 3000, 3000),
                    ExecutionCpuSeconds = executionSeconds,
                });
        }
        var costs = TestCluster.Costs with { FollowerReadCpuSeconds = price * TestCluster.CoresPerOp };
        _cluster.Snapshot = cluster.Snapshot() with { MaintainsPlacement = true, ReplicaCount = 3, Costs = costs };

        var rows = _cluster.Decide().Recommendations;

        Assert.Equal(moves, rows.Count(row => row.Cause == MoveCause.NearClients));
        Assert.Equal(moves == 0, rows.Any(row => row.From == new NodeId(1)));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(6)]
    public void New_nodes_get_their_replicas_and_the_entry_node_leads_those_that_it_keeps(int nodes)
    {
        _cluster.Snapshot = new PlacedCluster(new string('a', nodes), 48, InTurns(3)).Snapshot;
        Enter(1, share: 1);
        Assert.All(_cluster.Held, held => Assert.InRange(held, (144 / nodes) - 2, (144 / nodes) + 2));
        Assert.Equal(_cluster.Held[0], _cluster.Led[0]);
    }

    private List<Recommendation> Enter(int node, double share, double perSecond = 100) =>
        _cluster.Shards(shard => shard with { Entry = new(new(node), share * perSecond, perSecond) }).Settle();
}
