using System.Diagnostics;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using Xunit;

namespace ShardStore.Perf.Tests;

public sealed class RestoreBenchmark(ITestOutputHelper output)
{
    private static readonly ClusterShape s_shape =
        new() { Nodes = 1, Replicas = 1, Shards = 48, Loops = 1, MemoryMb = 3072, OnDisk = true, UsesProcesses = true };

    [SoakFact]
    public async Task One_million_and_ten_million_keys_are_restored()
    {
        await MeasureAsync(1_000_000);
        await MeasureAsync(10_000_000);
    }

    private async Task MeasureAsync(int keys)
    {
        await using var source = await LiveCluster.StartAsync(s_shape);
        await LoadGenerator.FillAsync(
            new BenchOptions { Endpoints = source.Endpoints, Keys = keys, ValueBytes = 100 }, CancellationToken.None);
        var repository = Path.Combine(source.Folder, "repository");
        await Ctl.RunAsync(source.AdminPorts[0], "backup", "start", "--to", repository);
        using (var api = new AdminApi(source.AdminPorts))
            await api.AwaitBackupAsync();
        await source.KillAsync(0);

        await using var target = await LiveCluster.StartAsync(s_shape);
        var (watch, peakBytes) = (Stopwatch.StartNew(), 0L);
        await using var restore = NodeProcess.Start(
            "ctl", "restore", "--from", repository, "--admin", $"127.0.0.1:{target.AdminPorts[0]}");
        restore.ExpectExit();
        using var process = Process.GetProcessById(restore.Id);
        await Waiting.UntilAsync(
            () =>
            {
                process.Refresh();
                // The process may exit at any moment.
                Record.Exception(() => peakBytes = Math.Max(peakBytes, process.PeakWorkingSet64));
                return Task.FromResult(restore.HasExited);
            },
            TimeSpan.FromMinutes(30), () => restore.Output);

        new Figures(output).Write($"{keys} keys took {watch.Elapsed.TotalSeconds:0} s and {peakBytes >> 20} MiB");
        Assert.True(restore.ExitCode == 0, restore.Errors);
        using var client = await target.ConnectAsync();
        Assert.Equal($":{keys}", client.Call("DBSIZE"));
    }
}
