using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using static ShardStore.Node.Tests.Hosting.InitialNodes;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Two of three initial nodes start with empty disks.</summary>
[Trait("Category", Categories.Slow)]
public sealed class SecondClusterTests
{
    private const string Suspended = "CLUSTERDOWN This cluster has stopped serving";

    [Theory]
    [InlineData(ControlPlaneKind.DotNext, false, "127.0.0.1", "has lost its data")]
    [InlineData(ControlPlaneKind.Builtin, true, "127.0.0.1", "has lost its data")]
    [InlineData(ControlPlaneKind.DotNext, true, "localhost", "the nodes in --join belong to cluster id")]
    public async Task They_exit_while_the_survivor_answers(
        ControlPlaneKind plane, bool usesFile, string newHost, string reason)
    {
        await using var nodes = new InitialNodes(plane, usesFile);
        await StartOldClusterAsync(nodes);
        // After a restart, the survivor has no leader to tell it how much of its log is committed.
        await nodes.StopAsync(1, 2, 3);
        await nodes.StartAsync("old", 1);
        nodes.Host = newHost;
        // A service manager starts them again, with the directories that the first attempt has left.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            await nodes.StartAsync("new", 2, 3);
            await UntilAsync(() => nodes.Exits.Count == 2, "the empty nodes still run");
            Assert.All((int[])[2, 3], node => Assert.Contains(reason, nodes.Exits[node]));
            Assert.All((int[])[2, 3], node => Assert.Empty(nodes[node].Core.Routing.Map.Shards));
            await nodes.StopAsync(2, 3);
        }
        nodes.Host = "127.0.0.1";
        await nodes.StartAsync("old", 2, 3);
        await nodes.ExpectAsync(2, "get k", "\"old\"");
        Assert.Empty(nodes.Exits);
    }

    [Theory]
    [InlineData(ControlPlaneKind.DotNext)]
    [InlineData(ControlPlaneKind.Builtin)]
    public async Task They_wait_for_the_third_node_until_an_operator_bootstraps_without_it(ControlPlaneKind plane)
    {
        await using var nodes = new InitialNodes(plane, usesFile: false);
        await nodes.StartAsync("new", 2, 3);
        await UntilAsync(() => nodes[2].Resp.State.Users.IsCurrent && nodes[3].Resp.State.Users.IsCurrent, "no leader");
        await Waiting.LastAsync(TimeSpan.FromSeconds(1));
        Assert.All((int[])[2, 3], node => Assert.Empty(nodes[node].Core.Routing.Map.Shards));
        Assert.Contains("run ctl bootstrap", (await nodes.AdminAsync(2, HttpMethod.Get, "/api/v1/cluster")).Text);

        var follower = nodes[nodes[2].Core.Meta.IsLeader ? 3 : 2];
        string[] command = ["ctl", "--admin", $"http://{follower.Options.AdminListen}", "bootstrap"];
        Assert.Contains("is bootstrapped", (await InProcessCommand.RunAsync(command)).Checked());
        await nodes.ExpectAsync(2, "set k new", "OK");
        Assert.Contains("has already been bootstrapped", (await InProcessCommand.RunAsync(command)).Errors);
    }

    [Theory]
    [InlineData(ControlPlaneKind.DotNext, false, "127.0.0.1")]
    [InlineData(ControlPlaneKind.Builtin, true, "localhost")]
    public async Task A_survivor_that_returns_suspends_the_new_cluster_until_an_operator_keeps_it(
        ControlPlaneKind plane, bool usesFile, string newHost)
    {
        await using var nodes = new InitialNodes(plane, usesFile);
        await ReplaceClusterAsync(nodes, newHost);
        await nodes.StartAsync("new", 4);
        await nodes.UntilJoinedAsync(2, 3, 4);
        await nodes.StartAsync("old", 1);
        await AssertSuspendedAsync(nodes, 2, 3, 4);
        await UntilAsync(() => nodes[1].Guard.Conflict is not null, "the survivor has noticed nothing");
        await AssertAlertAsync(nodes, 1, "a second cluster was bootstrapped");
        var (status, refusal) = await KeepAsync(nodes, 1);
        // A survivor that has not loaded the users cannot check logins, and so refuses every change.
        var knowsUsers = nodes[1].Resp.State.Users.IsCurrent;
        Assert.Equal(knowsUsers ? HttpStatusCode.Conflict : HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("a second cluster was bootstrapped", refusal);

        await nodes.StopAsync(1, 2, 3, 4);
        await nodes.StartAsync("new", 2, 3, 4);
        Assert.All((int[])[2, 3, 4], node => Assert.True(nodes[node].Resp.State.IsSuspended));
        await nodes.UntilJoinedAsync(2, 3, 4);
        await nodes.ExpectAsync(4, "get k", Suspended);

        await UntilAsync(() => nodes[4].Resp.State.Users.IsCurrent, "n4 does not know the users");
        Assert.Equal(HttpStatusCode.NoContent, (await KeepAsync(nodes, 4)).Status);
        await nodes.ExpectAsync(2, "get k", "\"new\"");
        await nodes.ExpectAsync(3, "get k", "\"new\"");
        await nodes.StopAsync(2);
        await nodes.StartAsync("new", 2);
        Assert.Null(nodes[2].Guard.Conflict);
        Assert.Empty(nodes.Exits);
    }

    [Fact]
    public async Task Emptying_the_survivor_also_keeps_the_new_cluster()
    {
        await using var nodes = new InitialNodes(ControlPlaneKind.Builtin, usesFile: false);
        await ReplaceClusterAsync(nodes, "127.0.0.1");
        using var subscriber = await nodes.ConnectAsync(2);
        subscriber.Call("subscribe news");
        await nodes.StartAsync("old", 1);
        await AssertSuspendedAsync(nodes, 2, 3);
        await UntilAsync(() => nodes[2].Resp.ConnectionCount == 0, "the subscriber is still connected");
        await nodes.StopAsync(1);
        await nodes.StartAsync("new", 1);
        await nodes.ExpectAsync(1, "get k", "\"new\"");
        await UntilAsync(() => nodes[2].Guard.Conflict is null && nodes[3].Guard.Conflict is null, "still suspended");
    }

    [Fact]
    public async Task The_original_disks_bring_the_older_cluster_back()
    {
        await using var nodes = new InitialNodes(ControlPlaneKind.DotNext, usesFile: false);
        await ReplaceClusterAsync(nodes, "127.0.0.1");
        await nodes.StartAsync("old", 1);
        await UntilAsync(() => nodes[1].Guard.Conflict is not null, "the survivor has noticed nothing");
        await nodes.StopAsync(2, 3);
        await nodes.StartAsync("old", 2, 3);
        await nodes.ExpectAsync(2, "get k", "\"old\"");
        await UntilAsync(() => nodes[1].Guard.Conflict is null, "the alert still fires");
        Assert.Empty(nodes.Exits);
    }

    [Fact]
    public async Task Two_clusters_do_not_connect_through_nodes_that_have_no_record_of_each_other()
    {
        await using var nodes = new InitialNodes(ControlPlaneKind.Builtin, usesFile: false);
        await nodes.BootstrapAsync("old", 1, 2);
        await nodes.ExpectAsync(1, "set k old", "OK");
        await nodes.StopAsync(1, 2);
        await nodes.BootstrapAsync("new", 2, 3);
        await nodes.StartAsync("old", 1);
        await AssertSuspendedAsync(nodes, 2, 3);
        await UntilAsync(() => nodes[1].Guard.Conflict is not null, "the survivor has noticed nothing");
        Assert.False(nodes[1].Guard.Conflict!.IsSuspended);
        Assert.Equal(0, nodes[1].Transport.Counters.FramesReceived);
    }

    private static async Task StartOldClusterAsync(InitialNodes nodes)
    {
        await nodes.StartAsync("old", 1, 2, 3);
        await nodes.UntilJoinedAsync(1, 2, 3);
        await nodes.ExpectAsync(1, "set k old", "OK");
    }

    private static async Task ReplaceClusterAsync(InitialNodes nodes, string newHost)
    {
        await StartOldClusterAsync(nodes);
        await nodes.StopAsync(1, 2, 3);
        nodes.Host = newHost;
        await nodes.BootstrapAsync("new", 2, 3);
        await nodes.ExpectAsync(2, "set k new", "OK");
    }

    private static async Task AssertSuspendedAsync(InitialNodes nodes, params int[] members)
    {
        foreach (var node in members)
        {
            await UntilAsync(() => nodes[node].Resp.State.IsSuspended, $"n{node} still serves");
            foreach (var command in (string[])["get k", "set k 1", "dbsize", "scan 0", "publish a b", "eval return 0"])
            {
                Assert.Contains(Suspended, nodes.Call(node, command, isStandalone: false));
                Assert.Contains(Suspended, nodes.Call(node, command, isStandalone: true));
            }
            Assert.Contains("cluster_state:fail", nodes.Call(node, "cluster info", isStandalone: false));
            var ready = await nodes.AdminAsync(node, HttpMethod.Get, "/readyz?scope=node");
            Assert.Equal(HttpStatusCode.ServiceUnavailable, ready.Status);
            Assert.Contains("belongs to an older cluster", ready.Text);
            await AssertAlertAsync(nodes, node, "belongs to an older cluster: n1 at ");
        }
    }

    private static async Task AssertAlertAsync(InitialNodes nodes, int node, string text)
    {
        var (status, alerts) = await nodes.AdminAsync(node, HttpMethod.Get, "/api/v1/alerts");
        var alert = status == HttpStatusCode.OK
            ? "\"kind\": ?\"clusterConflict\",\\s*\"severity\": ?\"critical\""
            : "critical alert clusterConflict: ";
        Assert.Matches(alert, alerts);
        Assert.Contains(text, alerts);
        Assert.Contains("ctl keep-cluster", alerts);
    }

    private static Task<(HttpStatusCode Status, string Text)> KeepAsync(InitialNodes nodes, int node) =>
        nodes.AdminAsync(node, HttpMethod.Post, "/api/v1/cluster/keep");
}
