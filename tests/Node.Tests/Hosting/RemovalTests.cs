using System.Net;
using ShardStore.Balancer;
using ShardStore.Node.Hosting;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Hosting;

[Trait("Category", Categories.Slow)]
public sealed class RemovalTests
{
    private static readonly string[] s_remains = ["identity", "lock", "removed"];

    [Fact]
    public async Task A_removed_node_deletes_its_data_at_its_next_start_or_stop_but_a_copy_does_not()
    {
        await using var nodes = new InitialNodes(ControlPlaneKind.DotNext, usesFile: false);
        nodes.Configure = (_, options) => options with { Balancer = BalancerMode.Off };
        await nodes.StartAsync("disk", 1, 2, 3);
        await nodes.UntilJoinedAsync(1, 2, 3);
        await JoinAsync(nodes, number: 4);
        var (original, copy) = (nodes.OptionsOf(4, "disk").Dir, nodes.OptionsOf(4, "copy").Dir);
        await nodes.StopAsync(4);
        var files = RemovedDirectoryTests.FilesIn(original);
        Assert.Contains(files, file => file.StartsWith("order/", StringComparison.Ordinal));
        foreach (var file in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(copy, file))!);
            File.Copy(Path.Combine(original, file), Path.Combine(copy, file));
        }
        await RemoveAsync(nodes);

        Assert.Contains("Its data was kept", await RunUntilExitAsync(nodes, "copy"));
        Assert.Contains("origin", RemovedDirectoryTests.FilesIn(copy));
        Assert.Contains("Its data was deleted", await RunUntilExitAsync(nodes, "disk"));
        Assert.Equal(s_remains, RemovedDirectoryTests.FilesIn(original));
        await Assert.ThrowsAsync<IOException>(() => nodes.StartAsync("disk", 4));

        nodes.Configure = (_, options) =>
            options with { Balancer = BalancerMode.Off, Scaling = new() { Rejoins = true } };
        await JoinAsync(nodes, number: 5);
        await RemoveAsync(nodes);
        await nodes.StopAsync(4);
        Assert.Equal(s_remains, RemovedDirectoryTests.FilesIn(original));
    }

    private static async Task JoinAsync(InitialNodes nodes, int number)
    {
        await nodes.StartAsync("disk", 4);
        await InitialNodes.UntilAsync(
            () => nodes[4].IsReady()
                && nodes[4].Core.Meta.State.Nodes.GetValueOrDefault(number) is { DiskId.Length: > 0 },
            $"n4 has not joined as node {number}");
    }

    private static Task RemoveAsync(InitialNodes nodes) => Waiting.UntilAsync(
        async () => (await nodes.AdminAsync(1, HttpMethod.Delete, "/api/v1/nodes/n4")).Status
            == HttpStatusCode.NoContent,
        Waiting.EndTimeout, () => "n4 has not been removed");

    private static async Task<string> RunUntilExitAsync(InitialNodes nodes, string disk)
    {
        await nodes.StartAsync(disk, 4);
        await InitialNodes.UntilAsync(() => nodes.Exits.ContainsKey(4), "n4 has not exited");
        await nodes.StopAsync(4);
        return nodes.Exits[4];
    }
}
