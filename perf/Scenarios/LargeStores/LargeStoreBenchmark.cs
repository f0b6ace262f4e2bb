using System.Diagnostics;
using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.LargeStores;

/// <summary>One node with a large data set, beside one with a tenth of the data and of the memory. The kernel may cache
/// the files of both.</summary>
internal static class LargeStoreBenchmark
{
    private const string Whole = "all data";
    private const string Tenth = "a tenth";
    private const string ReadWait = "Longest GET ms";
    private const string WriteWait = "Longest SET ms";
    private const string DiskWait = "Longest fsync of another process ms";
    private const string Excess = "Peak MiB above memory-mb";
    private const int Seconds = 10;

    /// <summary>A segment is sealed up to ten seconds after it has become cold.</summary>
    private const int SealingSeconds = 11;

    private static readonly string[] s_costs = ["Fill CPU µs/op", "GET CPU µs/op", "SET CPU µs/op"];

    public static Benchmark OfKeys(int millions) => Of("large-keys", millions * 1_000_000L, 16, millions * 51);

    public static Benchmark OfValues(int gigabytes) => Of("large-values", gigabytes * 250_000L, 4_000, gigabytes * 102);

    private static Benchmark Of(string name, long keys, int valueBytes, int memoryMb) => new(
        name, Sized(Tenth, keys / 10, valueBytes, memoryMb / 10), Sized(Whole, keys, valueBytes, memoryMb))
    {
        Judge = Judge,
    };

    private static Scenario Sized(string name, long keys, int valueBytes, int memoryMb) =>
        new(name, run => PlayAsync(run, keys, valueBytes, memoryMb))
        {
            Cluster = new() { Nodes = 1, Replicas = 1, Shards = 2, MemoryMb = memoryMb, OnDisk = true },
        };

    private static void Judge(Results results)
    {
        foreach (var cost in s_costs)
            results.Expect(results.Median(Whole, cost) <= 1.5 * results.Median(Tenth, cost), $"{cost} stays level");
        results.Expect(results.Median(Whole, ReadWait) < 100, "no GET waits 100 ms");
        results.Expect(results.Median(Whole, WriteWait) < 100, "no SET waits 100 ms");
        results.Expect(results.Median(Whole, Excess) <= 400, "the memory stays within what the manual says");
    }

    private static async Task PlayAsync(Run run, long keys, int valueBytes, int memoryMb)
    {
        var light = run.Cluster.Clients with { Keys = 1_000, ValueBytes = valueBytes, Connections = 2, Pipeline = 1 };
        var bulk = light with
        {
            Keys = keys,
            HasDistinctValues = true,
            Connections = 4,
            Pipeline = Math.Min(500, 200_000 / valueBytes),
        };
        // The node compiles its code meanwhile.
        await using (run.Start(light))
            await run.WaitAsync(Seconds);
        await using var reads = run.Start(light with { RatePerSecond = 100, Reads = 1 });
        await using var writes = run.Start(light with { RatePerSecond = 100, Reads = 0 });
        using var disk = new DiskProbe(run.Cluster.Nodes.DirOf(0) + ".probe");
        var cpu = run.Cluster.CpuSeconds[0];
        await LoadGenerator.FillAsync(bulk, run.Stop);
        run.Record(s_costs[0], 1e6 * (run.Cluster.CpuSeconds[0] - cpu) / keys);
        await AwaitSealingAsync(run);
        await CacheFilesAsync(run);
        run.Record(s_costs[1], await CostAsync(run, bulk with { Reads = 1 }));
        run.Record(s_costs[2], await CostAsync(run, bulk with { Reads = 0 }));
        run.Record(ReadWait, reads.Take().Latencies.PercentileMs(100));
        run.Record(WriteWait, writes.Take().Latencies.PercentileMs(100));
        run.Record(DiskWait, disk.LongestMs);
        run.Expect(reads.Errors.Count + writes.Errors.Count == 0, "no request fails");
        using var process = Process.GetProcessById(run.Cluster.Nodes.ProcessOf(0).Id);
        run.Record(Excess, (process.PeakWorkingSet64 >> 20) - memoryMb);
    }

    private static string[] FilesOf(Run run, string pattern) =>
        Directory.GetFiles(Path.Combine(run.Cluster.Nodes.DirOf(0), "shards"), pattern, SearchOption.AllDirectories);

    /// <summary>Reading a compressed segment costs more, so both stores must have compressed all that they will.
    /// </summary>
    private static async Task AwaitSealingAsync(Run run)
    {
        for (var before = -1; FilesOf(run, "log.*.hints").Length is var count && count != before; before = count)
            await run.WaitAsync(SealingSeconds);
    }

    /// <summary>A kernel may reclaim the pages that were written minutes ago although it has free memory. Only the
    /// larger store would then read from the disk.</summary>
    private static async Task CacheFilesAsync(Run run)
    {
        foreach (var path in FilesOf(run, "log.*"))
        {
            try
            {
                await using var file = File.OpenRead(path);
                await file.CopyToAsync(Stream.Null, 8 << 20, run.Stop);
            }
            catch (FileNotFoundException)
            {
                run.Say($"{path} was sealed or compacted before it was read");
            }
        }
    }

    private static async Task<double> CostAsync(Run run, BenchOptions options)
    {
        await using var load = run.Start(options);
        await run.WaitAsync(Seconds / 2);
        var cpu = run.Cluster.CpuSeconds[0];
        var window = await load.MeasureAsync(run, Seconds);
        return 1e6 * (run.Cluster.CpuSeconds[0] - cpu) / window.Latencies.Count;
    }
}
