using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Control.Archive;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Recovery;

/// <summary>The path through S3, real stores and `ctl`. The simulator covers the faults of the cluster.</summary>
[Trait("Category", Categories.Processes)]
public sealed class PointInTimeTests(ITestOutputHelper output)
{
    private const string Location = $"s3://{S3Server.Bucket}/bank/2";
    private const int PrecisionMs = 2_000;

    [CondaFact("minio")]
    public async Task A_destroyed_cluster_is_restored_from_S3_after_a_split_and_an_outage()
    {
        await using var s3 = new S3Server();
        await s3.StartAsync();
        var shape = new ClusterShape { Nodes = 2, Replicas = 2, Shards = 2, Loops = 1, HasStandalonePorts = true };
        await using var cluster = await LiveCluster.StartAsync(shape with { Wrapper = s3.Wrapper() });
        using var api = new AdminApi(cluster.AdminPorts);
        await using var bank = new BankLoad(cluster.StandalonePorts);
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "start", "--to", Location);
        await api.AwaitBackupAsync();

        var splitMs = await SplitAsync(api);
        await InterruptAsync(s3, api);
        var destroyedMs = BankLoad.NowMs;
        await Task.WhenAll(Enumerable.Range(0, cluster.Count).Select(cluster.KillAsync));
        await bank.DisposeAsync();

        await using var target = await LiveCluster.StartAsync(shape with { Nodes = 1, Replicas = 1, Shards = 3 });
        using var client = await target.ConnectStandaloneAsync();
        (await CtlAsync(s3.Wrapper("wrong"), "restore")).AssertRefused(1, "access was denied");
        Assert.Single((await CtlAsync(s3.Wrapper(), "backup", "verify")).Checked().Split("restorable from")[1..]);
        (await CtlAsync(s3.Wrapper(), "restore", "--at", "latest")).Checked();
        var receipts = BankLoad.ReceiptsIn(client);
        var latestMs = bank.Transfers.Where(each => !receipts.Contains(each.Receipt))
            .Min(each => each.AcknowledgedMs) ?? destroyedMs;
        new Figures(output).Write($"all nodes destroyed: the last {destroyedMs - latestMs} ms of writes were lost");
        bank.Check(client, latestMs, long.MaxValue);
        Assert.True(destroyedMs - latestMs <= 15_000);
        Assert.Equal("+OK", client.Call("FLUSHALL"));
        (await CtlAsync(s3.Wrapper(), "restore", "--at", RestoreWindow.Format(splitMs))).Checked();
        bank.Check(client, splitMs - PrecisionMs, splitMs + PrecisionMs);

        Task<ToolResult> CtlAsync(string[] wrapper, params string[] words) => ToolProcess.RunAsync(wrapper[0],
        [
            .. wrapper[1..], "dotnet", NodeProcess.Program, "ctl", .. words, "--from", Location,
            "--admin", $"127.0.0.1:{target.AdminPorts[0]}",
        ]);
    }

    private static async Task InterruptAsync(S3Server s3, AdminApi api)
    {
        await s3.KillAsync();
        await Waiting.UntilAsync(
            async () => (await api.BackupAsync()).Problem is not null,
            LiveCluster.ReadyTimeout, () => "the status does not show the outage");
        await s3.StartAsync();
        await api.AwaitBackupAsync();
    }

    /// <summary>Returns a time at which the children serve, but have no snapshots yet.</summary>
    private static async Task<long> SplitAsync(AdminApi api)
    {
        long? switchedMs = null;
        await api.ReshardAsync(
            new("split", [1]), TimeSpan.FromMinutes(3),
            view => switchedMs ??= view.Stage == "Retiring" ? BankLoad.NowMs : null);
        return switchedMs ?? BankLoad.NowMs;
    }
}
