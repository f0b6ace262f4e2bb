using ShardStore.Client;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Upgrade;

/// <summary>The archive holds a three-node cluster of release 1.1.0 for each control plane. Its nodes were killed after
/// 30 keys, a policy and a user had been stored.</summary>
[Trait("Category", Categories.Slow)]
public sealed class ReleasedDirectoryTests
{
    private static readonly string s_archive = Path.Combine(
        ProgramRun.RepositoryRoot(), "tests", "Cluster", "Upgrade", "release-1.1.0.tar.gz");

    [Theory]
    [InlineData("builtin")]
    [InlineData("dotnext")]
    public async Task A_cluster_of_release_1_1_keeps_its_control_plane_keys_policy_and_users(string controlPlane)
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Shards = 3 },
            async cluster => (await ToolProcess.RunAsync(
                "tar", "-C", cluster.Folder, "-xzf", s_archive, "--strip-components=1", controlPlane)).Checked());
        using var api = new AdminApi(cluster.AdminPorts);
        Assert.Equal(controlPlane, (await api.ClusterAsync()).ControlPlane);
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints });
        for (var key = 0; key < 30; key++)
            Safety.Equal($"value-{key}", await client.GetStringAsync($"key:{key}"), "a value after the upgrade");
        Assert.Contains("7654321", await Ctl.RunAsync(cluster.AdminPorts[0], "policy", "get"));
        using var connection = await cluster.ConnectAsync();
        Assert.Equal("+OK", connection.Call("AUTH app a-long-password"));
        await api.SetPolicyAsync("""{ "format": 1, "mode": "off" }""");
    }
}
