using System.Diagnostics;
using System.Text;
using System.Text.Json;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Clocks;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Recovery;

/// <summary>Recoveries with `ctl`, DotNext and real files. The simulator covers the built-in control plane, splits and
/// faults during a recovery.</summary>
public sealed class LostMajorityTests(ITestOutputHelper output)
{
    private static readonly ClusterShape s_shape =
        new() { Shards = 5, Loops = 1, CapacityCores = 4, Balancer = "reactive", HasStandalonePorts = true };

    /// <summary>The survivor is killed first, so that acknowledged writes really are lost.</summary>
    [LongFact]
    public async Task A_survivor_that_was_restarted_alone_serves_again_and_loses_only_what_the_plan_says()
    {
        await using var cluster = await LiveCluster.StartAsync(s_shape);
        using var api = new AdminApi([cluster.AdminPorts[0]]);
        var repository = Path.Combine(cluster.Folder, "repository");
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "start", "--to", repository);
        await api.AwaitBackupAsync();
        await using var bank = new BankLoad([.. cluster.StandalonePorts, .. cluster.StandalonePorts]);
        await bank.ProgressAsync();
        // The plan allows for clocks that differ, so it promises only the writes that are older than that.
        for (var untilMs = BankLoad.NowMs + ClusterClock.AgreementMs; BankLoad.NowMs < untilMs;)
            await bank.ProgressAsync();
        await bank.ProgressAsync();
        await cluster.KillAsync(0);
        await bank.ProgressAsync();
        await bank.DisposeAsync();
        var version = await WriteFenceAsync(cluster, node: 1);
        await Task.WhenAll(cluster.KillAsync(1), cluster.KillAsync(2));
        cluster.Start(0);
        using (var early = await cluster.ConnectAtOnceAsync())
            Assert.StartsWith("-CLUSTERDOWN", early.Call("GET fence"));

        var admin = cluster.AdminPorts[0];
        await UntilAsync(cluster, async () =>
            (await Ctl.TryRunAsync(admin, "status")).Output.Contains("n2 and n3 are down", StringComparison.Ordinal));
        (await Ctl.TryRunAsync(admin, "recover", "apply", "--lost", "n2,n3")).AssertRefused(2, "--yes");
        var plan = await RecoverAsync(cluster, "n2,n3");

        Assert.Equal(5, plan.Shards.Count);
        await CheckAsync(cluster, bank, plan);
        Assert.True(await WriteFenceAsync(cluster, node: 0) > version);
        await api.AwaitBackupAsync();
        await Ctl.RunAsync(admin, "backup", "verify", "--from", repository);

        // The lost nodes return together, and only the repository knows of the recovery.
        await cluster.KillAsync(0);
        cluster.Start(1);
        cluster.Start(2);
        foreach (var (code, errors) in await Task.WhenAll(ExitOfAsync(1), ExitOfAsync(2)))
            Assert.True(code == 1 && errors.Contains("declared lost", StringComparison.Ordinal), errors);
        cluster.Start(0);
        await ReplaceAsync(cluster, node: 1);
        await CheckAsync(cluster, bank, plan);

        Task<(int, string)> ExitOfAsync(int node) => cluster.WaitEndAsync(node, LiveCluster.ReadyTimeout);
    }

    /// <summary>Shard N is on the nodes N to N + 2, so the shards have between none and three survivors.</summary>
    [LongFact]
    public async Task Several_survivors_recover_only_the_groups_without_a_majority()
    {
        // These have all replicas of shard 5, and two each of shards 1 and 2.
        const string lost = "n2,n3,n5";
        await using var cluster = await LiveCluster.StartAsync(s_shape with { Nodes = 5 });
        await using var bank = new BankLoad(cluster.StandalonePorts);
        await bank.ProgressAsync();
        await bank.DisposeAsync();
        await Task.WhenAll(cluster.KillAsync(1), cluster.KillAsync(2), cluster.KillAsync(4));
        (await Ctl.TryRunAsync(cluster.AdminPorts[0], "recover", "apply", "--lost", lost, "--yes"))
            .AssertRefused(1, "--allow-empty");

        var plan = await RecoverAsync(cluster, lost, "--allow-empty");

        Assert.Equal((3, true), (plan.Shards.Count, plan.Metadata is not null));
        await CheckAsync(cluster, bank, plan);
        using var api = new AdminApi([cluster.AdminPorts[3]]);
        await UntilAsync(cluster, async () => (await api.ShardsAsync())
            .All(shard => shard.Replicas.Count(replica => replica.IsVoter) == 2));
        await CheckAsync(cluster, bank, plan);
    }

    private static async Task<long> WriteFenceAsync(LiveCluster cluster, int node)
    {
        using var client = await cluster.ConnectStandaloneAsync(node);
        Assert.Equal("+OK", client.Call("SET fence x"));
        return RepositoryTests.VersionOf(client, "fence");
    }

    private static async Task CheckAsync(LiveCluster cluster, BankLoad bank, RecoveryView plan)
    {
        using var client = await cluster.ConnectStandaloneAsync();
        var promised = bank.Transfers.Where(transfer => transfer.AcknowledgedMs <= SafeUntilMs(transfer)).ToArray();
        Assert.NotEmpty(promised);
        foreach (var transfer in promised)
            Safety.Reply(":1", client.Call($"EXISTS {transfer.Receipt}"), $"{transfer}");
        // This waits until the interrupted transactions have released their locks.
        Assert.StartsWith("[:", client.Pipeline("MULTI", "DBSIZE", "EXEC")[^1]);

        long SafeUntilMs(Transfer transfer)
        {
            var slot = HashSlot.Of(Encoding.ASCII.GetBytes(transfer.Receipt));
            return plan.Shards.FirstOrDefault(shard => shard.FirstSlot <= slot && slot <= shard.LastSlot) is { } broken
                ? broken.Survivor?.LossAfterUnixMs ?? 0 : long.MaxValue;
        }
    }

    /// <summary>The node joins with an empty disk, and takes over all shards and the metadata.</summary>
    private static async Task ReplaceAsync(LiveCluster cluster, int node)
    {
        Directory.Delete(cluster.DirOf(node), recursive: true);
        var words = cluster.ArgumentsOf(node);
        var join = Array.IndexOf(words, "--join");
        (words[join], words[join + 1]) = ("--join-existing", $"127.0.0.1:{cluster.AdminPorts[0]}");
        using (var client = await cluster.ConnectAtOnceAsync())
            await UntilAsync(cluster, () => Task.FromResult(client.Call("DBSIZE").StartsWith(':')));
        cluster.Own(InProcessCommand.Start(words));
        using var api = new AdminApi([cluster.AdminPorts[0]]);
        await UntilAsync(cluster, async () => (await api.ShardsAsync())
            .All(shard => shard.Replicas.Count(replica => replica.IsVoter) == 2));
        await api.DrainAsync("n1");
        await Ctl.RunAsync(cluster.AdminPorts[0], "replicas", "1");
        await UntilAsync(cluster, async () => (await api.ClusterAsync()).MetaLeader == "n2");
    }

    private static Task UntilAsync(LiveCluster cluster, Func<Task<bool>> holds) =>
        Waiting.UntilAsync(holds, LiveCluster.ReadyTimeout, cluster.Errors);

    private async Task<RecoveryView> RecoverAsync(LiveCluster cluster, string lost, params string[] options)
    {
        var plan = await Ctl.RunAsync(cluster.AdminPorts[0], "recover", "plan", "--lost", lost, "--json");
        var watch = Stopwatch.StartNew();
        try
        {
            await Ctl.RunAsync(cluster.AdminPorts[0], ["recover", "apply", "--lost", lost, "--yes", .. options]);
        }
        finally
        {
            output.WriteLine(cluster.Errors());
        }
        new Figures(output).Write($"serving {watch.Elapsed.TotalSeconds:0.0} s after ctl recover apply --lost {lost}");
        return JsonSerializer.Deserialize<RecoveryView>(plan, JsonSerializerOptions.Web)!;
    }
}
