using System.Globalization;
using ShardStore.Client;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Life;

/// <summary>The nodes of `dev` share a process, and nothing else.</summary>
[Trait("Category", Categories.Processes)]
public sealed class DevMemberTests
{
    private const int Nodes = 4;
    private const int AdminOffset = 200;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task A_node_that_is_removed_ends_alone()
    {
        var port = Ports.FreeRun(Nodes, 100, AdminOffset);
        await using var dev = NodeProcess.Start(
            "dev", "--nodes", Text(Nodes), "--shards", "2", "--port", Text(port), "--admin-port",
            Text(port + AdminOffset), "--memory-mb", "64", "--balancer", "off");
        await Waiting.UntilAsync(
            () => dev.Output.Contains("Ctrl-C", StringComparison.Ordinal), Patience, () => dev.Errors);
        using var api = new AdminApi([port + AdminOffset]);
        await api.DrainAsync("n4");
        await Waiting.UntilAsync(
            async () => (await api.NodesAsync()).Single(node => node.Name == "n4").ReplicasHeld == 0, Patience,
            () => dev.Errors);
        await Ctl.RunAsync(port + AdminOffset, "remove", "n4");
        await Waiting.UntilAsync(
            () => dev.Errors.Contains("stopping n4, the others continue", StringComparison.Ordinal), Patience,
            () => dev.Errors);
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = [$"127.0.0.1:{port}"] });
        (await client.SetAsync("still", "served")).EnsureDone();
        Safety.Equal("served", (await client.GetAsync("still")).ToString(), "a key after the removal");
        Assert.False(dev.HasExited);
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
