using System.Net;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Initial nodes lose their disks, and start again with the same settings.</summary>
[Trait("Category", Categories.Slow)]
public sealed class RejoinTests
{
    [Fact]
    public async Task An_empty_node_bootstraps_no_second_cluster_and_replaces_itself_under_a_new_number()
    {
        await using var nodes = new RejoiningNodes();
        nodes.Start(1, 2, 3);
        await nodes.UntilServingAsync(1, 2, 3);
        await nodes.CallAsync(1, "set k kept");
        await nodes.UntilAsync(
            () => nodes[1]!.Guard.IsComplete && nodes[2]!.Guard.IsComplete, "the initial nodes have not registered");

        await nodes.StopAsync(3);
        nodes.LoseDisk(3);
        nodes.Start(3);

        await nodes.UntilAsync(() => nodes[3]?.Identity.Number > 3, "n3 has not rejoined");
        var number = nodes[3]!.Identity.Number;
        await nodes.UntilAsync(
            () => nodes[1]!.Core.Routing.Map is var map
                && map.Nodes.Select(node => node.Name).Order().SequenceEqual(["n1", "n2", "n3"])
                && map.Shards.All(shard => shard.Replicas.Any(replica => replica.Node == number)),
            "the former n3 has not been replaced");
        await nodes.StopAsync(3);
        nodes.Start(3);
        await nodes.UntilServingAsync(3);
        Assert.Equal((number, "\"kept\""), (nodes[3]!.Identity.Number, await nodes.CallAsync(3, "get k")));

        await nodes.StopAsync(1, 2, 3);
        nodes.LoseDisk(2);
        nodes.LoseDisk(3);
        nodes.Start(2, 3);
        await nodes.UntilAsync(
            () => nodes[2]?.Search.HasSearched == true && nodes[3]?.Search.HasSearched == true, "nobody has searched");
        Assert.False(nodes[2]!.Guard.MayBootstrap || nodes[3]!.Guard.MayBootstrap);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await nodes.AdminAsync(2, HttpMethod.Get, "/readyz")).Status);
    }
}
