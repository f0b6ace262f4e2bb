using System.Diagnostics;
using ShardStore.Scenarios.Running;
using ShardStore.Scenarios.Stores;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Perf.Tests;

/// <summary>Small benchmarks on real processes.</summary>
[Trait("Category", Categories.Processes)]
public sealed class RunnerTests
{
    private readonly Runner _runner = new(TextWriter.Null, CancellationToken.None);

    [Fact]
    public async Task A_store_is_loaded_and_measured()
    {
        var results = await _runner.RunAsync(Comparison.Of(new CompareOptions
        {
            Stores = [ShardStoreProcesses.Store],
            Loads = CompareOptions.LoadsOf(["get-p1", "set-p16", "zrank"]),
            Rounds = 1,
            Seconds = 1,
            WarmUpSeconds = 1,
            SettleSeconds = 1,
        }));

        Assert.Empty(results.Misses);
        foreach (var column in (string[])["ops/s", "p50 ms", "CPU µs/op", "Resident MiB"])
            Assert.Equal(3, results.Cells.Count(cell => cell.Column == column && cell.Values is [> 0]));
    }

    [Fact]
    public async Task Scenarios_take_turns_on_new_clusters_and_a_load_reaches_only_its_slots()
    {
        var (order, processes) = (new List<string>(), new List<int>());
        var results = await _runner.RunAsync(new Benchmark("test", On("first", 0), On("second", 1)) { Runs = 2 });

        Assert.Equal(["first", "second", "second", "first"], order);
        Assert.Equal([[1, 1], [2, 2]], [results.Of("first", "Shard"), results.Of("second", "Shard")]);
        Assert.Equal(["first, run 2: it is early", "second, run 2: it is early"], results.Misses.Order());
        Assert.All(processes, id => Assert.Throws<ArgumentException>(() => Process.GetProcessById(id)));

        Scenario On(string name, int part) => new(name, async run =>
        {
            order.Add(name);
            processes.Add(run.Cluster.Nodes.ProcessOf(0).Id);
            run.Start(run.Cluster.Clients with { Demand = new RangeDemand(RangeDemand.Part(part, 2), _ => 200) });
            int[] used = [];
            await run.SecondsUntilAsync(60, async () => (used = [.. (await run.Api.ShardsAsync())
                .Where(shard => shard.Demand?.SizeBytes > 1_000).Select(shard => shard.Id)]).Length > 0);
            run.Record("Shard", Assert.Single(used));
            run.Expect(run.Number == 1, "it is early");
        })
        {
            Cluster = new() { Nodes = 1, Replicas = 1, Shards = 2 },
        };
    }
}
