using System.Diagnostics;
using System.Net.Http.Json;
using ShardStore.Cluster.Tests.Life;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Ordering;

/// <summary>The other tests run on the default control plane. The theories here run on both.</summary>
[Trait("Category", Categories.Slow)]
public sealed class ControlPlaneTests(ITestOutputHelper output)
{
    private const string Strace = OutsidePrograms.Strace;
    private const int DelayMs = 700;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly ClusterShape Shape = new() { Shards = 3, OnDisk = true };

    private readonly Figures _figures = new(output);

    [ToolFact(Strace)]
    [Trait("Category", Categories.Processes)]
    public async Task A_change_counts_when_a_follower_has_it_on_disk_and_a_failed_write_ends_a_node()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape with { UsesProcesses = true });
        using var api = new AdminApi(cluster.AdminPorts);
        var leader = await LeaderAsync(cluster);
        int[] followers = [.. Enumerable.Range(0, cluster.Count).Where(node => node != leader)];
        await api.DrainAsync("n1");
        TimeSpan waited;
        await using (await SlowAsync(cluster, followers[0]))
        await using (await SlowAsync(cluster, followers[1]))
        {
            var began = Stopwatch.GetTimestamp();
            await api.DrainAsync("n1");
            waited = Stopwatch.GetElapsedTime(began);
        }
        _figures.Write($"both followers write {DelayMs} ms late: a change took {waited.TotalMilliseconds:0} ms");
        Assert.True(waited.TotalMilliseconds >= DelayMs, $"acknowledged after {waited.TotalMilliseconds:0} ms");

        await using var failing = await AttachAsync(cluster, followers[0], "error=EIO");
        await api.DrainAsync("n1");
        var (exitCode, errors) = await cluster.WaitEndAsync(followers[0], Patience);
        Assert.Equal(1, exitCode);
        var line = errors.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1];
        foreach (var word in new[] { cluster.DirOf(followers[0]), "Input/output error", "start the node again" })
            Assert.Contains(word, line, StringComparison.Ordinal);
        cluster.Start(followers[0]);
        await cluster.WaitReadyAsync();
    }

    [Theory]
    [LongRow("builtin")]
    [InlineData("dotnext")]
    public async Task The_policy_survives_a_kill_of_all_nodes_and_a_node_joins_and_leaves(string controlPlane)
    {
        await using var cluster = await LiveCluster.StartAsync(
            Shape with { More = ["--control-plane", controlPlane] });
        using var api = new AdminApi(cluster.AdminPorts);
        Assert.Equal(controlPlane, (await api.ClusterAsync()).ControlPlane);
        await api.SetPolicyAsync("""{ "format": 1, "mode": "off", "limits": { "bytesPerSecondMax": 7654321 } }""");
        await api.DrainAsync("n3");
        var killed = await LeaderAsync(cluster);
        await cluster.KillAsync(killed);
        var began = Stopwatch.GetTimestamp();
        await Waiting.UntilAsync(
            () => TryAsync(() => api.DrainAsync("n2")), Patience, () => $"no new controller {cluster.Errors()}");
        _figures.Write($"a new controller decided after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
        RealTime.AssertAtMost(TimeSpan.FromSeconds(10), Stopwatch.GetElapsedTime(began));
        foreach (var node in Enumerable.Range(0, cluster.Count).Where(node => node != killed))
            await cluster.KillAsync(node);
        for (var node = 0; node < cluster.Count; node++)
            cluster.Start(node);
        await cluster.WaitReadyAsync();
        var states = (await api.NodesAsync()).ToDictionary(node => node.Name, node => node.State);
        Assert.Equal(["n2", "n3"], states.Where(node => node.Value == "draining").Select(node => node.Key).Order());
        Assert.Contains("7654321", await Ctl.RunAsync(cluster.AdminPorts[2], "policy", "get"));

        // The drains would otherwise move replicas to the new node, which could then not be removed.
        await api.UndrainAsync("n2");
        await api.UndrainAsync("n3");
        await using var added = new EnteredNode(cluster, "n4", cluster.AdminPorts[1]);
        added.Start();
        await Waiting.UntilAsync(
            async () => (await api.NodesAsync()).Any(node => node is { Name: "n4", State: "active" }), Patience,
            () => added.Process.Errors);
        await api.DrainAsync("n4");
        var (code, _, errors) = await InProcessCommand.RunAsync(
            "ctl", "--admin", $"http://127.0.0.1:{cluster.AdminPorts[0]}", "remove", "n4");
        Assert.True(code == 0, errors);
        using var asked = new AdminApi([cluster.AdminPorts[0]]);
        Assert.DoesNotContain(await asked.NodesAsync(), node => node.Name == "n4");
        await added.Process.WaitForExitAsync(Patience);
        Assert.Contains("n4 was removed from this cluster", added.Process.Errors);
        await LeaderAsync(cluster);
    }

    [Theory]
    [InlineData("builtin", "dotnext")]
    [InlineData("dotnext", "builtin")]
    public async Task A_node_keeps_the_control_plane_that_its_cluster_was_bootstrapped_with(string first, string other)
    {
        string[] chosen = ["--control-plane", first];
        await using var cluster = await LiveCluster.StartAsync(
            Shape with { Nodes = 1, Replicas = 1, MoreOf = _ => chosen });
        await cluster.StopAsync(0);
        chosen = ["--control-plane", other];
        var (code, _, errors) = await InProcessCommand.RunAsync(cluster.ArgumentsOf(0));
        Assert.Equal(2, code);
        Assert.Contains($"--control-plane {other}: the cluster was bootstrapped with {first}", errors);
        chosen = [];
        cluster.Start(0);
        await cluster.WaitReadyAsync();
        using var api = new AdminApi(cluster.AdminPorts);
        Assert.Equal(first, (await api.ClusterAsync()).ControlPlane);
    }

    [Fact]
    public async Task A_change_that_arrives_while_the_controller_is_replaced_waits_for_the_next_one()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape with { OnDisk = false });
        var stopped = await LeaderAsync(cluster);
        await cluster.KillAsync(stopped);
        using var api = new AdminApi([cluster.AdminPorts[(stopped + 1) % cluster.Count]]);
        await api.SetPolicyAsync("""{ "format": 1, "mode": "off" }""");
    }

    private static async Task<bool> TryAsync(Func<Task> deed)
    {
        try
        {
            await deed();
            return true;
        }
        catch (Exception refused) when (refused is IOException or Xunit.Sdk.XunitException)
        {
            return false;
        }
    }

    /// <summary>As all nodes say; they agree, or it is asked again.</summary>
    private static async Task<int> LeaderAsync(LiveCluster cluster)
    {
        using var http = new HttpClient();
        string?[] leaders = [];
        await Waiting.UntilAsync(
            async () =>
            {
                leaders = await Task.WhenAll(cluster.AdminPorts.Select(async port =>
                    (await http.GetFromJsonAsync<ClusterView>(new Uri($"http://127.0.0.1:{port}/api/v1/cluster")))?
                        .MetaLeader));
                return leaders.Distinct().Count() == 1 && leaders[0] is ['n', >= '1' and <= '9'];
            },
            Patience, () => $"controllers: {string.Join(", ", leaders)}");
        return leaders[0]![1] - '1';
    }

    private static Task<ToolProcess> SlowAsync(LiveCluster cluster, int node) =>
        AttachAsync(cluster, node, $"delay_enter={DelayMs * 1000}");

    /// <summary>Does something to each write of a node's decisions from now on.</summary>
    private static async Task<ToolProcess> AttachAsync(LiveCluster cluster, int node, string fault)
    {
        var log = Path.Combine(cluster.DirOf(node), "order", "log", "data", "0");
        var strace = ToolProcess.Start(
            Strace, "-f", "-p", $"{cluster.ProcessOf(node).Id}", "-P", log, "-e", "trace=pwrite64", "-e",
            $"inject=pwrite64:{fault}", "-o", "/dev/null");
        await Waiting.UntilAsync(
            () => strace.Errors.Contains("attached", StringComparison.Ordinal), Patience, () => strace.Errors);
        return strace;
    }
}
