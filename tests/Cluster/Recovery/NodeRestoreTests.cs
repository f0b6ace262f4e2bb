using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Recovery;

/// <summary>A restore in which the nodes read the repository. The simulator covers their faults.</summary>
[Trait("Category", Categories.Slow)]
public sealed class NodeRestoreTests
{
    private const string ByNodes = "the nodes are loading";

    private static readonly ClusterShape s_shape =
        new() { Nodes = 1, Replicas = 1, Shards = 2, Loops = 1, HasStandalonePorts = true };

    [Fact]
    public async Task The_nodes_load_a_whole_backup_unless_a_rule_of_the_cluster_has_to_be_checked()
    {
        await using var source = await LiveCluster.StartAsync(s_shape);
        var repository = Path.Combine(source.Folder, "repository");
        var version = await FillAsync(source, repository);
        await using var target = await LiveCluster.StartAsync(s_shape with { Nodes = 2, Replicas = 2, Shards = 3 });
        await using var small = await LiveCluster.StartAsync(s_shape with { More = ["--databases", "4"] });
        using var client = await target.ConnectStandaloneAsync();
        using var watching = await target.ConnectStandaloneAsync();
        Assert.Equal("+OK", watching.Call("WATCH hash"));

        var output = (await RestoreAsync(target)).Checked();

        Assert.Matches($"(?s){ByNodes}.*continues after a resync.*restored 4 keys of 2 shards", output);
        Assert.Equal("closed", watching.Call("PING"));
        Assert.Equal(
            ["\"1\"", ":7", "+OK", "+OK", "\"9\"", "+OK"],
            client.Pipeline("GET order:0", "FCALL seven 0", "SET order:1 1", "SELECT 9", "GET nine", "SELECT 0"));
        Assert.DoesNotContain("ann", client.Call("ACL USERS"), StringComparison.Ordinal);
        Assert.True(RepositoryTests.VersionOf(client, "order:1") > version + (1L << 36));
        await Waiting.UntilAsync(
            () => client.Call("XRANGE changes:orders - +") is var all && all.Contains("order:0")
                && all.Contains("resync") && all.Contains("order:1"),
            LiveCluster.ReadyTimeout, () => client.Call("XRANGE changes:orders - +"));
        (await RestoreAsync(target)).AssertRefused(1, "contains keys");

        (await RestoreAsync(small)).AssertRefused(1, "cannot use database 9");
        using var other = await small.ConnectStandaloneAsync();
        Assert.Equal(":0", other.Call("DBSIZE"));

        Task<ToolResult> RestoreAsync(LiveCluster into) =>
            Ctl.TryRunAsync(into.AdminPorts[0], "restore", "--from", repository, "--temp", into.Folder);
    }

    /// <summary>Returns the version of a key.</summary>
    private static async Task<long> FillAsync(LiveCluster source, string repository)
    {
        await Ctl.RunAsync(source.AdminPorts[0], "changes", "create", "orders", "--match", "order:*");
        await Ctl.RunAsync(source.AdminPorts[0], "backup", "start", "--to", repository);
        using var client = await source.ConnectStandaloneAsync();
        Assert.DoesNotContain(client.Pipeline(
            "FUNCTION LOAD \"#!lua name=a\\nredis.register_function('seven', function() return 7 end)\"",
            "ACL SETUSER ann on >pw +get", "SET order:0 1 EX 3600", "HSET hash a 1", "SELECT 9", "SET nine 9",
            "SELECT 0"), Safety.IsError);
        await Waiting.UntilAsync(
            () => client.Call("XLEN changes:orders") == ":1", LiveCluster.ReadyTimeout, () => "nothing is captured");
        using var api = new AdminApi(source.AdminPorts);
        await api.AwaitBackupAsync();
        await Ctl.RunAsync(source.AdminPorts[0], "backup", "stop");
        return RepositoryTests.VersionOf(client, "order:0");
    }
}
