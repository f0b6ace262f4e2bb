using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Tests.Hosting;

public sealed class LostAddressTests
{
    [Fact]
    public void Only_a_node_whose_host_and_port_a_later_node_uses_has_lost_its_address()
    {
        var map = new ShardMap(
            1, "", [Node(1, "a", 7001), Node(2, "b", 7001), Node(3, "a", 7002), Node(4, "b", 7001)], []);

        Assert.Equal([2], Enumerable.Range(1, 5).Where(map.HasLostAddress));
    }

    private static NodeEntry Node(int number, string host, int port) =>
        new(number, $"n{number}", "", host, port, 0, 0, "", 1);
}
