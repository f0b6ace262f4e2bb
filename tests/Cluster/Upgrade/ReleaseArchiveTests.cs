using System.Net;
using System.Net.Sockets;
using ShardStore.Client;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Upgrade;

/// <summary>What any release has stored opens whole. In each cluster, one node was stopped and two were killed.
/// </summary>
[Trait("Category", Categories.Slow)]
public sealed class ReleaseArchiveTests
{
    private static readonly string[] s_releases = ["1.0.0", "1.1.0", "1.2.0", "1.3.0", "1.4.0", "1.5.0"];

    /// <summary>Release 1.0.0 had only one control plane.</summary>
    public static IEnumerable<object[]> Clusters =>
        from release in s_releases
        from controlPlane in release == "1.0.0" ? (string[])["builtin"] : ["builtin", "dotnext"]
        select new object[] { release, controlPlane };

    [Theory]
    [MemberData(nameof(Clusters))]
    public async Task A_cluster_opens_whole_although_its_nodes_are_killed_during_the_migration(
        string release, string controlPlane)
    {
        var data = new ReleaseArchive(release);
        await using var cluster = await LiveCluster.BeginAsync(ReleaseArchive.Shape, async cluster =>
        {
            await data.UnpackNodesAsync(controlPlane, cluster);
            // This is what a kill leaves while the level of the directory is written.
            await File.WriteAllTextAsync(Path.Combine(cluster.DirOf(2), "identity.tmp"), "torn");
        });
        // A node listens once its directory is migrated. The metadata follows when a majority has found each other.
        for (var node = 0; node < 2; node++)
        {
            (await cluster.ConnectAtOnceAsync(node)).Dispose();
            await cluster.RestartAsync(node);
        }
        await cluster.WaitReadyAsync();

        await data.CheckKeysAsync(cluster, replicas: 2);
        await CheckMetadataAsync(cluster, data, controlPlane);
        Assert.Contains("A rollback to 1.5.0 is possible", await Ctl.RunAsync(cluster.AdminPorts[0], "upgrade"));
        Assert.Contains("1.6.0 is finalized", await Ctl.RunAsync(cluster.AdminPorts[0], "upgrade", "finalize"));
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints });
        foreach (var key in (string[])["a", "b", "c"])
        {
            Safety.Equal(key, await client.GetStringAsync($"last:{key}"), "a write just before the crash");
            (await client.SetAsync($"last:{key}", "new")).EnsureDone();
        }
    }

    [Theory]
    [InlineData("builtin")]
    [InlineData("dotnext")]
    public async Task The_backups_of_every_release_are_restored(string controlPlane)
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Replicas = 1, Shards = 2, More = ["--control-plane", controlPlane] });
        using var client = await cluster.ConnectAsync();
        foreach (var data in s_releases.Select(release => new ReleaseArchive(release)))
        {
            foreach (var backup in await data.UnpackBackupsAsync(Path.Combine(cluster.Folder, data.Release)))
            {
                string[] metadata = data.Minor >= 2 ? ["--with-users", "--with-policy"] : [];
                await Ctl.RunAsync(cluster.AdminPorts[0], ["restore", "--from", backup, "--verify", .. metadata]);
                await data.CheckKeysAsync(cluster, replicas: 1);
                Assert.Equal(
                    ["+OK", "+OK", data.Minor >= 2 ? ":1" : ":0"],
                    client.Pipeline("flushall", "function flush", "acl deluser app"));
            }
        }
    }

    [Fact]
    public async Task A_directory_is_not_migrated_while_another_node_runs_its_release()
    {
        using var oldNode = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var (identity, before) = ("", Array.Empty<byte>());
        await using var cluster = await LiveCluster.BeginAsync(ReleaseArchive.Shape, async cluster =>
        {
            await new ReleaseArchive("1.4.0").UnpackNodesAsync("dotnext", cluster);
            before = await File.ReadAllBytesAsync(identity = Path.Combine(cluster.DirOf(0), "identity"));
            // The third node fails to start, because this stands in for it.
            oldNode.Bind(new IPEndPoint(IPAddress.Loopback, cluster.PeerPorts[2]));
            oldNode.Listen();
        });
        using var first = await GreetAsync();
        using var second = await GreetAsync();

        var (code, errors) = await cluster.WaitEndAsync(0, LiveCluster.ReadyTimeout);
        await cluster.WaitEndAsync(1, LiveCluster.ReadyTimeout);
        await cluster.WaitEndAsync(2, LiveCluster.ReadyTimeout);
        Assert.Equal(1, code);
        Assert.Contains($":{cluster.PeerPorts[2]} runs a release before 1.5.0", errors);
        Assert.Equal(before, await File.ReadAllBytesAsync(identity));

        async Task<Socket> GreetAsync()
        {
            var asking = await oldNode.AcceptAsync().WaitAsync(LiveCluster.ReadyTimeout);
            await asking.SendAsync((byte[])[.. "SSPR"u8, 4, 0, 0, 0]);
            return asking;
        }
    }

    private static async Task CheckMetadataAsync(LiveCluster cluster, ReleaseArchive data, string controlPlane)
    {
        using var api = new AdminApi(cluster.AdminPorts);
        var view = await api.ClusterAsync();
        Assert.Equal((controlPlane, data.Minor >= 2 ? 4 : 3), (view.ControlPlane, view.ShardCount));
        Assert.Contains("7654321", await Ctl.RunAsync(cluster.AdminPorts[0], "policy", "get"));
        using var connection = await cluster.ConnectAsync();
        Assert.Equal(data.Minor >= 1, connection.Call("auth app a-long-password") == "+OK");
        await Waiting.UntilAsync(
            async () => data.Minor >= 5 || (await api.EventsAsync()).Any(each => each.Kind == EventKinds.Upgrade),
            LiveCluster.ReadyTimeout, cluster.Errors);
        var events = await api.EventsAsync();
        Assert.Equal(EventKinds.Bootstrap, events[0].Kind);
        Assert.Contains(events, each => each.Kind == EventKinds.Policy);
        Assert.DoesNotContain(events, each => each.Kind == EventKinds.Corruption);
    }
}
