using Xunit;
using static ShardStore.Balancer.Tests.Placement.PlacedCluster;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>The leaders of shards that transactions use together.</summary>
public class AffinityTests
{
    private readonly PlacedCluster _cluster = new("aaa", 48, InTurns(3));

    [Fact]
    public void A_group_gets_one_leader_node_and_the_nodes_stay_even()
    {
        int[][] groups = [[1, 2, 3, 5, 6], [10, 11]];
        Use(100, groups);

        Assert.Equal(4, _cluster.Settle().Count(row => row.Cause == MoveCause.UsedTogether));

        Assert.All(groups, group => Assert.Single(LeadersOf(group)));
        Assert.Equal([16, 16, 16], _cluster.Led);
    }

    [Fact]
    public void Whole_groups_return_to_a_restarted_node()
    {
        int[][] groups = [.. Enumerable.Range(1, 48).Chunk(2)];
        Use(100, groups);
        _cluster.Silence(1, 15).Settle();

        _cluster.Node(1, node => node with { State = NodeState.Active, SilentSeconds = 0 }).Settle();

        Assert.All(groups, group => Assert.Single(LeadersOf(group)));
        Assert.Equal([16, 16, 16], _cluster.Led);
    }

    [Theory]
    [InlineData(0.1, 1)]
    [InlineData(0.45, 2)]
    public void A_group_stays_apart_if_it_would_overload_a_node(double cores, int leaders)
    {
        var cluster = new TestCluster().AddNodes(3);
        for (var shard = 0; shard < 12; shard++)
            cluster.AddShard(shard < 2 ? cores : 0.001, InTurns(3)(shard), TestCluster.Flat(shard < 2 ? cores : 0.001));
        _cluster.Snapshot = cluster.Snapshot() with { MaintainsPlacement = true, ReplicaCount = 3 };
        Use(100, [[1, 2]]);

        Assert.DoesNotContain(_cluster.Settle(), row => row.Cause.IsForLoad());
        Assert.Equal(leaders, LeadersOf([1, 2]).Length);
    }

    [Fact]
    public void Rare_scattered_and_very_wide_requests_move_nothing()
    {
        Use(5, [[1, 2]]);
        Assert.Empty(_cluster.Settle());
        Use(100, [.. Enumerable.Range(2, 12).Select(other => new[] { 1, other })]);
        Assert.Empty(_cluster.Settle());
        Use(100, [[.. Enumerable.Range(1, 20)]]);
        Assert.Empty(_cluster.Settle());
    }

    [Fact]
    public void A_group_follows_the_move_of_an_operator()
    {
        _cluster.Finish(new FinishedMove(new(1), new(1), new(3), MoveKind.LeaderTransfer, _cluster.NowMs));
        Use(100, [[1, 4, 7]]);

        _cluster.Settle();

        Assert.Equal([3], LeadersOf([1, 4, 7]));
    }

    [Fact]
    public void Random_groups_come_to_rest()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var (random, shards) = (new Random(seed), Enumerable.Range(1, 48).ToArray());
            var nodes = random.Next(3, 8);
            random.Shuffle(shards);
            _cluster.Snapshot = new PlacedCluster(new string('a', nodes), 48, InTurns(nodes - (seed % 2 * nodes / 4)))
                .Snapshot;
            Use(100, [.. shards.Take(random.Next(8, 49)).Chunk(random.Next(2, 7))]);

            Assert.InRange(_cluster.Settle().Count(row => row.Cause == MoveCause.UsedTogether), 1, 2 * shards.Length);
        }
    }

    private int[] LeadersOf(int[] group) =>
        [.. group.Select(shard => _cluster.Snapshot.Shards[shard - 1].Leader.Value).Distinct()];

    private void Use(double perSecond, int[][] requests)
    {
        var pairs = requests.SelectMany(shards => shards.SelectMany(_ => shards, (one, other) => (one, other)));
        _cluster.Snapshot = _cluster.Snapshot with
        {
            JointUses = [.. pairs.Where(pair => pair.one <= pair.other).CountBy(pair => pair)
                .Select(each => new JointUse(new(each.Key.one), new(each.Key.other), perSecond * each.Value))],
        };
    }
}
