using System.Net;
using System.Security.Cryptography;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;
using Xunit.Abstractions;

namespace ShardStore.Cluster.Tests.Upgrade;

/// <summary>Runs the real programs of earlier releases in one cluster with this one. CI has time only for the oldest
/// and the newest.</summary>
[Trait("Category", Categories.Processes)]
public sealed class RollbackTests(ITestOutputHelper output)
{
    private const string Finalized = "The upgrade to 1.6.0 is finalized";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(120);

    [LongTheory]
    [InlineData("1.2.0", "builtin")]
    [SoakRow("1.2.0", "dotnext")]
    [SoakRow("1.3.0", "dotnext")]
    [SoakRow("1.4.0", "dotnext")]
    [InlineData("1.5.0", "dotnext")]
    public async Task A_cluster_is_upgraded_rolled_back_upgraded_and_finalized_under_load(
        string release, string controlPlane)
    {
        var previous = await BuildAsync(release);
        var crossesShards = release != "1.2.0";
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Nodes = 4,
            Shards = 2,
            CheckpointMb = 1,
            FirstProgram = previous,
            HasStandalonePorts = crossesShards,
            More = ["--control-plane", controlPlane],
        });
        using var api = new AdminApi(cluster.AdminPorts);
        await using var load = await EveryTypeLoad.StartAsync(cluster);
        using var transactions = new TransactionLoad { ExpectsOutages = true };
        IPEndPoint[] standalone = [.. cluster.StandalonePorts.Select(port => new IPEndPoint(IPAddress.Loopback, port))];
        transactions.Start(standalone);
        await load.AdvanceAsync();
        var backup = release == "1.2.0" ? null : await StartBackupAsync(cluster, api);

        await SwitchAsync(cluster, load, program: null, 0, 1);
        (await FinalizeAsync(cluster)).AssertRefused(1, $"n3 runs release {release}", $"n4 runs release {release}");
        if (crossesShards)
            await transactions.ProgressAsync();
        // A split and a move compare the content hashes of replicas, which here run different releases.
        await api.ReshardAsync(new ReshardRequest("split", [1], [4096]), s_patience);
        await MoveAsync(cluster, api, shard: 2);
        await SwitchAsync(cluster, load, program: null, 2, 3);
        Assert.Contains($"A rollback to {release} is possible", await CtlAsync(cluster, "upgrade", "status"));
        Assert.Contains("run ctl upgrade finalize", await CtlAsync(cluster, "status"));
        Assert.EndsWith(release == "1.2.0" ? "run 'ctl upgrade finalize'" : ":0", await PublishLargeAsync(cluster));
        await api.ReshardAsync(new ReshardRequest("split", [2], [12288]), s_patience);
        await MoveAsync(cluster, api, shard: 3);

        await SwitchAsync(cluster, load, previous, 0, 1, 2, 3);
        await MoveAsync(cluster, api, shard: 4);
        await SwitchAsync(cluster, load, program: null, 0, 1, 2);
        await StopAsync(cluster, 3);
        (await FinalizeAsync(cluster)).AssertRefused(1, "n4 is down");
        cluster.Start(3);
        await cluster.WaitReadyAsync();
        await Waiting.UntilAsync(async () => (await api.ClusterAsync()).State == "ok", s_patience, cluster.Errors);
        Assert.Contains(Finalized, (await FinalizeAsync(cluster)).Checked());
        Assert.Null((await api.ClusterAsync()).UpgradeReminder);
        Assert.Equal(":0", await PublishLargeAsync(cluster));

        await cluster.KillAsync(3);
        await AssertRefusesDirectoryAsync(cluster, release, 3);
        cluster.Start(3);
        await cluster.WaitReadyAsync();
        await MoveAsync(cluster, api, shard: 5);
        await load.AdvanceAsync();
        await load.VerifyAsync();
        if (backup is not null)
            await VerifyBackupAsync(cluster, api, backup);
        if (crossesShards)
            await transactions.CheckAsync(standalone[0]);
        var corrupt = (await api.EventsAsync()).Where(entry => entry.Kind == EventKinds.Corruption);
        Safety.Equal("", string.Join('\n', corrupt.Select(entry => entry.Text)), "the replicas that differed");
        new Figures(output).Write($"rollback to {release} on {controlPlane}: {load.Rounds} rounds of writes to every "
            + $"type, and {transactions.AnsweredCount} requests across shards");
    }

    [LongTheory]
    [InlineData("1.2.0")]
    [SoakRow("1.3.0")]
    [SoakRow("1.4.0")]
    [InlineData("1.5.0")]
    public async Task A_new_cluster_is_finalized_unless_one_of_its_initial_nodes_runs_an_earlier_release(string release)
    {
        var previous = await BuildAsync(release);
        await using (var fresh = await LiveCluster.StartAsync(new ClusterShape { Nodes = 1, Replicas = 1 }))
        {
            Assert.Contains(Finalized, await CtlAsync(fresh, "upgrade", "status"));
            await fresh.StopAsync(0);
            await AssertRefusesDirectoryAsync(fresh, release, 0);
        }
        await using var mixed = await LiveCluster.BeginAsync(
            new ClusterShape { Nodes = 2, Replicas = 2, Shards = 2 });
        await mixed.KillAsync(1);
        mixed.StartProgram(1, previous);
        await mixed.WaitReadyAsync();
        Assert.Contains($"n2 runs release {release}", await CtlAsync(mixed, "upgrade", "status"));
    }

    /// <summary>Returns the repository and the option for its key.</summary>
    private static async Task<string[]> StartBackupAsync(LiveCluster cluster, AdminApi api)
    {
        var key = Path.Combine(cluster.Folder, "key");
        await File.WriteAllTextAsync(key, new string('k', 44));
        string[] words = [Path.Combine(cluster.Folder, "repository"), "--key-file", key];
        await CtlAsync(cluster, ["backup", "start", "--to", .. words]);
        await api.AwaitBackupAsync();
        return words;
    }

    private static async Task VerifyBackupAsync(LiveCluster cluster, AdminApi api, string[] backup)
    {
        await api.AwaitBackupAsync();
        var verified = await CtlAsync(cluster, ["backup", "verify", "--temp", cluster.Folder, "--from", .. backup]);
        Assert.Single(verified.Split("restorable from")[1..]);
    }

    private static async Task<string> BuildAsync(string release)
    {
        await using var build = ToolProcess.Start(
            Path.Combine(ProgramRun.RepositoryRoot(), ".ci", "build-release"), release);
        return (await build.WaitAsync(TimeSpan.FromMinutes(10))).Checked().Trim();
    }

    private static Task<string> CtlAsync(LiveCluster cluster, params string[] words) =>
        Ctl.RunAsync(cluster.AdminPorts[0], words);

    private static Task<ToolResult> FinalizeAsync(LiveCluster cluster) =>
        Ctl.TryRunAsync(cluster.AdminPorts[0], "upgrade", "finalize");

    /// <summary>Release 1.2.0 could not receive such a message.</summary>
    private static async Task<string> PublishLargeAsync(LiveCluster cluster)
    {
        using var client = await cluster.ConnectAsync(1);
        return client.Call([.. "publish"u8], [.. "results"u8], new byte[2 << 20]);
    }

    private static async Task StopAsync(LiveCluster cluster, int node)
    {
        await CtlAsync(cluster, "can-stop", $"n{node + 1}", "--watch");
        await cluster.StopAsync(node);
    }

    /// <summary>Without a program, the nodes restart with the release under test.</summary>
    private static async Task SwitchAsync(
        LiveCluster cluster, EveryTypeLoad load, string? program, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            await StopAsync(cluster, node);
            if (program is null)
                cluster.Start(node);
            else
                cluster.StartProgram(node, program);
            await cluster.WaitReadyAsync();
            await load.AdvanceAsync();
        }
    }

    private static async Task MoveAsync(LiveCluster cluster, AdminApi api, int shard)
    {
        var holders = (await api.ShardAsync(shard)).Replicas.Select(replica => replica.Node).ToArray();
        var spare = (await api.NodesAsync()).Single(node => !holders.Contains(node.Name));
        await CtlAsync(cluster, "migrate", $"{shard}", "--from", holders[0], "--to", spare.Name, "--watch");
    }

    private static async Task AssertRefusesDirectoryAsync(LiveCluster cluster, string release, int node)
    {
        var before = ContentsOf(cluster.DirOf(node));
        cluster.StartProgram(node, await BuildAsync(release));
        var (code, errors) = await cluster.WaitEndAsync(node, s_patience);
        Assert.Equal(1, code);
        Assert.Contains(
            release == "1.2.0" ? "its format is version 3, this node reads version 1 to 2"
                : $"supports only level {Version.Parse(release).Minor + 1}",
            errors);
        Assert.Equal(before, ContentsOf(cluster.DirOf(node)));
    }

    private static string[] ContentsOf(string directory) =>
    [
        .. Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).Select(
            path => $"{path} {File.GetLastWriteTimeUtc(path).Ticks} "
                + Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))),
    ];
}
