using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Tests.Hosting;
using ShardStore.Tests;
using static ShardStore.Node.Tests.Hosting.InitialNodes;

namespace ShardStore.Node.Tests.Recovery;

[Trait("Category", Categories.Slow)]
public sealed class LastSurvivorTests
{
    private const string Disk = "disk";

    [Theory]
    [InlineData(ControlPlaneKind.DotNext)]
    [InlineData(ControlPlaneKind.Builtin)]
    public async Task It_names_the_missing_nodes_after_a_restart_and_keeps_them_out_after_the_recovery(
        ControlPlaneKind plane)
    {
        // A node that is killed has not recorded how much of its log is committed.
        await using var nodes = new InitialNodes(plane, usesFile: false) { StopsAbruptly = true };
        await nodes.StartAsync(Disk, 1, 2, 3);
        await nodes.UntilJoinedAsync(1, 2, 3);
        await nodes.ExpectAsync(1, "set k v", "OK");
        await nodes.StopAsync(1, 2, 3);
        await nodes.StartAsync(Disk, 1);

        await UntilAnswersAsync(nodes, "/api/v1/cluster", "n2 and n3 are down");
        await UntilAnswersAsync(nodes, "/metrics", "shardstore_shards_without_leader 1");
        await UntilAnswersAsync(nodes, "/api/v1/session", "roles");
        var view = JsonSerializer.Deserialize(
            await UntilAnswersAsync(nodes, "/api/v1/recovery?lost=n2,n3", "shards"), AdminJson.Default.RecoveryView)!;
        Assert.Empty(view.IncompleteTransactions!);
        var plan = await nodes[1].Core.Recovery.PlanAsync(["n2", "n3"], default);
        await nodes.StopAsync(1);
        plan.OrderFor(1).Write(nodes.OptionsOf(1, Disk).Dir);

        // The lost nodes know no address of the recovered cluster.
        await using (var moved = await StartElsewhereAsync(nodes))
        {
            await UntilAnswersAsync(nodes, "/api/v1/alerts", "shard 1 has 1 of 3");
            Assert.True(moved.Core.Meta.State.Cluster!.Scaling!.Version > 1_000);
            await nodes.StartAsync(Disk, 2);
            await UntilAsync(() => nodes.Exits.ContainsKey(2), "n2 still runs");
            Assert.Contains("declared lost", nodes.Exits[2]);
            await nodes.StopAsync(2);
        }
        var refusal = await Assert.ThrowsAsync<IOException>(() => nodes.StartAsync(Disk, 2));
        Assert.Contains("declared lost", refusal.Message);
    }

    private static Task<NodeRuntime> StartElsewhereAsync(InitialNodes nodes)
    {
        var port = Ports.Free(1)[0];
        var options = nodes.OptionsOf(1, Disk) with
        {
            PeerListen = new IPEndPoint(IPAddress.Loopback, port),
            PeerAnnounce = new HostPort("127.0.0.1", port),
        };
        return NodeRuntime.StartAsync(options, new NodeEnvironment
        {
            Loggers = NullLoggerFactory.Instance,
            OnFatal = (reason, _) => nodes.Exits[1] = reason,
        });
    }

    private static async Task<string> UntilAnswersAsync(InitialNodes nodes, string path, string expected)
    {
        var (status, text) = (default(HttpStatusCode), "");
        await Waiting.UntilAsync(
            async () =>
            {
                (status, text) = await nodes.AdminAsync(1, HttpMethod.Get, path);
                return status == HttpStatusCode.OK && text.Contains(expected, StringComparison.Ordinal);
            },
            TimeSpan.FromSeconds(90), () => $"{path}: {status} {text} {string.Concat(nodes.Exits.Values)}");
        return text;
    }
}
