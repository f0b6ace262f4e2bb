using Microsoft.Extensions.Logging;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Hosting;

/// <summary>Once a second: runs the <see cref="LoadSampling"/>, and the checks that concern the real process.</summary>
internal sealed class ControllerLoop(
    ControllerParts parts, LoadSampling sampling, KeyTraffic traffic, IClock clock, ILogger logger)
{
    /// <summary>From this share of the disk on, compressing and compacting are more important than latency.</summary>
    private const double ShortDiskShare = 0.85;

    /// <summary>Followers and the continuous backup normally read an entry within these times.</summary>
    private const int FollowerLagSeconds = 3;
    private const int BackupLagSeconds = 12;

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);
    private readonly NodeActivity _activity = new();
    private readonly StoreSizes _sizes = new();
    private Task _measuring = Task.CompletedTask;

    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        // Disposing the timer ends the wait without an exception; nothing is under way then that another controller
        // would miss.
        await using var registration = stopping.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
            await SecondAsync();
    }

    private async Task SecondAsync()
    {
        try
        {
            var looks = await parts.Loops.AskEachAsync(sampling.Look, AskTimeout);
            parts.Quota.NoteSecond();
            var first = parts.Core.Hosts.First;
            first.Log.NoteSecond(first.Archive.IsActive ? BackupLagSeconds : FollowerLagSeconds);
            parts.Core.SlotHistory.Add(clock.WallMs, traffic.TakeRequests());
            if (sampling.Publish(looks) is { } node)
            {
                parts.Stalls.NoteRequests((long)node.RequestMicrosP99);
                BackgroundPool.Shared.SetDiskShort(node.IsDiskLow || node.DiskShare >= ShortDiskShare);
                var appliedSum = looks.Aggregate(0UL, (sum, loop) => sum + loop.AppliedSum);
                IdleCollector.OfProcess.Look(_activity.WasUsed(node, appliedSum), first.Log);
            }
            MeasureStores([.. looks.SelectMany(loop => loop.Replicas).Select(each => (each.Store, each.Meter))]);
        }
        catch (TimeoutException)
        {
            ControllerLog.LoopSlow(logger, AskTimeout.TotalSeconds);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // One bad second must not be the last: without this loop the node is no longer heard by the others.
            ControllerLog.RoundFailed(logger, failure);
        }
    }

    /// <summary>A disk that hangs must not delay the samples, which report just that.</summary>
    private void MeasureStores((IKeyValueStore, ShardMeter)[] replicas)
    {
        if (!_measuring.IsCompleted)
            return;
        var last = _measuring;
        _measuring = Task.Run(() => _sizes.Measure(replicas));
        // It has completed, so this does not wait, and only passes on an unexpected failure.
        last.GetAwaiter().GetResult();
    }
}

/// <summary>The parts of a node that the controller's second goes through.</summary>
internal sealed record ControllerParts(NodeCore Core, NodeLoops Loops, StallWatch Stalls, ContainerWatch Quota);
