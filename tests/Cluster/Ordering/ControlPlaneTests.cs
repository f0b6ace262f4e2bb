using System.Diagnostics;
using System.Net.Http.Json;
using ShardStore.Cluster.Tests.Life;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Admin.Contracts;
using Xunit.Abstractions;

namespace ShardStore.Cluster.Tests.Ordering;

/// <summary>A cluster whose own state DotNext orders. With SHARDSTORE_CONTROL_PLANE=dotnext all other tests run on such
/// clusters, too.</summary>
public sealed class ControlPlaneTests(ITestOutputHelper output)
{
    private const string Strace = "/usr/bin/strace";
    private const int DelayMs = 700;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly ClusterShape Shape = new()
    {
        Shards = 3,
        OnDisk = true,
        More = ["--control-plane", "dotnext"],
    };

    private readonly Figures _figures = new(output);

    [ToolFact(Strace)]
    public async Task A_change_counts_when_a_follower_has_it_on_disk_and_a_failed_write_ends_a_node()
    {
        await using var cluster = await ClusterProcess.StartAsync(Shape);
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

    [Fact]
    public async Task After_all_nodes_were_killed_one_controller_goes_on_and_a_node_enters_and_leaves()
    {
        await using var cluster = await ClusterProcess.StartAsync(Shape);
        using var api = new AdminApi(cluster.AdminPorts);
        await api.DrainAsync("n3");
        var killed = await LeaderAsync(cluster);
        await cluster.KillAsync(killed);
        var began = Stopwatch.GetTimestamp();
        await Waiting.UntilAsync(
            () => TryAsync(() => api.DrainAsync("n2")), Patience, () => $"no new controller {cluster.Errors()}");
        _figures.Write($"a new controller decided after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
        Assert.InRange(Stopwatch.GetElapsedTime(began).TotalSeconds, 0, 10);
        foreach (var node in Enumerable.Range(0, cluster.Count).Where(node => node != killed))
            await cluster.KillAsync(node);
        for (var node = 0; node < cluster.Count; node++)
            cluster.Start(node);
        await cluster.WaitReadyAsync();
        var states = (await api.NodesAsync()).ToDictionary(node => node.Name, node => node.State);
        Assert.Equal(["n2", "n3"], states.Where(node => node.Value == "draining").Select(node => node.Key).Order());

        await using var added = new EnteredNode(cluster, "n4", cluster.AdminPorts[1]);
        added.Start();
        await Waiting.UntilAsync(
            async () => (await api.NodesAsync()).Any(node => node is { Name: "n4", State: "active" }), Patience,
            () => added.Process.Errors);
        await api.DrainAsync("n4");
        var (code, _, errors) = await NodeProcess.RunAsync(
            "ctl", "--admin", $"http://127.0.0.1:{cluster.AdminPorts[0]}", "remove", "n4");
        Assert.True(code == 0, errors);
        await added.Process.WaitForExitAsync(Patience);
        Assert.Contains("n4 was removed from this cluster", added.Process.Errors);
        await LeaderAsync(cluster);
    }

    [Fact]
    public async Task A_node_keeps_to_what_its_cluster_was_founded_with()
    {
        await using var cluster = await ClusterProcess.StartAsync(Shape with { Nodes = 1, Replicas = 1 });
        await cluster.StopAsync(0);
        string[] arguments = [.. cluster.ArgumentsOf(0).SkipLast(Shape.More.Count), "--control-plane", "builtin"];
        var (code, _, errors) = await NodeProcess.RunAsync(arguments);
        Assert.Equal(2, code);
        Assert.Contains("--control-plane builtin: the cluster was bootstrapped with dotnext", errors);
        cluster.Start(0);
        await cluster.WaitReadyAsync();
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
    private static async Task<int> LeaderAsync(ClusterProcess cluster)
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

    private static Task<ToolProcess> SlowAsync(ClusterProcess cluster, int node) =>
        AttachAsync(cluster, node, $"delay_enter={DelayMs * 1000}");

    /// <summary>Does something to each write of a node's decisions from now on.</summary>
    private static async Task<ToolProcess> AttachAsync(ClusterProcess cluster, int node, string fault)
    {
        var log = Path.Combine(cluster.DirOf(node), "order", "log", "data", "0");
        var strace = ToolProcess.Start(
            Strace, "-f", "-p", $"{cluster[node].Id}", "-P", log, "-e", "trace=pwrite64", "-e",
            $"inject=pwrite64:{fault}", "-o", "/dev/null");
        await Waiting.UntilAsync(
            () => strace.Errors.Contains("attached", StringComparison.Ordinal), Patience, () => strace.Errors);
        return strace;
    }
}
