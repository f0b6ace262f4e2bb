using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>Node 1 serves all that it can, and leads four equal shards. The other nodes are idle.</summary>
public class SurpriseReliefTests
{
    private readonly TestCluster _cluster = new TestCluster().AddNodes(4);

    public SurpriseReliefTests()
    {
        for (var shard = 1; shard <= 4; shard++)
        {
            // The shards account for only a part of the CPU that their requests take.
            _cluster.AddShard(0.25, [1, 2 + (shard % 3), 2 + ((shard + 1) % 3)], TestCluster.Flat(0.01))
                .ChangeShard(shard, load => load with { AttributedCpuCores = 0.1 });
        }
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0.05, 1)]
    [InlineData(0.5, 2)]
    [InlineData(1.2, 3)]
    public void As_many_leaders_leave_as_the_demand_needs_including_what_waits(double unserved, int transfers)
    {
        var rows = Relieve(unserved);

        Assert.Equal(transfers, rows.Length);
        Assert.All(rows, row => Assert.Equal((MoveKind.LeaderTransfer, MoveCause.Overload), (row.Kind, row.Cause)));
        Assert.Equal(transfers, rows.DistinctBy(row => row.To).Count());
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public void A_move_that_has_saturated_its_target_is_corrected_despite_the_cooldown_but_only_once(
        int earlierMoves, int transfers)
    {
        _cluster.Policy = _cluster.Policy with { PinnedShards = [2, 3, 4] };
        for (var move = 0; move < earlierMoves; move++)
        {
            _cluster.Recent.Add(new FinishedMove(
                new ShardId(1), new NodeId(3), new NodeId(1), MoveKind.LeaderTransfer,
                TestCluster.NowMs - 2_000 - (10_000 * move))
            { Cause = MoveCause.Overload });
        }

        Assert.Equal(transfers, Relieve(unserved: 0.5).Length);
    }

    [Fact]
    public void Nothing_moves_while_the_balancer_is_off()
    {
        _cluster.Policy = _cluster.Policy with { Mode = BalancerMode.Off };
        Assert.Empty(Relieve(unserved: 0.5));
    }

    [Fact]
    public void Nothing_moves_to_nodes_that_are_saturated_too()
    {
        for (var node = 2; node <= 4; node++)
        {
            _cluster.AddShard(1, [node]).ChangeNode(node, load => load with { UnservedShare = 0.4 })
                .ChangeShard(3 + node, load => load with { AttributedCpuCores = 1 });
        }
        Assert.Empty(Relieve(unserved: 0.5));
    }

    [Theory]
    [InlineData(0.4, true)]
    [InlineData(0.7, false)]
    public void A_large_backlog_of_one_second_does_not_saturate_a_second_node(double others, bool moves)
    {
        for (var node = 2; node <= 4; node++)
            _cluster.AddShard(others, [node]);
        Assert.Equal(moves, Relieve(unserved: 0.8).Length > 0);
    }

    private Recommendation[] Relieve(double unserved) => [.. Planner.Relieve(
        _cluster.ChangeNode(1, node => node with { UnservedShare = unserved }).Snapshot(), TestCluster.NowMs, seed: 1)];
}
