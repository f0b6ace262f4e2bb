using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Loading;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Life;

[Trait("Category", Categories.Slow)]
public sealed class BulkRestoreTests
{
    private const int Keys = 120_000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);
    private static readonly ClusterShape Single = new() { Nodes = 1, Replicas = 1, Shards = 4 };

    [LongFact]
    public async Task A_restore_survives_the_death_of_a_leader_and_of_ctl_and_reaches_the_continuous_backup()
    {
        await using var source = await LiveCluster.StartAsync(Single);
        var backup = await FillAndBackUpAsync(source, Keys);
        await using var target = await LiveCluster.StartAsync(new ClusterShape { Shards = 5, OnDisk = true });
        using var api = new AdminApi(target.AdminPorts);
        var repository = Path.Combine(target.Folder, "repository");
        await Ctl.RunAsync(target.AdminPorts[0], "backup", "start", "--to", repository);
        await api.AwaitBackupAsync();
        string[] restore = ["restore", "--from", backup, "--temp", target.Folder, "--verify", "--jobs", "1"];

        await using (var ctl = NodeProcess.Start(["ctl", "--admin", $"127.0.0.1:{target.AdminPorts[0]}", .. restore]))
        {
            ctl.ExpectExit();
            await UntilRestoredAsync(ctl, shards: 1);
            await target.KillAsync(2);
            await UntilRestoredAsync(ctl, shards: 2);
            await ctl.KillAsync();
        }
        target.Start(2);
        await target.WaitReadyAsync();
        var resumed = await Ctl.RunAsync(target.AdminPorts[0], [.. restore, "--resume"]);

        Safety.Equal(true, resumed.Contains($"0 expired, {Keys + 1} read back"), resumed);
        await api.AwaitBackupAsync();
        using var client = await source.ConnectAsync();
        client.Call("flushall");
        await Ctl.RunAsync(source.AdminPorts[0], "restore", "--from", repository, "--jobs", "3");
        Safety.Equal([$":{Keys + 1}", ":20000"], client.Pipeline("dbsize", "zcard board"), "the restored keys");
    }

    [Fact]
    public async Task A_large_restore_creates_shards_first_and_does_not_keep_them_from_being_split()
    {
        await using var source = await LiveCluster.StartAsync(Single);
        var backup = await FillAndBackUpAsync(source, keys: 30_000);
        await using var target = await LiveCluster.StartAsync(Single with { Shards = 1, Balancer = "predictive" });
        using var api = new AdminApi(target.AdminPorts);
        await api.SetPolicyAsync("""{ "format": 1, "splits": "automatic", "limits": { "shardBytesMax": 2e6 } }""");

        var output = await Ctl.RunAsync(target.AdminPorts[0], "restore", "--from", backup, "--jobs", "3");

        Assert.Contains("splitting the cluster's 1 shards into at least 3", output);
        Assert.Contains("30001 read back", output);
        await api.SetPolicyAsync("""{ "format": 1, "splits": "off" }""");
        await Waiting.UntilAsync(
            async () => (await api.ReshardsAsync()).Reshards.All(each => each.EndedUnixMs is not null), Patience,
            () => "a split is still in progress");
        await api.ReshardAsync(new ReshardRequest("split", [(await api.ShardsAsync())[0].Id]));
    }

    [Fact]
    public async Task A_batch_whose_shard_has_been_split_is_divided()
    {
        await using var cluster = await LiveCluster.StartAsync(Single with { Shards = 1 });
        using var api = new AdminApi(cluster.AdminPorts);
        using var client = await cluster.ConnectAsync();
        await using var target = await RestoreTarget.ConnectAsync(cluster.Endpoints, null, CancellationToken.None);
        await target.ReadShardsAsync(CancellationToken.None);
        var commands = new BatchCommands(target, CancellationToken.None);
        BulkItem[] items = [.. Enumerable.Range(0, 100).Select(i => new BulkItem(
            $"k{i}", new BulkRecord(BulkForm.String, 0, Encoding.ASCII.GetBytes($"{i}")).ToArray()))];
        await commands.WriteAsync(items[..10], replaces: true);
        await api.ReshardAsync(new ReshardRequest("split", [1], [3000, 9000]));

        var kept = await commands.WriteAsync(items, replaces: false);

        Assert.Equal(Enumerable.Range(0, 100).Select(i => i < 10), kept);
        Assert.DoesNotContain(true, await commands.FindDifferentAsync(items));
        Assert.Equal(":100", client.Call("dbsize"));
    }

    private static async Task<string> FillAndBackUpAsync(LiveCluster cluster, int keys)
    {
        await LoadGenerator.FillAsync(
            new BenchOptions { Endpoints = cluster.Endpoints, Keys = keys, ValueBytes = 100 }, CancellationToken.None);
        using var client = await cluster.ConnectAsync();
        client.Pipeline(Enumerable.Range(0, 20_000).Chunk(500).Select(
            members => "zadd board " + string.Join(' ', members.Select(member => $"{member % 97} m{member}"))));
        var backup = Path.Combine(cluster.Folder, "backup");
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "--to", backup);
        return backup;
    }

    private static Task UntilRestoredAsync(NodeProcess ctl, int shards) => Waiting.UntilAsync(
        () => ctl.Output.Split("keys written").Length > shards, Patience, () => ctl.Output + ctl.Errors);
}
