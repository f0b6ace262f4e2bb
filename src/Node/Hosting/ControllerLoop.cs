using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Hosting;

/// <summary>Once a second: samples this node, publishes the sample, and wakes the <see cref="BalancingLoop"/>.
/// </summary>
internal sealed class ControllerLoop(
    ControllerParts parts, NodeSampler sampler, KeyTraffic traffic, IClock clock, ILogger logger)
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);
    private readonly DemandDeltas _deltas = new();
    private readonly HashSet<ShardMeterKey> _metered = [];
    private readonly TransferShares _shares = new();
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
            // Both questions are asked at once, so that they wake the first loop only once.
            var role = parts.Loops.AskFirstAsync(
                () => (parts.Core.Meta.IsLeader, parts.Core.Meta.State.Level, parts.Core.Health!.Report), AskTimeout);
            var looks = await parts.Loops.AskEachAsync(LookAt, AskTimeout);
            NoteMeters([.. looks.SelectMany(loop => loop.Meters)]);
            _shares.Note([.. looks.Select(loop => loop.Sending)]);
            (parts.Feed.Relays, var level, var health) = await role;
            parts.Quota.NoteSecond();
            health = health with { UnopenedCount = parts.Core.Hosts.Unopened.Count };
            PublishSample(level, health, looks.Aggregate(0UL, (sum, loop) => sum + loop.AppliedSum));
            parts.Core.SlotHistory.Add(clock.WallMs, traffic.TakeRequests());
            // A round of forecasts takes many seconds on a node that is short of CPU, and just then the others have to
            // hear of it: who is not heard counts as down.
            parts.Core.Hosts.First.Post(parts.Core.Balancing!.NoteSecond);
            MeasureStores([.. looks.SelectMany(loop => loop.Meters).Select(each => (each.Store, each.Meter))]);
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

    /// <summary>On that loop: its replicas' meters and applied indexes, and how many checkpoints it sends.</summary>
    private (List<Metered> Meters, int Sending, ulong AppliedSum) LookAt(LoopCore loop)
    {
        var meters = new List<Metered>();
        var appliedSum = 0UL;
        foreach (var shard in loop.Requests.Shards)
        {
            appliedSum += shard.Group.Raft.AppliedIndex.Value;
            var meter = shard.Shard.Meter;
            meter.SetSize(shard.Shard.Store.LiveBytes, shard.Shard.Store.KeyCount);
            meters.Add(new(new(shard.Shard.ShardId, shard.Group.Identity.Replica.Value), meter, shard.Shard.Store));
        }
        var snapshots = loop.Host.Snapshots;
        NodeLatency[] latencies = [.. parts.Telemetry.Nodes()
            .Select(node => new NodeLatency(node.Utilization.Node, node.Utilization.RequestMicrosP99))];
        snapshots.Observe(latencies);
        loop.Host.CopyPace.Observe(latencies);
        snapshots.Share = _shares.Of(loop.Host.Options.Loop);
        return (meters, snapshots.Sending.Count(), appliedSum);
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

    private void NoteMeters(IReadOnlyList<Metered> meters)
    {
        foreach (var (key, meter, _) in meters)
        {
            if (_metered.Add(key))
                sampler.AddMeter(meter);
        }
        var present = meters.Select(item => item.Key).ToHashSet();
        foreach (var gone in _metered.Where(key => !present.Contains(key)).ToArray())
        {
            _metered.Remove(gone);
            if (!present.Any(key => key.Shard == gone.Shard))
                sampler.RemoveMeter(gone.Shard);
        }
    }

    private void PublishSample(int level, HealthReport health, ulong appliedSum)
    {
        if (sampler.Sample() is not { } sample)
            return;
        parts.Stalls.NoteRequests((long)sample.Node.RequestMicrosP99);
        IdleCollector.OfProcess.Look(_activity.WasUsed(sample.Node, appliedSum), parts.Core.Hosts.First.Log);
        var led = parts.Core.Routing.LedShards;
        var demands = sample.Demands.Where(demand => led.AsSpan().BinarySearch(demand.ShardId) >= 0).ToArray();
        var nowMs = clock.MonotonicMicros / 1000;
        // An older node cannot read a sample with an error rate, and would consider this node down.
        var own = level >= CommandLevel.Release12 ? sample.Node : sample.Node with { ErrorsPerSecond = null };
        var entry = sampler.Entry.Sample(sample, led);
        own = Features.LoadDetails.IsEnabledAt(level)
            ? own with { Entry = entry }
            : own with { Storage = default, LogEntriesPerSecond = 0 };
        own = Features.HealthReports.IsEnabledAt(level) ? own with { Health = health } : own with { DiskBytes = 0 };
        parts.Telemetry.AcceptOwn(own, demands, nowMs);
        parts.Feed.Publish(new UtilizationBlock(own, 0, _deltas.Choose(demands, nowMs)), nowMs);
    }

    private readonly record struct ShardMeterKey(int Shard, ulong Replica);

    private readonly record struct Metered(ShardMeterKey Key, ShardMeter Meter, IKeyValueStore Store);
}

/// <summary>The parts of a node that the controller's second goes through.</summary>
internal sealed record ControllerParts(
    NodeCore Core, NodeLoops Loops, UtilizationFeed Feed, ClusterTelemetry Telemetry, StallWatch Stalls)
{
    public required ContainerWatch Quota { get; init; }
}

/// <summary>Divides what a node may send of checkpoints among its loops, by how many each of them sends.</summary>
public sealed class TransferShares
{
    private volatile int[] _sending = [];

    /// <summary>How many checkpoints each loop sends now.</summary>
    public void Note(int[] sending) => _sending = sending;

    /// <summary>A loop's part, 0 to 1. One that sends nothing gets what one checkpoint is worth, in case it begins.
    /// </summary>
    public double Of(int loop)
    {
        var sending = _sending;
        var own = loop < sending.Length ? sending[loop] : 0;
        var others = sending.Sum() - own;
        return Math.Max(1, own) / (double)(Math.Max(1, own) + others);
    }
}
