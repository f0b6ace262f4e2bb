using Microsoft.Extensions.Logging;
using ShardStore.Balancer;
using ShardStore.Node.Balancing;
using ShardStore.Node.Clocks;
using ShardStore.Node.Cluster;
using ShardStore.Node.Replication;
using ShardStore.Node.Telemetry;

namespace ShardStore.Node.Hosting;

/// <summary>Once a second: sample this node, and on the meta leader gather, forecast, decide and act. Everything that
/// touches the meta group goes through the first loop.</summary>
internal sealed class ControllerLoop(ControllerParts parts, NodeSampler sampler, IClock clock, ILogger logger)
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);
    private const long TellPauseMs = 3_000;
    private readonly DemandDeltas _deltas = new();
    private readonly HashSet<ShardMeterKey> _metered = [];
    private readonly TransferShares _shares = new();
    private Task _balancing = Task.CompletedTask;
    private long _nextRoundMs;
    private long _nextTellMs;

    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        // Disposing the timer ends the wait without an exception; nothing is under way then that another controller
        // would miss.
        await using var registration = stopping.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
            await SecondAsync();
        await _balancing;
    }

    private async Task SecondAsync()
    {
        try
        {
            var looks = await parts.Loops.AskEachAsync(LookAt, AskTimeout);
            NoteMeters([.. looks.SelectMany(loop => loop.Meters)]);
            _shares.Note([.. looks.Select(loop => loop.Sending)]);
            var view = await parts.Loops.AskFirstAsync(
                () => MetaView.Of(parts.Core.Meta, parts.Core.Routing.Map), AskTimeout);
            PublishSample();
            parts.Feed.Relays = view.IsLeader;
            // A round of forecasts takes many seconds on a node that is short of CPU, and just then the others have to
            // hear of it: who is not heard counts as down.
            if (_balancing.IsCompleted)
                _balancing = Task.Run(() => Balance(view));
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

    /// <summary>One at a time, beside the seconds that go on.</summary>
    private void Balance(MetaView view)
    {
        try
        {
            if (view.IsLeader)
                LeadSecond(view);
            else
                FollowSecond(view);
        }
        catch (Exception failure)
        {
            ControllerLog.RoundFailed(logger, failure);
        }
    }

    /// <summary>On that loop: the meters of its replicas, and how many checkpoints it sends.</summary>
    private (List<(ShardMeterKey Key, ShardMeter Meter)> Meters, int Sending) LookAt(LoopCore loop)
    {
        var meters = new List<(ShardMeterKey, ShardMeter)>();
        foreach (var shard in loop.Host.Requests.Shards)
        {
            var meter = shard.Shard.Meter;
            meter.SetSize(shard.Shard.Store.LiveBytes, shard.Shard.Store.KeyCount);
            meters.Add((new ShardMeterKey(shard.Shard.ShardId, shard.Group.Identity.Replica.Value), meter));
        }
        var snapshots = loop.Host.Snapshots;
        snapshots.Observe([.. parts.Telemetry.Nodes()
            .Select(node => new NodeLatency(node.Utilization.Node, node.Utilization.RequestMicrosP99))]);
        snapshots.Share = _shares.Of(loop.Host.Options.Loop);
        return (meters, snapshots.Sending.Count());
    }

    private void NoteMeters(IReadOnlyList<(ShardMeterKey Key, ShardMeter Meter)> meters)
    {
        foreach (var (key, meter) in meters)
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

    private void PublishSample()
    {
        if (sampler.Sample() is not { } sample)
            return;
        parts.Stalls.NoteRequests((long)sample.Node.RequestMicrosP99);
        var led = parts.Core.Routing.LedShards;
        var demands = sample.Demands.Where(demand => led.AsSpan().BinarySearch(demand.ShardId) >= 0).ToArray();
        var nowMs = clock.MonotonicMicros / 1000;
        parts.Telemetry.AcceptOwn(sample.Node, demands, nowMs);
        parts.Feed.Publish(new UtilizationBlock(sample.Node, 0, _deltas.Choose(demands, nowMs)), nowMs);
    }

    private void LeadSecond(MetaView view)
    {
        var unixMs = clock.WallMs;
        var monotonicMs = clock.MonotonicMicros / 1000;
        parts.Balancer.AddSamples(view, monotonicMs, unixMs);
        foreach (var batch in parts.Loads.TakeBatches(unixMs))
            Propose(new AppendHistory(batch));
        TellNodes(view, monotonicMs);
        if (view.Map.Shards.IsEmpty || !AllHoldersKnown(view) || !IsTime(monotonicMs))
            return;
        var round = parts.Balancer.Decide(view, monotonicMs, unixMs);
        // A balancer that is off plans drains only, which are orders.
        foreach (var command in parts.Balancer.Due(view, round))
            Propose(command);
    }

    private void TellNodes(MetaView view, long monotonicMs)
    {
        // What was proposed needs a moment to be in the view.
        if (monotonicMs < _nextTellMs)
            return;
        foreach (var happened in NodeEvents.Of(view, parts.Core.Routing.IsDown))
        {
            Propose(happened);
            _nextTellMs = monotonicMs + TellPauseMs;
        }
    }

    private void FollowSecond(MetaView view)
    {
        parts.Balancer.StepDown();
        var monotonicMs = clock.MonotonicMicros / 1000;
        parts.Balancer.Observe(view, monotonicMs);
        if (IsTime(monotonicMs))
            parts.Balancer.Follow(view);
    }

    /// <summary>Whether the next round is due; then the one after it waits for a fifth of a step.</summary>
    private bool IsTime(long monotonicMs)
    {
        if (monotonicMs < _nextRoundMs || parts.Loads.IsCatchingUp)
            return false;
        _nextRoundMs = monotonicMs + (long)(1000 * SnapshotBuilder.DecisionSeconds(parts.Loads.StepSeconds)) - 500;
        return true;
    }

    /// <summary>False while founding members have yet to report themselves: the planner refuses half a cluster.
    /// </summary>
    private static bool AllHoldersKnown(MetaView view)
    {
        var known = view.Nodes.Select(node => node.Number).ToHashSet();
        return view.Map.Shards.All(shard => shard.Replicas.All(replica => known.Contains(replica.Node)));
    }

    private void Propose(MetaCommand command) => parts.Core.Hosts.First.Mailbox.Post(() =>
    {
        if (parts.Core.Meta.IsLeader)
            parts.Core.Meta.Propose(command, result => Note(command, result));
    });

    private void Note(MetaCommand command, MetaResult result)
    {
        if (!result.Ok && command is StartMigration)
            ControllerLog.MoveRefused(logger, result.Error);
        if (command is MoveModel move)
            ControllerLog.ModelMoved(logger, move.Step, move.Number, result.Ok ? move.Reason : result.Error);
    }

    private readonly record struct ShardMeterKey(int Shard, ulong Replica);
}

/// <summary>The parts of a node that the controller's second goes through.</summary>
internal sealed record ControllerParts(
    NodeCore Core, NodeLoops Loops, UtilizationFeed Feed, ClusterTelemetry Telemetry, LoadKeeper Loads,
    BalancerService Balancer, StallWatch Stalls);
