using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Storage;

namespace ShardStore.Node.Hosting;

/// <summary>Samples this node, publishes the sample, and wakes the <see cref="BalancingLoop"/>. It has no thread or
/// timer, so the simulator runs it too. Once a second, its owner calls <see cref="Look"/> on every loop, and then
/// <see cref="Publish"/> on any thread.</summary>
internal sealed class LoadSampling(NodeCore core, NodeSampler sampler, ClusterTelemetry telemetry, UtilizationFeed feed)
{
    private readonly DemandDeltas _deltas = new();
    private readonly HashSet<(int Shard, ulong Replica)> _metered = [];
    private readonly TransferShares _shares = new();
    private readonly UnservedSampler _unserved = new();

    /// <summary>Without it, no request counts as waiting.</summary>
    public BacklogMeter? Backlog { get; init; }

    /// <summary>Also passes the other nodes' latencies to whatever paces the loop's copies.</summary>
    public LoopLook Look(LoopCore loop)
    {
        var replicas = new List<MeteredReplica>();
        var appliedSum = 0UL;
        foreach (var shard in loop.Requests.Shards)
        {
            appliedSum += shard.Group.Raft.AppliedIndex.Value;
            var (meter, store) = (shard.Shard.Meter, shard.Shard.Store);
            meter.SetSize(store.LiveBytes, store.KeyCount);
            replicas.Add(new MeteredReplica((meter.ShardId, shard.Group.Identity.Replica.Value), meter, store));
        }
        var snapshots = loop.Host.Snapshots;
        NodeLatency[] latencies = [.. telemetry.Nodes()
            .Select(node => new NodeLatency(node.Utilization.Node, node.Utilization.RequestMicrosP99))];
        snapshots.Observe(latencies);
        snapshots.Share = _shares.Of(loop.Host.Options.Loop);
        var look = new LoopLook(replicas, snapshots.Sending.Count(), appliedSum)
        {
            Backlog = Backlog?.Of(loop.Host.Options.Loop) ?? default,
        };
        return loop.Host == core.Hosts.First
            ? look with { Role = (core.Meta.IsLeader, core.Meta.State.Level, HealthReport()) } : look;
    }

    /// <summary>Returns null if no time has passed since the last sample.</summary>
    /// <param name="looks">In the order of the loops.</param>
    public NodeUtilization? Publish(IReadOnlyList<LoopLook> looks)
    {
        NoteMeters([.. looks.SelectMany(loop => loop.Replicas)]);
        _shares.Note([.. looks.Select(loop => loop.Sending)]);
        (feed.Relays, var level, var health) = looks[0].Role;
        var sample = sampler.Sample();
        if (sample is not null)
        {
            var unserved = _unserved.Sample(
                looks.Select(loop => loop.Backlog), Backlog?.Totals() ?? default, sample.Node.CpuShare,
                sample.MonotonicMs);
            var node = sample.Node with { UnservedShare = Features.Backlogs.IsEnabledAt(level) ? unserved : null };
            Publish(sample with { Node = node }, health);
        }
        // A round of forecasts takes many seconds on a node that is short of CPU. It runs in the background, because a
        // node that sends no samples counts as down.
        core.Hosts.First.Post(core.Balancing!.NoteSecond);
        return sample?.Node;
    }

    private HealthReport? HealthReport() =>
        core.Health is { } health ? health.Report with { UnopenedCount = core.Hosts.Unopened.Count } : null;

    private void NoteMeters(IReadOnlyList<MeteredReplica> replicas)
    {
        foreach (var (key, meter, _) in replicas)
        {
            if (_metered.Add(key))
                sampler.AddMeter(meter);
        }
        var present = replicas.Select(item => item.Key).ToHashSet();
        foreach (var gone in _metered.Where(key => !present.Contains(key)).ToArray())
        {
            _metered.Remove(gone);
            if (!present.Any(key => key.Shard == gone.Shard))
                sampler.RemoveMeter(gone.Shard);
        }
    }

    private void Publish(NodeSample sample, HealthReport? health)
    {
        var led = core.Routing.LedShards;
        var demands = sample.Demands.Where(demand => led.AsSpan().BinarySearch(demand.ShardId) >= 0).ToArray();
        var own = sample.Node with { Entry = sampler.Entry.Sample(sample, led), Health = health };
        var nowMs = feed.SampleClock.MonotonicMicros / 1000;
        telemetry.AcceptOwn(own, demands, nowMs);
        feed.Publish(new UtilizationBlock(own, 0, _deltas.Choose(demands, nowMs)), nowMs);
    }
}

/// <param name="Replicas">Those of the loop.</param>
/// <param name="Sending">How many checkpoints it sends.</param>
/// <param name="AppliedSum">The sum of its replicas' applied indexes.</param>
internal sealed record LoopLook(List<MeteredReplica> Replicas, int Sending, ulong AppliedSum)
{
    public ClientBacklog Backlog { get; init; }

    /// <summary>Only the first loop knows this.</summary>
    public (bool IsController, int Level, HealthReport? Health) Role { get; init; }
}

internal readonly record struct MeteredReplica((int Shard, ulong Replica) Key, ShardMeter Meter, IKeyValueStore Store);

/// <summary>Divides what a node may send of checkpoints among its loops, by how many each of them sends.</summary>
internal sealed class TransferShares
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
