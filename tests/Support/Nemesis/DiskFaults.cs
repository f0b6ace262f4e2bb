using System.Diagnostics;

namespace ShardStore.Tests.Nemesis;

/// <summary>Disks that are slow, full, or fail a sync.</summary>
internal static class DiskFaults
{
    private static readonly TimeSpan Frozen = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan Thawed = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(60);

    public static IEnumerable<Fault> All =>
    [
        new("slow-disk", SlowAsync, _ => Task.FromResult(true)) { HoldMs = (0, 0) },
        new("full-disk", FillAsync, EmptyAsync) { HoldMs = (2_000, 4_000) },
        new("failed-fsync", FailSyncAsync, StartAgainAsync) { HoldMs = (0, 200) },
    ];

    /// <summary>No write and no sync ends for as long as it lasts.</summary>
    public static Fault Hung { get; } = new("hung-disk", FreezeAsync, ThawAsync);

    private static async Task FreezeAsync(Scene scene)
    {
        scene.Targets = [await scene.LeaderAsync()];
        await scene.Cluster.Disks[scene.Target].FreezeAsync();
    }

    private static async Task<bool> ThawAsync(Scene scene)
    {
        await scene.Cluster.Disks[scene.Target].ThawAsync();
        return true;
    }

    /// <summary>Freezes the disk of the busiest node for most of the time: each sync waits for the next thaw.</summary>
    private static async Task SlowAsync(Scene scene)
    {
        var disk = scene.Cluster.Disks[await scene.LeaderAsync()];
        var length = TimeSpan.FromMilliseconds(scene.Random.Next(1_500, 3_500));
        var began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < length)
        {
            await disk.FreezeAsync();
            await Waiting.LastAsync(Frozen);
            await disk.ThawAsync();
            await Waiting.LastAsync(Thawed);
        }
    }

    /// <summary>To the last byte, or so far that the node keeps what is left.</summary>
    private static async Task FillAsync(Scene scene)
    {
        scene.Targets = [await scene.LeaderAsync()];
        var disk = scene.Cluster.Disks[scene.Target];
        await disk.FillAsync(leaveBytes: scene.Random.Next(2) == 0 ? 0 : 150L << 20);
    }

    private static async Task<bool> EmptyAsync(Scene scene)
    {
        try
        {
            // The node measures its disk periodically, and another node may have to relay the result.
            await Waiting.UntilAsync(
                async () => !scene.Cluster.IsUp(scene.Target) || (await scene.Cluster.Api.NodesAsync())
                    .Single(node => node.Number == scene.Target + 1).Utilization is { IsDiskLow: true },
                EndTimeout, () => $"n{scene.Target + 1} does not report its full disk");
        }
        finally
        {
            scene.Cluster.Disks[scene.Target].Free();
        }
        if (!scene.Cluster.IsUp(scene.Target))
            throw new InvalidOperationException($"a full disk ended n{scene.Target + 1}:\n{scene.Cluster.Errors()}");
        return true;
    }

    /// <summary>Fails one of the next log syncs of a running node, which must then exit.</summary>
    private static async Task FailSyncAsync(Scene scene)
    {
        scene.Targets = [scene.AnyHost()];
        var (node, error) = (scene.Cluster[scene.Target], scene.Random.Next(2) == 0 ? "EIO" : "ENOSPC");
        node.ExpectExit();
        await using var strace = ToolProcess.Start(
            OutsidePrograms.Strace,
            "-p", node.ThreadNamed($"n{scene.Target + 1}-log"), "-qq", "-o", "/dev/null",
            "-e", "trace=fdatasync", "-e", $"inject=fdatasync:error={error}:when={scene.Random.Next(3, 60)}");
        var (exitCode, errors) = await scene.Cluster.WaitEndAsync(scene.Target, EndTimeout);
        scene.HasBitten = exitCode == 1 && errors.Contains("fdatasync of ", StringComparison.Ordinal);
    }

    private static Task<bool> StartAgainAsync(Scene scene)
    {
        scene.Cluster.Start(scene.Target);
        return Task.FromResult(scene.HasBitten);
    }
}
