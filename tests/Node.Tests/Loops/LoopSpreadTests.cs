using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Tests.Loops;

public sealed class LoopSpreadTests
{
    private const int LedAboveEvenMax = 3;
    private const int HeldAboveEvenMax = 5;

    [Theory]
    [InlineData(12)]
    [InlineData(48)]
    [InlineData(256)]
    public void What_a_node_leads_and_holds_in_a_new_cluster_spreads_evenly(int shards)
    {
        for (var nodes = 1; nodes <= 12; nodes++)
        {
            var founded = BootstrapLayout.Shards(new FoundCluster("loops", nodes, shards, 3));
            for (var node = 1; node <= nodes; node++)
            {
                var led = founded.Where(shard => shard.Replicas[0].Node == node);
                var held = founded.Where(shard => shard.Replicas.Any(replica => replica.Node == node));
                for (var loops = 1; loops <= 16; loops++)
                {
                    Assert.InRange(AboveEven(led, loops), 0, LedAboveEvenMax);
                    Assert.InRange(AboveEven(held, loops), 0, HeldAboveEvenMax);
                }
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public void In_a_cluster_of_default_size_no_loop_leads_more_than_another(int nodes)
    {
        var founded = BootstrapLayout.Shards(new FoundCluster("loops", nodes, 48, 3));
        foreach (var loops in new[] { 2, 4, 8 })
        {
            Assert.All(
                founded.GroupBy(shard => shard.Replicas[0].Node), led => Assert.Equal(0, AboveEven(led, loops)));
        }
    }

    [Fact]
    public void The_meta_group_is_on_the_first_loop_and_no_loop_is_left_out()
    {
        for (var loops = 1; loops <= NodeOptions.LoopsMax; loops++)
        {
            Assert.Equal(0, LoopSpread.LoopOf(BootstrapLayout.MetaGroup, loops));
            var used = Enumerable.Range(0, 4097).Select(id => LoopSpread.LoopOf((ulong)id, loops)).Distinct().Order();
            Assert.Equal(Enumerable.Range(0, loops), used);
        }
    }

    /// <summary>How many shards the fullest loop has more than if all had as many.</summary>
    private static int AboveEven(IEnumerable<ShardRecord> shards, int loops)
    {
        var counts = shards.CountBy(shard => LoopSpread.LoopOf((ulong)shard.Id, loops)).Select(loop => loop.Value)
            .ToArray();
        return counts.Length == 0 ? 0 : counts.Max() - ((counts.Sum() + loops - 1) / loops);
    }
}
