using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>What the planner keeps up to date move by move is what it would be if it were made anew.</summary>
public class PlanStateTests
{
    [Fact]
    public void Nodes_that_are_exactly_alike_are_ordered_by_the_seed()
    {
        var snapshot = new TestCluster().AddNodes(20).Snapshot();
        int[] Order(ulong seed) => new Round(snapshot, 0, seed, PredictiveParts.All, isExplained: false).Emptiest;

        Assert.NotEqual(Order(1), Order(2));
        Assert.Equal(Order(1).Order(), Order(2).Order());
    }

    [Fact]
    public void What_a_change_would_leave_is_what_it_leaves()
    {
        var random = new Random(4);
        var state = StateOf(LargeSnapshots.Build(12, 200, 3, 0.5, 0.9));
        var report = new OutlookReport(state, new TriggerRules(), TestCluster.NowMs);
        for (var round = 0; round < 100; round++)
        {
            var action = new PlannedAction(AnyMove(state, random));
            var change = round % 2 == 0 ? action.AtSource(state) : action.AtTarget(state);
            var expected = report.Of(change).High;

            state.Apply(action.Away);

            var left = report.Of(NodeChange.None(change.Node)).High;
            Assert.All(expected.Zip(left), pair => Assert.Equal(pair.First, pair.Second, 1e-9));
        }
    }

    [Fact]
    public void Replicas_leaders_and_lists_agree_after_many_moves()
    {
        var random = new Random(5);
        var state = StateOf(LargeSnapshots.Build(15, 150, 3, 0.5, 0.9));
        for (var round = 0; round < 500; round++)
            state.Apply(AnyMove(state, random));
        for (var shard = 0; shard < 150; shard++)
        {
            var holders = state.Replicas(shard).ToArray().Select(replica => replica.Node).ToArray();
            Assert.Equal(3, holders.Distinct().Count());
            Assert.Contains(state.Leader(shard), holders);
            var lists = Enumerable.Range(0, 15).Where(node => state.ShardsOf(node).Contains(shard));
            Assert.Equal(holders.Order(), lists);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1_000_000)]
    public void Nodes_are_found_by_ids_near_and_far(int stride)
    {
        var nodes = Enumerable.Range(1, 30)
            .Select(i => new NodeLoad { Id = new NodeId(i * stride), CapacityCores = 1 }).ToArray();
        var index = new NodeIndex(nodes);
        for (var i = 0; i < nodes.Length; i++)
            Assert.True(index.TryAdd(nodes[i].Id, i));
        Assert.False(index.TryAdd(nodes[7].Id, 9));
        Assert.True(index.TryFind(nodes[7].Id, out var place));
        Assert.Equal(7, place);
        foreach (var id in new[] { -1, 0, (30 * stride) + 1, int.MaxValue })
            Assert.False(index.TryFind(new NodeId(id), out _), $"node {id}");
    }

    private static PlanState StateOf(ClusterSnapshot snapshot) => new(snapshot, TestCluster.NowMs);

    private static MoveCandidate AnyMove(PlanState state, Random random)
    {
        var shard = random.Next(state.Shards.Length);
        var leader = state.Leader(shard);
        if (random.Next(2) == 0)
        {
            var followers = state.Replicas(shard).ToArray().Where(replica => replica.Node != leader).ToArray();
            return new MoveCandidate(
                shard, leader, followers[random.Next(followers.Length)].Node, MoveKind.LeaderTransfer);
        }
        var target = random.Next(state.Nodes.Length);
        while (state.Holds(target, shard))
            target = random.Next(state.Nodes.Length);
        return new MoveCandidate(
            shard, state.Replicas(shard)[random.Next(3)].Node, target, MoveKind.ReplicaMove);
    }
}
