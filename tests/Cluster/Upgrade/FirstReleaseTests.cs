using ShardStore.Client;
using ShardStore.Cluster.Tests.Life;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Upgrade;

/// <summary>What release 1.0.0 stored opens whole. The archive holds the directories of its three nodes after a move
/// and with a policy of their own, a backup and an exported history.</summary>
public sealed class FirstReleaseTests
{
    private static readonly string s_archive = Path.Combine(
        ProgramRun.RepositoryRoot(), "tests", "Cluster", "Upgrade", "release-1.0.0.tar.gz");

    [Fact]
    public async Task Nodes_open_their_directories_with_all_keys_the_policy_and_the_move()
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Shards = 6, Replicas = 2 }, cluster => UnpackAsync(cluster.Folder));
        Safety.Equal(ReleasedKeys.OnNodes(), await ReadAsync(cluster), "the keys after the upgrade");
        using var admin = new AdminApi(cluster.AdminPorts);
        var holders = (await admin.ShardAsync(4)).Replicas.Select(copy => copy.Node).Order().ToArray();
        // The stored move left n2 with the fewest replicas, and the stored policy lets the balancer correct that at any
        // moment. A move to n2 also shows that the shard was on the other two nodes.
        if (!(await admin.MigrationsAsync()).Any(move => move is { Id: > 1, Shard: 4, To: "n2" }))
            Assert.Equal(["n1", "n3"], holders);
        Assert.Equal((1, "Done"), ((await admin.MigrationAsync(1)).Id, (await admin.MigrationAsync(1)).Stage));
        Assert.Contains("\"threshold\": 0.7,", await Ctl.RunAsync(cluster.AdminPorts[0], "policy", "get"));
    }

    [Fact]
    public async Task A_cluster_takes_the_backup_and_the_history()
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Replicas = 1, Shards = 6, More = ["--forecast-step-seconds", "10"] });
        var folder = Directory.CreateDirectory(Path.Combine(cluster.Folder, "released")).FullName;
        await UnpackAsync(folder);
        var admin = cluster.AdminPorts[0];
        await Ctl.RunAsync(admin, "restore", "--from", Path.Combine(folder, "backup"), "--verify");
        Safety.Equal(ReleasedKeys.InBackup(), await ReadAsync(cluster), "the restored keys");
        var history = Path.Combine(folder, "series.csv");
        await File.WriteAllLinesAsync(history, AsOfNow(await File.ReadAllLinesAsync(history)));
        Assert.StartsWith("imported 12 values", await Ctl.RunAsync(admin, "series", "import", history));
    }

    /// <summary>A cluster takes no history that is older than what it keeps.</summary>
    private static IEnumerable<string> AsOfNow(string[] lines)
    {
        const int stepSeconds = 10;
        var end = DateTimeOffset.UtcNow.ToUnixTimeSeconds() / stepSeconds * stepSeconds - 3600;
        return lines.Select((line, i) => char.IsAsciiDigit(line[0])
            ? $"{end - ((lines.Length - i) * stepSeconds)}{line[line.IndexOf(',')..]}"
            : line);
    }

    private static async Task UnpackAsync(string folder) =>
        (await ToolProcess.RunAsync("tar", "-C", folder, "-xzf", s_archive)).Checked();

    private static async Task<SortedDictionary<string, string>> ReadAsync(LiveCluster cluster)
    {
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints });
        return await BackupKeys.ReadAsync(client);
    }
}
