using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Recovery;

/// <summary>The path through settings, real stores and `ctl`. The simulator covers the faults of both clusters.
/// </summary>
[Trait("Category", Categories.Slow)]
public sealed class StandbyClusterTests : IDisposable
{
    private const string Library = "\"#!lua name=a\\nredis.register_function('seven', function() return 7 end)\"";

    private const int HistorySteps = 600;

    private static readonly ClusterShape s_shape =
        new() { Nodes = 1, Replicas = 1, Shards = 2, Loops = 1, HasStandalonePorts = true };

    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    private string First => Path.Combine(_folder, "first");

    private string Second => Path.Combine(_folder, "second");

    private string Key => Path.Combine(_folder, "key");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_switchover_and_a_failback_keep_every_write_and_the_metadata()
    {
        await File.WriteAllTextAsync(Key, new string('k', 44));
        await using var one = await LiveCluster.StartAsync(
            s_shape with { More = ["--backup-to", First, "--backup-key-file", Key] });
        using var api = new AdminApi(one.AdminPorts);
        await api.AwaitBackupAsync();
        await AssertStartRefusedAsync(["--standby-of", First], "--standby-of");
        await AssertStartRefusedAsync(["--standby-of", _folder], "does not contain a continuous backup");
        await AssertStartRefusedAsync(["--standby-of", First, "--backup-to", First], "must differ from --backup-to");
        string[] settings = ["--standby-of", First, "--standby-key-file", Key, "--backup-to", Second];
        await using var two = await LiveCluster.BeginAsync(s_shape with { Nodes = 2, Replicas = 2, More = settings });
        await using var bank = new BankLoad([one.StandalonePorts[0], .. two.StandalonePorts]);
        await ImportHistoryAsync(one);
        await ConfigureAsync(one);
        await api.ReshardAsync(new("split", [1]), TimeSpan.FromMinutes(3));
        await AwaitStatusAsync(two, "6 of 6 are loaded");
        await two.RestartAsync(1);
        await AssertRejectsAsync(two, "is a standby");
        (await CtlAsync(two, "promote")).AssertRefused(1, "would be lost");
        (await CtlAsync(one, "reseed", "--from", First, "--key-file", Key, "--yes")).AssertRefused(1, "own backup");

        await SetPolicyAsync(one, "lunch");
        await SwitchOverAsync(one, two);

        await AssertConfiguredAsync(two);
        var history = Path.Combine(_folder, "promoted.csv");
        await Ctl.RunAsync(two.AdminPorts[0], "series", "export", "--out", history);
        Assert.InRange((await File.ReadAllLinesAsync(history)).Length, HistorySteps, 2 * HistorySteps);
        await AwaitStatusAsync(one, "has been promoted in place of this cluster");
        (await CtlAsync(one, "demote", "--undo")).AssertRefused(1, "cannot be undone");
        await one.RestartAsync(0);
        using var second = new AdminApi(two.AdminPorts);
        await second.AwaitBackupAsync();
        await AssertRejectsAsync(one, "has been promoted");
        (await CtlAsync(one, "reseed", "--from", Second, "--yes")).Checked();
        await AwaitStatusAsync(one, "s behind");

        await SwitchOverAsync(two, one);

        await bank.DisposeAsync();
        await one.RestartAsync(0);
        await one.WaitReadyAsync();
        await AssertConfiguredAsync(one);
        using var client = await one.ConnectStandaloneAsync();
        bank.Check(client, includesBeforeMs: long.MaxValue, excludesAfterMs: long.MaxValue);
        Assert.DoesNotContain("resync", client.Call("XRANGE changes:orders - +"), StringComparison.Ordinal);
    }

    private static Task<ToolResult> CtlAsync(LiveCluster cluster, params string[] words) =>
        Ctl.TryRunAsync(cluster.AdminPorts[0], ["standby", .. words]);

    private static async Task AwaitStatusAsync(LiveCluster cluster, string text)
    {
        var seen = "";
        await Waiting.UntilAsync(
            async () => (seen = (await CtlAsync(cluster, "status")).Output.ReplaceLineEndings(" ")).Contains(text),
            LiveCluster.ReadyTimeout, () => $"the status lacks '{text}': {seen}\n{cluster.Errors()}");
    }

    private static async Task SwitchOverAsync(LiveCluster from, LiveCluster to)
    {
        for (var run = 0; run < 2; run++)
            Assert.Contains("is demoted", (await CtlAsync(from, "demote")).Checked(), StringComparison.Ordinal);
        await AssertRejectsAsync(from, "has been demoted");
        for (var run = 0; run < 2; run++)
            Assert.Contains("is the primary", (await CtlAsync(to, "promote")).Checked(), StringComparison.Ordinal);
    }

    private static async Task AssertRejectsAsync(LiveCluster cluster, string reason)
    {
        using var client = await cluster.ConnectAtOnceAsync();
        Assert.Matches($"^-READONLY .*{reason}", client.Call("SET a 1"));
        Assert.Matches($"^-MASTERDOWN .*{reason}", client.Call("GET a"));
        Assert.StartsWith("[\"slave\"", client.Call("ROLE"), StringComparison.Ordinal);
    }

    private static async Task ImportHistoryAsync(LiveCluster cluster)
    {
        var path = Path.Combine(cluster.Folder, "history.csv");
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 300;
        var rows = Enumerable.Range(-HistorySteps, HistorySteps).Select(step => $"{300 * (now + step)},50");
        await File.WriteAllLinesAsync(path, ["timestamp,total", .. rows]);
        await Ctl.RunAsync(cluster.AdminPorts[0], "series", "import", path);
    }

    private static async Task SetPolicyAsync(LiveCluster cluster, string window)
    {
        var policy = Path.Combine(cluster.Folder, "policy.json");
        await File.WriteAllTextAsync(policy, $$"""
            {"format":1,"mode":"off","tenants":[{"name":"shop","users":["web"],"databases":[1]}],
             "profiles":[{"shards":[1],"windows":[{"name":"{{window}}","start":"12:00","end":"13:00","factor":2}]}]}
            """);
        await Ctl.RunAsync(cluster.AdminPorts[0], "policy", "set", policy);
    }

    private static async Task ConfigureAsync(LiveCluster cluster)
    {
        await Ctl.RunAsync(cluster.AdminPorts[0], "changes", "create", "orders", "--match", "order:*");
        await SetPolicyAsync(cluster, "noon");
        using var client = await cluster.ConnectStandaloneAsync();
        Assert.DoesNotContain(client.Pipeline(
            "ACL SETUSER web on >secret ~* +@all", $"FUNCTION LOAD {Library}", "CONFIG SET maxmemory 200mb",
            "SET order:0 1 EX 3600", "XGROUP CREATE jobs workers 0 MKSTREAM", "XADD jobs 1-1 a b",
            "XREADGROUP GROUP workers w STREAMS jobs >"), Safety.IsError);
    }

    private static async Task AssertConfiguredAsync(LiveCluster cluster)
    {
        using var client = await cluster.ConnectStandaloneAsync();
        Assert.Equal(":7", client.Call("FCALL seven 0"));
        Assert.Contains($"{200 << 20}", client.Call("CONFIG GET maxmemory"), StringComparison.Ordinal);
        Assert.Contains("1-1", client.Call("XPENDING jobs workers"), StringComparison.Ordinal);
        Assert.InRange(int.Parse(client.Call("TTL order:0")[1..], null), 3_000, 3_600);
        Assert.Matches("(?s)^(?=.*shop)(?=.*lunch)", await Ctl.RunAsync(cluster.AdminPorts[0], "policy", "get"));
        var key = $"order:{cluster.Count}";
        Assert.Equal("+OK", client.Call($"SET {key} 1"));
        await Waiting.UntilAsync(
            () => client.Call("XRANGE changes:orders - +") is var changes && changes.Contains(key)
                && changes.Contains("order:0"), LiveCluster.ReadyTimeout, () => "the change stream does not continue");
        Assert.Equal("+OK", client.Call("AUTH web secret"));
    }

    private static async Task AssertStartRefusedAsync(string[] settings, string message)
    {
        await using var cluster = await LiveCluster.BeginAsync(s_shape with { More = settings });
        var (exitCode, errors) = await cluster.WaitEndAsync(0, LiveCluster.ReadyTimeout);
        Assert.Equal(2, exitCode);
        Assert.Contains(message, errors, StringComparison.Ordinal);
    }
}
