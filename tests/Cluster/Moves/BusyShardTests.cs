using System.Diagnostics;
using ShardStore.Client;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Moves;

/// <summary>On four nodes, a shard under steady writes is moved with an interruption halfway, then split, and then
/// repaired after its leader's node was killed.</summary>
[Trait("Category", Categories.Processes)]
public sealed class BusyShardTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);

    private LiveCluster _cluster = null!;
    private AdminApi _api = null!;
    private SteadyOverwrites _load = null!;

    [LongFact]
    public Task A_busy_shard_is_moved_to_a_node_that_restarts_and_is_split_and_repaired() => RunAsync(
        new ClusterShape { Shards = 1, Balancer = "predictive" }, (Bytes: 80_000_000, PerSecond: 1e6),
        """{"format":1,"splits":"off","limits":{"repairAfterSeconds":10,"bytesPerSecondMax":1e7}}""",
        async (_, to) =>
        {
            await _cluster.KillAsync(to);
            _cluster.Start(to);
        });

    /// <summary>With the default policy, the balancer would split the shard before it has its size, and the repair
    /// would wait for five minutes.</summary>
    [BenchmarkFact]
    public async Task Benchmark_of_4_GB_under_10_MB_per_second()
    {
        var announcedShare = await RunAsync(
            new ClusterShape { Shards = 0, HasDefaults = true, OnDisk = true }, (Bytes: 4_000_000_000, PerSecond: 1e7),
            """{"format":1,"splits":"off","limits":{"repairAfterSeconds":10}}""", BreakConnectionAsync);
        Assert.InRange(announcedShare, 0.5, 2);
    }

    private static int IndexOf(string node) => node[1] - '1';

    /// <summary>Returns the announced duration of the move, divided by the real one.</summary>
    private async Task<double> RunAsync(
        ClusterShape shape, (long Bytes, double PerSecond) writes, string policy, Func<int, int, Task> interrupt)
    {
        await using var cluster = _cluster = await LiveCluster.StartAsync(
            shape with { Nodes = 4, UsesProcesses = true });
        using var api = _api = new AdminApi(cluster.AdminPorts);
        await api.SetPolicyAsync(policy);
        await using var client = await ShardStoreClient.ConnectAsync(new() { Endpoints = cluster.Endpoints });
        await using var load = _load = new SteadyOverwrites(client, (await api.ShardsAsync()).Length, writes.Bytes);
        await MeasureAsync("fill", load.FillAsync);
        load.Start(writes.PerSecond);
        var announcedShare = 0.0;
        await MeasureAsync("move", async () => announcedShare = await MoveAsync(interrupt));
        var middle = ((await api.ShardAsync(1)).LastSlot + 1) / 2;
        await MeasureAsync("split", () => api.ReshardAsync(new ReshardRequest("split", [1], [middle]), s_patience));
        await MeasureAsync("repair", RepairAsync);
        await load.VerifyAsync();
        return announcedShare;
    }

    private async Task MeasureAsync(string phase, Func<Task> run)
    {
        var (clock, before) = (Stopwatch.StartNew(), _load.WrittenBytes);
        _load.Latencies = new Latencies();
        await run();
        new Figures(output).Write($"busy shard, {phase}: {clock.Elapsed.TotalSeconds:0} s under "
            + $"{(_load.WrittenBytes - before) / 1e6 / clock.Elapsed.TotalSeconds:0.0} MB/s; {_load.Latencies}");
        Assert.Empty(_load.Failures);
    }

    private async Task<double> MoveAsync(Func<int, int, Task> interrupt)
    {
        var shard = await _api.ShardAsync(1);
        var spare = (await _api.NodesAsync()).Single(node => shard.Replicas.All(each => each.Node != node.Name)).Name;
        using var source = new AdminApi([_cluster.AdminPorts[IndexOf(shard.Leader!)]]);
        var (clock, before) = (Stopwatch.StartNew(), _load.WrittenBytes);
        var move = await source.MigrateAsync(1, shard.Leader!, spare);
        await AwaitAsync(() => move.BytesMoved > move.BytesTotal / 10);
        var (announced, limit) = (clock.Elapsed.TotalSeconds + move.SecondsLeft, move.LimitedBy);
        Assert.NotNull(limit);
        await AwaitAsync(() => move.BytesMoved > move.BytesTotal / 2);
        await interrupt(IndexOf(move.From), IndexOf(spare));
        await AwaitAsync(() => false);
        Assert.True(move.Stage == "Done", move.Problem);
        var written = _load.WrittenBytes - before;
        new Figures(output).Write($"busy shard: {move.BytesOnWire / 1e6:0} MB sent for {move.BytesTotal / 1e6:0} MB of "
            + $"files and {written / 1e6:0} MB of writes; {announced:0} s announced, limited by {limit}");
        // The values compress to a half, which must not hide that something was sent twice.
        Assert.InRange(2 * move.BytesOnWire, move.BytesTotal / 2, (1.3 * move.BytesTotal) + written);
        return announced / clock.Elapsed.TotalSeconds ?? 0;

        Task AwaitAsync(Func<bool> isReached) => Waiting.UntilAsync(
            async () => (move = await source.MigrationAsync(move.Id)).EndedUnixMs is not null || isReached(),
            s_patience, () => $"{move}");
    }

    private async Task RepairAsync()
    {
        var lost = (await _api.ShardsAsync()).Single(shard => shard.FirstSlot == 0).Leader!;
        var earlier = (await _api.MigrationsAsync()).Max(move => move.Id);
        await _cluster.KillAsync(IndexOf(lost));
        await Waiting.UntilAsync(
            async () => (await _api.MigrationsAsync()).Any(move => move.From == lost && move.Id > earlier),
            s_patience, _cluster.Errors);
        // Requests may fail during the failover, which has ended long before a repair begins.
        _load.Failures.Clear();
        await Waiting.UntilAsync(
            async () => (await _api.ShardsAsync()).All(
                shard => shard.Replicas.Count == 3 && shard.Replicas.All(replica => replica.Node != lost)),
            s_patience, _cluster.Errors);
    }

    /// <summary>Either node may have opened the connection.</summary>
    private async Task BreakConnectionAsync(int one, int other)
    {
        var closed = "";
        foreach (var (dialer, listener) in new[] { (one, other), (other, one) })
        {
            string[] filter = ["state", "established", "dst", $"127.0.0.1:{_cluster.PeerPorts[listener]}"];
            var sockets = (await ToolProcess.RunAsync(OutsidePrograms.Ss, ["-Htnp", .. filter])).Checked().Split('\n');
            foreach (var socket in sockets.Where(line => line.Contains($"pid={_cluster.ProcessOf(dialer).Id},")))
            {
                var local = socket.Split(' ', StringSplitOptions.RemoveEmptyEntries)[2];
                closed += (await ToolProcess.RunAsync(OutsidePrograms.Ss, ["-HK", .. filter, "src", local])).Checked();
            }
        }
        Assert.NotEmpty(closed);
    }

    private sealed class BenchmarkFactAttribute : FactAttribute
    {
        public BenchmarkFactAttribute() => Skip = LongTests.SoakUnasked ?? OutsidePrograms.Missing(OutsidePrograms.Ss)
            ?? (Environment.IsPrivilegedProcess ? null : "closing the socket of another process needs root");
    }
}
