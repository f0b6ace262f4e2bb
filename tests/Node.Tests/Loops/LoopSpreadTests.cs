using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Tests.Loops;

public sealed class LoopSpreadTests
{
    private const int LedAboveEvenMax = 0;
    private const int HeldAboveEvenMax = 2;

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
                    Assert.InRange(AboveEven(led, loops, nodes), 0, LedAboveEvenMax);
                    Assert.InRange(AboveEven(held, loops, nodes), 0, HeldAboveEvenMax);
                }
            }
        }
    }

    [Fact]
    public void In_a_cluster_of_default_size_each_loop_leads_one_shard()
    {
        for (var nodes = 1; nodes <= 12; nodes++)
        {
            for (var loops = 1; loops <= NodeOptions.LoopsMax; loops++)
            {
                var spread = new LoopSpread(loops, nodes);
                var places = BootstrapLayout.Shards(new FoundCluster("loops", nodes, nodes * loops, 3))
                    .Select(shard => (shard.Replicas[0].Node, spread.LoopOf((ulong)shard.Id)));
                Assert.Equal(nodes * loops, places.Distinct().Count());
            }
        }
    }

    [Fact]
    public void The_meta_group_is_on_the_first_loop_and_no_loop_is_left_out()
    {
        for (var loops = 1; loops <= NodeOptions.LoopsMax; loops++)
        {
            var spread = new LoopSpread(loops, initialNodes: 0);
            Assert.Equal(0, spread.LoopOf(BootstrapLayout.MetaGroup));
            var used = Enumerable.Range(0, 4097).Select(id => spread.LoopOf((ulong)id)).Distinct().Order();
            Assert.Equal(Enumerable.Range(0, loops), used);
        }
    }

    /// <summary>How many shards the fullest loop has more than if all had as many.</summary>
    private static int AboveEven(IEnumerable<ShardRecord> shards, int loops, int nodes)
    {
        var spread = new LoopSpread(loops, nodes);
        var counts = shards.CountBy(shard => spread.LoopOf((ulong)shard.Id)).Select(loop => loop.Value).ToArray();
        return counts.Length == 0 ? 0 : counts.Max() - ((counts.Sum() + loops - 1) / loops);
    }
}
