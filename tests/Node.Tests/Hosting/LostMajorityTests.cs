using System.Text.Json.Nodes;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Hosting;

[Trait("Category", Categories.Slow)]
public sealed class LostMajorityTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_survivor_redirects_nobody_and_counts_the_shard(bool wasLeader)
    {
        await using var nodes = new InitialNodes(ControlPlaneKind.Builtin, usesFile: false);
        await nodes.StartAsync("disk", 1, 2, 3);
        await nodes.UntilJoinedAsync(1, 2, 3);
        await nodes.ExpectAsync(1, "set k v", "OK");
        var leader = nodes[1].Core.Routing.Map.Shards[0].LeaderNode;
        var survivor = wasLeader ? leader : (leader % 3) + 1;
        int[] others = [.. Enumerable.Range(1, 3).Where(node => node != survivor)];
        // A node that stops gracefully would hand its leadership over.
        await Task.WhenAll(others.Select(node => nodes[node].Transport.DisposeAsync().AsTask()));
        await InitialNodes.UntilAsync(() => !others.Any(nodes[survivor].Core.Routing.IsReachable), "still reachable");
        await InitialNodes.UntilAsync(() => nodes[survivor].Core.Routing.LedShards.IsEmpty, "still the leader");

        Assert.Contains("CLUSTERDOWN", nodes.Call(survivor, "get k", isStandalone: false));
        using var client = await nodes.ConnectAsync(survivor);
        Assert.Contains("CLUSTERDOWN", client.Pipeline("multi", "set k w", "exec")[^1]);
        var status = JsonNode.Parse((await nodes.AdminAsync(survivor, HttpMethod.Get, "/api/v1/cluster")).Text)!;
        Assert.Equal(("unavailable", 1), ((string?)status["state"], (int?)status["shardsWithoutLeader"]));
    }
}
