using System.Diagnostics;
using System.Text.Json;
using ShardStore.Load;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Perf.Tests;

/// <summary>The comparison with other stores, small: one node, paused and loaded, and gone at the end.</summary>
[Trait("Category", Categories.Processes)]
public sealed class ComparisonTests
{
    [Fact]
    public async Task A_store_is_loaded_and_measured_and_ends()
    {
        var options = new CompareOptions
        {
            Loads = [.. Workload.All.Where(load => load.Name is "get-p1" or "set-p16" or "zrank")],
            Rounds = 1,
            Seconds = 1,
            WarmUpSeconds = 1,
            SettleSeconds = 1,
        };
        var run = new Comparison(options, _ => { });
        int node;
        await using (run)
        {
            var cores = Enumerable.Range(0, Environment.ProcessorCount).ToArray();
            var kind = new StoreKind("one-node", () => Task.FromResult<string?>(null),
                keys => new ShardStoreProcesses("one-node", 1, cores, keys));
            await run.RunAsync([kind], CancellationToken.None);
            node = ProcessTree.Read(run.Stores[0].Processes).Ids[^1];
            Assert.Empty(run.Errors());
            foreach (var line in ComparisonTable.Records(run, options))
            {
                var figures = JsonDocument.Parse(line).RootElement;
                foreach (var name in new[] { "opsPerSecond", "msP50", "cpuMicrosPerOp", "residentMb" })
                    Assert.True(figures.GetProperty(name).GetDouble() > 0, $"{name} in {line}");
                Assert.Equal(1, figures.GetProperty("allocatedBytesPerOp").GetArrayLength());
            }
            Assert.Equal(3, ComparisonTable.Lines(run, options).Count(line => line.StartsWith("  one-node")));
        }
        Assert.Throws<ArgumentException>(() => Process.GetProcessById(node));
    }

    [Theory]
    [InlineData(
        "--stores mongo", "--stores 'mongo': allowed are shardstore, 48-shards, valkey, redis, garnet, etcd, "
        + "standalone, backup, one-port, valkey-single, one-node, kvrocks")]
    [InlineData("--cores --against old.dll", "--against cannot be combined with --cores")]
    [InlineData("--data huge", "--data 'huge': allowed are small, 1m, 10m, 4k, zipf, disk, cold")]
    [InlineData("--cores --data 1m,4k", "--cores measures one data set; give --data only one")]
    [InlineData("--rounds 0", "--rounds 0 is not a whole number from 1 to 1000")]
    [InlineData("--seconds", "--seconds needs a value; see --help")]
    [InlineData("--cores --stores redis", "--cores measures ShardStore alone; leave --stores out")]
    [InlineData("5", "'5' is no option; --help lists them")]
    public void A_wrong_option_is_named(string arguments, string expected)
    {
        var error = Assert.Throws<ArgumentException>(() => CompareOptions.Parse(arguments.Split(' ')));
        Assert.Equal(expected, error.Message);
    }
}
