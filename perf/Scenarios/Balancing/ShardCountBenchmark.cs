using System.Diagnostics;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Balancing;

/// <summary>Checks that a cluster loses nothing by starting with few shards. It must spread over new nodes, and with
/// many keys it must serve and repair as fast as a cluster with 48 shards.</summary>
internal static class ShardCountBenchmark
{
    private const int GrownNodes = 9;
    private const int GrownKeys = 300_000;
    private const int RepairedKeys = 10_000_000;
    private const int PatienceSeconds = 600;
    private const int RestSeconds = 30;
    private const double UnevenMax = 0.2;

    private static readonly string[] s_compared = ["p99 ms", "Repair s"];

    public static Benchmark Growth => new("growth", new Scenario("growth", GrowAsync)
    {
        Cluster = ShapeOf(shards: 0, GrownNodes, memoryMb: 512),
        Keys = clients => Requests(clients, GrownKeys),
    });

    public static Benchmark Repair => new("repair", Repairing("default", shards: 0), Repairing("48 shards", 48))
    {
        Judge = results => results.Expect(
            s_compared.All(column => results.Median("default", column) <= results.Median("48 shards", column)),
            "few shards serve and repair as fast as many"),
    };

    /// <param name="nodesMax">The cores are divided among that many nodes.</param>
    private static ClusterShape ShapeOf(int shards, int nodesMax, int memoryMb) => new()
    {
        Shards = shards,
        Loops = 1,
        MemoryMb = memoryMb,
        CapacityCores = Math.Round((double)Environment.ProcessorCount / nodesMax, 2),
        Balancer = "predictive",
        OnDisk = true,
    };

    private static BenchOptions Requests(BenchOptions clients, int keys) =>
        clients with { Keys = keys, Connections = 64, Pipeline = 1, CheckReplies = true };

    private static Scenario Repairing(string name, int shards) => new(name, RepairAsync)
    {
        Cluster = ShapeOf(shards, nodesMax: 3, memoryMb: 3072),
        Keys = clients => Requests(clients, RepairedKeys),
    };

    private static double Unevenness(IEnumerable<double> values) =>
        values.Max(value => Math.Abs((value / values.Average()) - 1));

    private static async Task GrowAsync(Run run)
    {
        var load = run.Start(Requests(run.Cluster.Clients, GrownKeys) with { RatePerSecond = 1500 });
        var (clock, unchanged, layout) = (Stopwatch.StartNew(), Stopwatch.StartNew(), "");
        for (var node = run.Cluster.Nodes.Count; node < GrownNodes; node++)
            await run.Cluster.JoinAsync();
        (ShardView[] Shards, double[] CpuSeconds) seen = ([], []);
        var waited = await run.SecondsUntilAsync(PatienceSeconds, async () =>
        {
            seen.Shards = await run.Api.ShardsAsync();
            var now = string.Join(' ', seen.Shards.Select(
                shard => $"{shard.Id}:{shard.Leader}/{string.Concat(shard.Replicas.Select(each => each.Node))}"));
            if (now != layout)
                (layout, unchanged, seen.CpuSeconds) = (now, Stopwatch.StartNew(), run.Cluster.CpuSeconds);
            return unchanged.Elapsed.TotalSeconds > RestSeconds
                && seen.Shards.DistinctBy(shard => shard.Leader).Count() == GrownNodes;
        });
        var cpu = Unevenness(run.Cluster.CpuSeconds.Zip(seen.CpuSeconds, (after, before) => after - before));
        var data = Unevenness(Enumerable.Range(1, GrownNodes).Select(node => (double)seen.Shards
            .Where(shard => shard.Replicas.Any(replica => replica.Node == $"n{node}"))
            .Sum(shard => shard.Demand!.SizeBytes)));
        run.Record("At rest after s", double.IsFinite(waited) ? clock.Elapsed.TotalSeconds - RestSeconds : waited);
        run.Record("Shards", seen.Shards.Length);
        run.Record("Uneven CPU %", 100 * cpu);
        run.Record("Uneven data %", 100 * data);
        run.Expect(double.IsFinite(waited) && Math.Max(cpu, data) <= UnevenMax, "the cluster spreads evenly");
        run.Expect(load.Take().Errors == 0, "no request fails");
    }

    private static async Task RepairAsync(Run run)
    {
        await using (var load = run.Start(Requests(run.Cluster.Clients, RepairedKeys) with { RatePerSecond = 4000 }))
        {
            await run.WaitAsync(15);
            var window = await load.MeasureAsync(run, 30);
            run.Record("p99 ms", window.MsP99);
            run.Expect(window.Errors == 0, "no request fails");
        }
        await run.Cluster.Nodes.KillAsync(2);
        await run.Api.SetPolicyAsync("""{"format":1,"limits":{"repairAfterSeconds":10}}""");
        await run.SecondsUntilAsync(PatienceSeconds, async () => (await run.Api.NodesAsync())[2].State == "down");
        await run.Cluster.JoinAsync();
        var waited = await run.SecondsUntilAsync(PatienceSeconds, async () => (await run.Api.ShardsAsync()).All(
            shard => shard.Replicas.Count(replica => replica is { IsVoter: true, Node: not "n3" }) == 3));
        var firstMs = (await run.Cluster.MovesAsync()).First(move => move.To == "n4").StartedUnixMs;
        run.Record("Repair s", double.IsFinite(waited) ? Run.UnixSeconds - (firstMs / 1000.0) : waited);
    }
}
