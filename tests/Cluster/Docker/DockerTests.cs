using ShardStore.Client;
using ShardStore.Cluster.Tests.Docs;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Docker;

/// <summary>The image and the compose file, on a real engine. One story, since every step costs seconds.</summary>
[Trait("Category", Categories.Processes)]
public sealed class DockerTests
{
    private const int Keys = 200;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [DockerFact]
    public async Task A_compose_cluster_serves_the_host_survives_a_crash_stops_cleanly_grows_and_heals()
    {
        using var cluster = new ComposeCluster();
        await cluster.BuildAsync();
        cluster.Up();
        Assert.NotEqual("0", cluster.Docker("exec", cluster.Container(1), "id", "-u"));

        Assert.Equal("OK", Redis(cluster, "set", "city", "Bern"));
        for (var node = 1; node <= 3; node++)
            await AssertHearsControllerAsync("--admin", $"http://127.0.0.1:{cluster.AdminPort(node)}");
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = [$"127.0.0.1:{cluster.Port(2)}"], Deadline = Deadline });
        Safety.Equal("Bern", await client.GetStringAsync("city"), "the key city");
        for (var i = 0; i < Keys; i++)
            (await client.SetAsync($"key{i}", $"value{i}")).EnsureDone();
        await UseStandalonePortsAsync(cluster);

        var id = ProcessOf(cluster, 2);
        cluster.Docker("exec", "-u", "0", cluster.Container(2), "sh", "-c", "kill -9 -1");
        await UntilAsync(
            () => ProcessOf(cluster, 2) is var now && now != id && now != "0", "n2 is restarted after a crash");
        await UntilAsync(() => IsHealthy(cluster, 2), "n2 is healthy again");
        await AssertAllAsync(client);

        cluster.Stop(3);
        Assert.Equal("0", cluster.Docker("inspect", "-f", "{{.State.ExitCode}}", cluster.Container(3)));
        await AssertAllAsync(client);
        cluster.Start(3);
        await UntilAsync(() => IsHealthy(cluster, 3), "n3 is healthy again");
        await AssertAllAsync(client);
        Assert.Equal("Bern", Redis(cluster, "get", "city"));
        await GrowAndHealAsync(cluster, client);
    }

    private static async Task UseStandalonePortsAsync(ComposeCluster cluster)
    {
        for (var node = 1; node <= 3; node++)
            await JobQueue.AssertWorksAsync("-p", $"{cluster.StandalonePort(node)}");
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = [$"127.0.0.1:{cluster.StandalonePort(1)}"], Deadline = Deadline });
        Safety.Equal(1, (await client.IncrementAsync("visits", 1)).EnsureDone(), "the key visits");
        await AssertAllAsync(client);
    }

    private static async Task GrowAndHealAsync(ComposeCluster cluster, ShardStoreClient client)
    {
        cluster.Docker("exec", cluster.Container(1), "sh", "-c",
            """echo '{"format":1,"limits":{"repairAfterSeconds":10}}' >/tmp/policy.json"""
            + " && dotnet shardstore.dll ctl policy set /tmp/policy.json");
        using var api = new AdminApi([$"127.0.0.1:{cluster.AdminPort(1)}"]);

        cluster.Up("n4");
        await WaitForShardsAsync(
            shards => 2 * shards.Count(voters => voters.Contains("n4")) >= shards.Count(), "n4 has its share");
        await JobQueue.AssertWorksAsync("-p", $"{cluster.StandalonePort(4)}");
        cluster.Remove(2);
        await WaitForShardsAsync(
            shards => shards.All(voters => voters.Order().SequenceEqual(["n1", "n3", "n4"])), "n2 is replaced");
        cluster.Docker("exec", cluster.Container(1), "dotnet", "shardstore.dll", "ctl", "remove", "n2");
        cluster.Stop(3);
        await AssertAllAsync(client);

        Task WaitForShardsAsync(Func<IEnumerable<IEnumerable<string>>, bool> holds, string what) => Waiting.UntilAsync(
            async () => holds((await api.ShardsAsync()).Select(
                shard => shard.Replicas.Where(replica => replica.IsVoter).Select(replica => replica.Node))),
            5 * Deadline, () => what);
    }

    [DockerFact]
    public async Task With_the_secure_file_it_has_certificates_and_a_password_from_its_first_start_on()
    {
        using var cluster = new ComposeCluster("compose.secure.yaml");
        await cluster.BuildAsync();
        cluster.Up();
        var folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
        var (authority, password) = (Path.Combine(folder, "ca.crt"), Path.Combine(folder, "password"));
        cluster.Docker("cp", $"{cluster.Container(1)}:/run/secrets/ca.crt", authority);
        await File.WriteAllTextAsync(password, Secret(cluster, "password"));
        Assert.DoesNotContain("ca.key", cluster.Docker("exec", cluster.Container(1), "ls", "/run/secrets"));

        string[] tls = ["--tls", "--cacert", authority];
        Assert.Contains("NOAUTH", Redis(cluster, [.. tls, "get", "city"]));
        string[] login = [.. tls, "--no-auth-warning", "-a", Secret(cluster, "password")];
        Assert.Equal("OK", Redis(cluster, [.. login, "set", "city", "Bern"]));
        for (var node = 1; node <= 3; node++)
        {
            await AssertHearsControllerAsync(
                "--admin", $"https://127.0.0.1:{cluster.AdminPort(node)}", "--ca", authority,
                "--password-file", password);
        }
        await JobQueue.AssertWorksOnlySecurelyAsync(
            "127.0.0.1", cluster.StandalonePort(1), authority, Secret(cluster, "password"));

        var before = (Secret(cluster, "n1.crt"), Secret(cluster, "password"));
        cluster.Up();
        Assert.NotEqual(before.Item1, Secret(cluster, "n1.crt"));
        Assert.Equal(before.Item2, Secret(cluster, "password"));
        Assert.Equal("Bern", Redis(cluster, [.. login, "get", "city"]));
        cluster.Up("n4");
        ProgramRun? nodes = null;
        await Waiting.UntilAsync(
            () => (nodes = cluster.TryDocker("exec", cluster.Container(4), "dotnet", "shardstore.dll", "ctl", "nodes"))
                is { ExitCode: 0 } && nodes.Output.Contains("n4", StringComparison.Ordinal),
            Deadline, () => $"n4 lists itself: {nodes?.Output}");
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>One node knows; the others have to reach it, which clients do by another address.</summary>
    private static Task AssertHearsControllerAsync(params string[] access) => Waiting.UntilAsync(
        async () => (await NodeProcess.RunAsync(["ctl", "recommendations", .. access])).ExitCode == 0, Deadline,
        () => $"the controller's recommendations by {string.Join(' ', access)}");

    private static string Secret(ComposeCluster cluster, string name) =>
        cluster.Docker("exec", cluster.Container(1), "cat", "/run/secrets/" + name);

    private static async Task AssertAllAsync(ShardStoreClient client)
    {
        for (var i = 0; i < Keys; i++)
            Safety.Equal($"value{i}", await client.GetStringAsync($"key{i}"), $"key{i}");
    }

    private static Task UntilAsync(Func<bool> condition, string what) =>
        Waiting.UntilAsync(condition, Deadline, () => what);

    private static bool IsHealthy(ComposeCluster cluster, int node) =>
        cluster.Docker("inspect", "-f", "{{.State.Health.Status}}", cluster.Container(node)) == "healthy";

    private static string ProcessOf(ComposeCluster cluster, int node) =>
        cluster.Docker("inspect", "-f", "{{.State.Pid}}", cluster.Container(node));

    /// <summary>redis-cli on the host, which follows redirects to announced addresses.</summary>
    private static string Redis(ComposeCluster cluster, params string[] command)
    {
        var run = ProgramRun.TryRun(
            "redis-cli", Deadline, ProgramRun.NoVariables, ["-c", "-p", $"{cluster.Port(1)}", .. command]);
        Assert.True(run is { ExitCode: 0 }, $"redis-cli {string.Join(' ', command)}: {run?.Output ?? "no end"}");
        return run!.Output.Trim();
    }
}
