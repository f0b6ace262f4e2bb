using System.Globalization;
using ShardStore.Balancer;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Running;

/// <summary>The node processes of a scenario, and what it can do to them.</summary>
internal sealed class Testbed(LiveCluster nodes, ClusterShape shape) : IAsyncDisposable
{
    /// <summary>A CPU limit makes every pause of a process longer, and an election would look like a move.</summary>
    public static readonly string[] SlowElections = ["--election-ms", "3000"];

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static int s_limitsMade;

    private readonly List<NodeProcess> _joined = [];
    private CpuLimit[] _limits = [];

    public LiveCluster Nodes => nodes;
    public AdminApi Api { get; } = new(nodes.AdminPorts);

    /// <summary>What every load on the cluster ports starts from.</summary>
    public BenchOptions Clients => new() { Endpoints = nodes.Endpoints, ReplyTimeoutMs = 30_000 };

    /// <summary>What the kernel has withheld from each node since its limit was set.</summary>
    public IReadOnlyList<HeldBack> Held => [.. _limits.Select(limit => limit.Held)];

    public double[] CpuSeconds =>
    [
        .. Enumerable.Range(0, nodes.Count).Select(nodes.ProcessOf).Concat(_joined)
            .Select(process => process.CpuTime.TotalSeconds),
    ];

    /// <summary>The nodes take turns in leading the shards, as in a new cluster in which no node was late.</summary>
    public LeaderLayout Layout => new(Api, shard => $"n{((shard - 1) % nodes.Count) + 1}");

    public static string[] ForecastSteps(int stepSeconds, int seasonSteps) =>
        ["--forecast-step-seconds", Text(stepSeconds), "--forecast-season-steps", Text(seasonSteps), .. SlowElections];

    public static string At(int port) => $"127.0.0.1:{port}";

    public static string Text(double number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Reads of many keys, which cost a node about a millisecond, and a few writes. With single keys, most of
    /// the CPU would go into waking threads, which does not grow with the rate.</summary>
    public static BenchOptions Costly(BenchOptions clients) =>
        clients with { Keys = 25_000_000, MultiKeyGet = 1_500, Reads = 0.95, Connections = 4, Pipeline = 4 };

    public Task PlaceLeadersAsync() => Layout.ReachAsync();

    public async Task RestartAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, nodes.Count).Select(nodes.StopAsync));
        for (var node = 0; node < nodes.Count; node++)
            nodes.Start(node);
        await nodes.WaitReadyAsync();
        await PlaceLeadersAsync();
    }

    public Task SetPolicyAsync(BalancingPolicy policy) => Api.SetPolicyAsync(PolicyDocument.Write(policy));

    /// <summary>Grows by one with every change of a leader.</summary>
    public async Task<long> TermsAsync() => (await Api.ShardsAsync()).Sum(shard => shard.LeaderTerm);

    /// <summary>The moves that the balancer has started, oldest first.</summary>
    public async Task<MigrationView[]> MovesAsync() =>
        [.. (await Api.MigrationsAsync()).Where(move => move.PolicyVersion is not null).OrderBy(move => move.Id)];

    /// <summary>Starts to move a replica of a shard to a node that has none.</summary>
    /// <param name="choose">Selects the node that gives up its replica.</param>
    public async Task<Move> MoveAsync(int shardId, Func<ShardView, string> choose)
    {
        var shard = await Api.ShardAsync(shardId);
        var free = (await Api.NodesAsync()).Select(node => node.Name).Except(shard.Replicas.Select(each => each.Node));
        return new Move(Api, await Api.MigrateAsync(shardId, choose(shard), free.First()));
    }

    /// <param name="coresOf">By the index of the node.</param>
    public void LimitCpu(Func<int, double> coresOf)
    {
        for (var node = 0; node < nodes.Count; node++)
        {
            if (node == _limits.Length)
                _limits = [.. _limits, CpuLimit.Make($"shardstore-{Environment.ProcessId}-{++s_limitsMade}")];
            _limits[node].Set(coresOf(node));
            _limits[node].Add(nodes.ProcessOf(node).Id);
        }
    }

    /// <summary>Imports load history in the format of <c>ctl series import</c>.</summary>
    public async Task ImportAsync(string history)
    {
        var (file, problem) = (Path.Combine(nodes.Folder, "history.csv"), "");
        await File.WriteAllTextAsync(file, history);
        await Waiting.UntilAsync(
            async () =>
            {
                // A node that still compiles may answer too late. It does not import anything twice.
                (var code, _, problem) = await NodeProcess.RunAsync(
                    "ctl", "series", "import", file, "--admin", $"http://{At(nodes.AdminPorts[0])}");
                return code == 0;
            },
            s_patience, () => problem);
    }

    /// <summary>Starts a further node, and waits until it is a member.</summary>
    public async Task JoinAsync()
    {
        var (number, ports) = (nodes.Count + _joined.Count + 1, Ports.Free(3).Select(At).ToArray());
        _joined.Add(NodeProcess.Start(
            "node", "--id", $"n{number}", "--dir", nodes.DirOf(number - 1), "--listen", ports[0], "--peer-listen",
            ports[1], "--admin-listen", ports[2], "--join-existing", At(nodes.AdminPorts[0]),
            "--loops", Text(shape.Loops), "--memory-mb", Text(shape.MemoryMb),
            "--capacity-cores", Text(shape.CapacityCores)));
        await Waiting.UntilAsync(
            async () => _joined[^1].HasExited
                || (await Api.NodesAsync()).Any(node => node.Number == number && node.Utilization is not null),
            LiveCluster.ReadyTimeout, () => _joined[^1].Errors);
        Assert.False(_joined[^1].HasExited, _joined[^1].Errors);
    }

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await Task.WhenAll(NodeProcess.DisposeAllAsync(_joined), nodes.DisposeAsync().AsTask());
        Array.ForEach(_limits, limit => limit.Dispose());
    }
}
