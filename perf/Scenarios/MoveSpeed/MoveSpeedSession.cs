using System.Text.Json;
using ShardStore.Client;
using ShardStore.Perf;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.MoveSpeed;

/// <summary>How fast a large shard moves when the policy's limit is lifted, beside a plain copy of its files, and what
/// other clients feel of a move while the limit is in force. Three nodes on one disk; each round measures all of it,
/// so that what else the machine does hits every figure alike.</summary>
internal sealed class MoveSpeedSession(int megabytes, int rounds, bool record, TextWriter output) : IAsyncDisposable
{
    private const int ShardId = 1;
    private const double MbPerSecondWanted = 200;
    private const double CopyShareWanted = 0.7;
    private const double P99FactorMax = 2;
    private const double UnnoticedMsP99 = 25;
    private const string Lifted = """{"format":1,"limits":{"bytesPerSecondMax":100000000000}}""";
    private const string InForce = """{"format":1}""";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Two replicas, so that there is always a node to move to.</summary>
    private static readonly ClusterShape Shape =
        new() { Nodes = 3, Shards = 3, Replicas = 2, OnDisk = true, UsesProcesses = true };

    private readonly List<(PlainCopy Copy, double MbPerSecond)> _speeds = [];
    private readonly Latencies _before = new();
    private readonly Latencies _during = new();
    private LiveCluster? _cluster;

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _cluster, null) is { } cluster)
            await cluster.DisposeAsync();
    }

    /// <summary>True when both are as promised.</summary>
    public async Task<bool> RunAsync()
    {
        output.WriteLine($"{megabytes} MB in one of {Shape.Shards} shards, {Shape.Nodes} nodes, {rounds} rounds; "
            + $"commit {Provenance.Commit}; {Provenance.Machine}");
        var cluster = _cluster = await LiveCluster.StartAsync(Shape);
        using var api = new AdminApi(cluster.AdminPorts);
        await using (var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints, Deadline = Patience }))
        {
            var values = await MoveFilling.RunAsync(client, ShardId, Shape.Shards, megabytes * 1_000_000L);
            output.WriteLine($"{values} values written");
        }
        // The first one is also its compiler's.
        await MeasureSpeedAsync(api, cluster);
        _speeds.Clear();
        output.WriteLine("warmed up");
        for (var round = 1; round <= rounds; round++)
        {
            await MeasureSpeedAsync(api, cluster);
            await MeasureLatencyAsync(api, cluster, round);
        }
        return Report();
    }

    private async Task MeasureSpeedAsync(AdminApi api, LiveCluster cluster)
    {
        await api.SetPolicyAsync(Lifted);
        var (from, to) = await NextMoveAsync(api);
        var copy = PlainCopy.Measure(DirectoryOf(cluster, from), Path.Combine(cluster.DirOf(NumberOf(to)), "shards"));
        var cpuBefore = CpuSeconds(cluster);
        var move = new Move(api, await api.MigrateAsync(ShardId, from, to));
        await move.WaitEndAsync();
        var speed = move.View.BytesTotal / 1e6 / move.Seconds;
        output.WriteLine(FormattableString.Invariant($"copy with sync {copy.MbPerSecond:0} MB/s; limit lifted: ")
            + FormattableString.Invariant($"{speed:0} MB/s, {CpuSeconds(cluster) - cpuBefore:0.0} CPU s, ")
            + FormattableString.Invariant($"{move.View.BytesOnWire / 1e6:0} MB on the wire; {move}"));
        Assert.Equal("Done", move.View.Stage);
        _speeds.Add((copy, speed));
    }

    private async Task MeasureLatencyAsync(AdminApi api, LiveCluster cluster, int round)
    {
        await api.SetPolicyAsync(InForce);
        await using var load = await CheckedLoad.StartAsync(cluster.Endpoints, new LoadShape
        {
            Name = $"other{round}",
            Shards = Shape.Shards,
            WorkersAShard = 4,
            ValueBytes = 1_000,
        });
        await load.WaitServedAsync(Patience);
        await load.WaitOperationsAsync(2_000, Patience);
        var before = load.BeginPhase();
        await Waiting.LastAsync(TimeSpan.FromSeconds(10));
        var (from, to) = await NextMoveAsync(api);
        var during = load.BeginPhase();
        var move = new Move(api, await api.MigrateAsync(ShardId, from, to));
        await move.WaitEndAsync();
        load.BeginPhase();
        output.WriteLine($"limit in force: before {before}; during {during}; {move}");
        Assert.Equal("Done", move.View.Stage);
        _before.Add(before);
        _during.Add(during);
        await load.StopAsync();
        Assert.Empty(await load.ReadBackAsync(cluster.Endpoints));
    }

    private bool Report()
    {
        var speed = Median(_speeds.Select(one => one.MbPerSecond));
        var copy = Median(_speeds.Select(one => one.Copy.MbPerSecond));
        var wanted = Math.Min(MbPerSecondWanted, CopyShareWanted * copy);
        var factor = _during.Percentile(99) / _before.Percentile(99);
        var isGentle = factor <= P99FactorMax || _during.Percentile(99) <= UnnoticedMsP99;
        output.WriteLine(FormattableString.Invariant($"limit lifted: {speed:0} MB/s from order to end, a plain copy ")
            + FormattableString.Invariant($"{copy:0} MB/s; wanted {wanted:0}: {Verdict(speed >= wanted)}"));
        output.WriteLine(FormattableString.Invariant($"limit in force: p99 of other clients ")
            + FormattableString.Invariant($"{_before.Percentile(99):0.0} ms before, {_during.Percentile(99):0.0} ms ")
            + FormattableString.Invariant($"during a move, {factor:0.00} times; allowed {P99FactorMax} times ")
            + $"or {UnnoticedMsP99} ms: {Verdict(isGentle)}");
        if (record)
            File.AppendAllText(Provenance.ResultsFile("moves"), ToJson(speed, copy, factor) + "\n");
        return speed >= wanted && isGentle;
    }

    private string ToJson(double speed, double copy, double factor) => JsonSerializer.Serialize(new
    {
        at = Provenance.At,
        commit = Provenance.Commit,
        machine = Provenance.Machine,
        load = Provenance.Load,
        suite = "moves",
        megabytes,
        rounds,
        moveMbPerSecond = Math.Round(speed),
        copyMbPerSecond = Math.Round(copy),
        msP99Before = Math.Round(_before.Percentile(99), 2),
        msP99During = Math.Round(_during.Percentile(99), 2),
        factor = Math.Round(factor, 2),
    });

    private static async Task<(string From, string To)> NextMoveAsync(AdminApi api)
    {
        var shard = await api.ShardAsync(ShardId);
        var holders = shard.Replicas.Select(replica => replica.Node).ToArray();
        return (shard.Leader!, (await api.NodesAsync()).Select(node => node.Name).Except(holders).First());
    }

    private static string DirectoryOf(LiveCluster cluster, string node) => Directory.GetDirectories(
        Path.Combine(cluster.DirOf(NumberOf(node)), "shards"), $"g{ShardId:d5}-*").Single();

    private static int NumberOf(string node) => int.Parse(node[1..]) - 1;

    private static double CpuSeconds(LiveCluster cluster) =>
        Enumerable.Range(0, cluster.Count).Sum(node => cluster.ProcessOf(node).CpuTime.TotalSeconds);

    private static string Verdict(bool isKept) => isKept ? "kept" : "NOT KEPT";

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
