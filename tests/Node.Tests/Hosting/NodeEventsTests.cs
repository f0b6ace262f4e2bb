using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Hosting;

public sealed class NodeEventsTests
{
    private readonly TestCluster _cluster = new();

    [Fact]
    public void A_node_goes_down_and_comes_back_once_each()
    {
        Assert.Empty(Tell());
        Assert.Equal(["n2 nodeDown"], Tell(down: 2));
        Assert.Empty(Tell(down: 2));
        Assert.Equal(["n2 nodeUp"], Tell());
        Assert.Empty(Tell());
    }

    /// <summary>What is told, each put on record.</summary>
    private List<string> Tell(int down = 0)
    {
        var told = NodeEvents.Of(_cluster.ViewOf(1), node => node == down).ToList();
        foreach (var happened in told)
            _cluster.Apply(happened);
        return [.. told.Select(happened => $"{happened.Data!.Node} {happened.Data.Type}")];
    }
}
