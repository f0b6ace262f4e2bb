using System.Net.Http.Json;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Initial nodes lose their disks, and start again with the same settings.</summary>
[Trait("Category", Categories.Slow)]
public sealed class RejoinTests
{
    [Fact]
    public async Task Empty_nodes_replace_themselves_bootstrap_no_second_cluster_and_join_after_a_recovery()
    {
        await using var nodes = new RejoiningNodes();
        nodes.Start(1, 2, 3);
        await nodes.UntilServingAsync(1, 2, 3);
        await nodes.CallAsync(1, "set k kept");
        await nodes.UntilAsync(
            () => nodes[1]!.Guard.IsComplete && nodes[2]!.Guard.IsComplete, "the initial nodes have not registered");

        await LoseOneDiskAsync(nodes);
        await LoseMajorityAsync(nodes);
    }

    private static async Task LoseOneDiskAsync(RejoiningNodes nodes)
    {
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
    }

    /// <summary>The first number of n3 has been removed by now, and that of n2 is declared lost.</summary>
    private static async Task LoseMajorityAsync(RejoiningNodes nodes)
    {
        await nodes.StopAsync(1, 2, 3);
        nodes.LoseDisk(2);
        nodes.LoseDisk(3);
        nodes.Start(2, 3);
        await nodes.UntilAsync(
            () => nodes[2]?.Search.HasSearched == true && nodes[3]?.Search.HasSearched == true, "nobody has searched");
        Assert.False(nodes[2]!.Core.Bootstrap.MayCreate() || nodes[3]!.Core.Bootstrap.MayCreate());

        await nodes.StopAsync(3);
        nodes.Start(1);
        await nodes.UntilAsync(() => nodes[1] is not null && nodes[2] is null, "n2 does not wait to rejoin");
        using var http = new HttpClient();
        var url = $"http://{nodes[1]!.Options.AdminListen}/api/v1/recovery";
        await nodes.UntilAsync(IsRecoveredAsync, "the recovery is not complete");
        nodes.Start(3);

        await nodes.UntilAsync(
            () => nodes[2]?.Identity.Number > 3 && nodes[3]?.Identity.Number > 3, "the nodes have not rejoined");
        await nodes.UntilServingAsync(1, 2, 3);
        Assert.Equal("\"kept\"", await nodes.CallAsync(2, "get k"));
        await nodes.UntilAsync(IsRecoveredAsync, "the recovery mistakes the new nodes for the lost ones");

        // The survivor restarts during the recovery, and n2 joins as soon as it can.
        async Task<bool> IsRecoveredAsync()
        {
            await Waiting.LastAsync(TimeSpan.FromMilliseconds(500));
            try
            {
                using var reply = await http.PostAsJsonAsync(url, new(["n2", "n3"]), AdminJson.Default.RecoveryRequest);
                return reply.IsSuccessStatusCode
                    && (await reply.Content.ReadFromJsonAsync(AdminJson.Default.RecoveryView))!.IsComplete;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }
}
