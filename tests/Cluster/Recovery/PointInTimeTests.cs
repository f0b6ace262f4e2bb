using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Control.Archive;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using Xunit.Abstractions;

namespace ShardStore.Cluster.Tests.Recovery;

[Trait("Category", Categories.Processes)]
public sealed class PointInTimeTests(ITestOutputHelper output)
{
    private const string Location = $"s3://{S3Server.Bucket}/bank/2";
    private const int Restores = 20;
    private const int PrecisionMs = 2_000;

    private readonly List<long> _eventsMs = [];

    [CondaFact("minio")]
    public async Task Every_time_is_restored_consistently_after_kills_moves_splits_merges_and_an_outage_of_S3()
    {
        await using var s3 = new S3Server();
        await s3.StartAsync();
        var shape = new ClusterShape { Nodes = 4, Shards = 4, Loops = 1, CheckpointMb = 1, HasStandalonePorts = true };
        await using var cluster = await LiveCluster.StartAsync(shape with { Wrapper = s3.Wrapper() });
        using var api = new AdminApi(cluster.AdminPorts);
        await using var bank = new BankLoad(cluster.StandalonePorts);
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "start", "--to", Location);
        await api.AwaitBackupAsync();
        var startMs = BankLoad.NowMs;

        await DisturbAsync(cluster, api, bank);
        await InterruptAsync(s3, cluster, api, bank);
        await bank.ProgressAsync();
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
        foreach (var timeMs in TimesToRestore(bank, startMs, latestMs - PrecisionMs))
        {
            Assert.Equal("+OK", client.Call("FLUSHALL"));
            (await CtlAsync(s3.Wrapper(), "restore", "--at", RestoreWindow.Format(timeMs))).Checked();
            bank.Check(client, timeMs - PrecisionMs, timeMs + PrecisionMs);
        }

        Task<ToolResult> CtlAsync(string[] wrapper, params string[] words) => ToolProcess.RunAsync(wrapper[0],
        [
            .. wrapper[1..], "dotnet", NodeProcess.Program, "ctl", .. words, "--from", Location,
            "--admin", $"127.0.0.1:{target.AdminPorts[0]}",
        ]);
    }

    /// <summary>The times of the faults, and times in the middle of transfers, when some shards hold intents.</summary>
    private IEnumerable<long> TimesToRestore(BankLoad bank, long firstMs, long lastMs)
    {
        var transfers = bank.Transfers.Where(each => each.SentMs > firstMs && each.AcknowledgedMs < lastMs).ToArray();
        var count = Restores - _eventsMs.Count;
        return _eventsMs.Concat(Enumerable.Range(0, count).Select(place => transfers[place * transfers.Length / count])
            .Select((each, place) =>
                each.SentMs + ((each.AcknowledgedMs!.Value - each.SentMs) * (4 + (place % 5)) / 10)));
    }

    private async Task DisturbAsync(LiveCluster cluster, AdminApi api, BankLoad bank)
    {
        await ReshardAsync(api, new("split", [1]));
        await ReshardAsync(api, new("merge", [6, 2]));
        await cluster.RestartAsync((await api.ClusterAsync()).MetaLeader![1] - '1');
        _eventsMs.Add(BankLoad.NowMs);
        await cluster.WaitReadyAsync();
        await bank.ProgressAsync();
    }

    /// <summary>The logs are truncated meanwhile unless they are held, and the moved leader lacks their
    /// beginning.</summary>
    private async Task InterruptAsync(S3Server s3, LiveCluster cluster, AdminApi api, BankLoad bank)
    {
        await s3.KillAsync();
        using (var client = await cluster.ConnectStandaloneAsync())
        {
            for (var write = 0; write < 48; write++)
                Assert.Equal("+OK", client.Call([.. "SET"u8], [(byte)(write % 8)], new byte[900_000]));
        }
        var shard = await api.ShardAsync(3);
        var free = (await api.NodesAsync()).First(node => shard.Replicas.All(replica => replica.Node != node.Name));
        await Ctl.RunAsync(cluster.AdminPorts[0], "migrate", "3", "--to", free.Name, "--watch");
        await cluster.RestartAsync(1);
        await cluster.WaitReadyAsync();
        await bank.ProgressAsync();
        await Waiting.UntilAsync(
            async () => (await api.AlertsAsync()).Any(alert => alert.Kind is "backupFailing" or "backupBehind"),
            LiveCluster.ReadyTimeout, () => "no alert shows the outage");
        var split = ReshardAsync(api, new("split", [4]));
        await s3.StartAsync();
        await split;
        await api.AwaitBackupAsync();
        Assert.DoesNotContain(await api.AlertsAsync(), alert => alert.Kind is "backupBehind" or "backupGap");
    }

    /// <summary>Notes a time at which the children serve, but have no snapshots yet.</summary>
    private async Task ReshardAsync(AdminApi api, Node.Interfaces.Admin.Contracts.ReshardRequest request)
    {
        long? switchedMs = null;
        await api.ReshardAsync(
            request, TimeSpan.FromMinutes(3), view => switchedMs ??= view.Stage == "Retiring" ? BankLoad.NowMs : null);
        _eventsMs.Add(switchedMs ?? BankLoad.NowMs);
    }
}
