using System.Diagnostics;
using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>What one load of one store in one round brought.</summary>
/// <param name="CpuMicros">Processor time of all processes of the store for one operation.</param>
/// <param name="LoadCpuMicros">The same of the load generator.</param>
/// <param name="AllocatedBytes">Of each node for one operation of the load; empty when the store does not tell.</param>
internal sealed record Measurement(
    BenchReport Report, double CpuMicros, double LoadCpuMicros, long ResidentBytes, double[] AllocatedBytes)
{
    /// <summary>What a store uses when nobody asks anything.</summary>
    public static async Task<IdleUse> IdleAsync(IStoreCluster store, CancellationToken stop)
    {
        // What the last load left to do comes first.
        await Task.Delay(TimeSpan.FromSeconds(1), stop);
        var allocated = await store.AllocatedBytesAsync();
        var (before, clock) = (ProcessTree.Read(store.Processes), Stopwatch.StartNew());
        await Task.Delay(TimeSpan.FromSeconds(2), stop);
        var seconds = clock.Elapsed.TotalSeconds;
        var cores = (ProcessTree.Read(store.Processes).CpuSeconds - before.CpuSeconds) / seconds;
        var allocatedAfter = await store.AllocatedBytesAsync();
        return new IdleUse(cores, [.. allocatedAfter.Zip(allocated, (end, begin) => (end - begin) / seconds)]);
    }

    public static async Task<Measurement> TakeAsync(
        IStoreCluster store, Workload load, int seconds, CancellationToken stop)
    {
        var allocated = await store.AllocatedBytesAsync();
        var before = ProcessTree.Read(store.Processes);
        var ownBefore = Environment.CpuUsage.TotalTime;
        var report = await store.LoadAsync(load, seconds, stop);
        var own = Environment.CpuUsage.TotalTime - ownBefore;
        var after = ProcessTree.Read(store.Processes);
        foreach (var process in store.Processes)
            process.CheckRuns();
        stop.ThrowIfCancellationRequested();
        var allocatedAfter = await store.AllocatedBytesAsync();
        var operations = Math.Max(1.0, report.Operations);
        return new Measurement(
            report, (after.CpuSeconds - before.CpuSeconds) * 1e6 / operations, own.TotalMicroseconds / operations,
            after.ResidentBytes, [.. allocatedAfter.Zip(allocated, (end, begin) => (end - begin) / operations)]);
    }
}

/// <summary>Without a load.</summary>
/// <param name="Cores">Of all processes together.</param>
/// <param name="AllocatedBytes">Of each node in a second.</param>
internal sealed record IdleUse(double Cores, double[] AllocatedBytes);
