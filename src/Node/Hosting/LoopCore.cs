using ShardStore.Engine;
using ShardStore.Node.Control.Purging;
using ShardStore.Node.Control.Scrubbing;
using ShardStore.Node.Coordination.Changes;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Transactions;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Serving;
using ShardStore.Raft;

namespace ShardStore.Node.Hosting;

/// <summary>One loop of a node: its host and what looks after the host's groups. All loops have the same.</summary>
public sealed class LoopCore
{
    private readonly ReplicaReconciler _reconciler;
    private readonly ChildKeeper _children;
    private readonly LeaderReporter _leaders;
    private readonly MembershipKeeper _members;
    private readonly DiskRelief _relief;
    private readonly RoutingPublisher _routing;

    /// <param name="meta">The way to what is on record. Its host has none but the meta group yet.</param>
    /// <param name="routing">Learns who leads.</param>
    /// <param name="node">Its timing and what it observes of other nodes.</param>
    /// <param name="tally">Shared by all loops of the node.</param>
    /// <param name="log">The node's log, for the loop that sees to its damage.</param>
    public LoopCore(MetaLink meta, RoutingPublisher routing, NodeFounding node, LeaderTally tally, LogRepair? log)
    {
        var host = Host = meta.Host;
        _routing = routing;
        host.GroupRemoved += host.Reads.Close;
        Handover = new Handover(host, meta, tally, node.Peers);
        CatchUp = new ReplicaCatchUp(host, meta);
        Scrub = new ScrubPart(host, meta, Handover.Give, log);
        _reconciler = new ReplicaReconciler(host, meta, new ReplicaFactory(host))
        {
            TakeSeed = (loop, shard, done) => TakeSeed(loop, shard, done),
        };
        _children = new ChildKeeper(meta, Handover.Give);
        _leaders = new LeaderReporter(host, meta);
        _members = new MembershipKeeper(host, meta, node.Pace);
        _relief = new DiskRelief(host, Handover, node.Peers);
        host.Snapshots.PurposeOf = replica => meta.Record.Copies.GetValueOrDefault(replica.Value);
        host.Snapshots.Separation = (one, other) => meta.Record.Places.Separation(one, other);
    }

    public ReplicaHost Host { get; }
    internal RequestDispatcher Requests { get; init; } = null!;

    internal SeedSource TakeSeed { get; init; } = null!;

    internal IntentRecovery Intents { get; init; } = null!;

    internal LoopRelays Relays { get; init; } = null!;

    internal BackupCuts Cuts { get; init; } = null!;

    internal LoopPurge Purge { get; init; } = null!;

    internal HealthMonitor? Health { get; init; }

    public Handover Handover { get; }
    public ReplicaCatchUp CatchUp { get; }
    public ScrubPart Scrub { get; }

    public void Tick(long nowMicros)
    {
        _relief.Tick(nowMicros, isDown: Health?.Failure is not null);
        if (_reconciler.Tick(nowMicros))
            _routing.Publish(Host);
        _children.Tick(nowMicros);
        _leaders.Tick(nowMicros);
        _members.Tick(nowMicros);
        CatchUp.Tick(nowMicros);
        Scrub.Tick(nowMicros);
        Cuts.Tick(nowMicros);
    }
}

/// <summary>A node whose disk is nearly full, or hangs, gives its leaderships to nodes that can write. A leader with a
/// disk that hangs would keep its followers by its heartbeats, and every write waiting. One a loop, owned by it.
/// </summary>
internal sealed class DiskRelief(ReplicaHost host, Handover handover, PeerObservations peers)
{
    /// <summary>A commit that takes longer is a disk that hangs. Far above what a busy disk takes.</summary>
    private const long StallMicros = 1_500_000;
    private const long PeriodMicros = 250_000;
    private long _nextMicros;

    /// <param name="nowMicros">The loop's time.</param>
    /// <param name="isDown">The other nodes count this one as down, and send it no requests.</param>
    public void Tick(long nowMicros, bool isDown)
    {
        if (nowMicros < _nextMicros)
            return;
        _nextMicros = nowMicros + PeriodMicros;
        host.Admission.SetSmallestOtherHeap(peers.SmallestHeapBytes());
        var low = peers.LowDiskNodes();
        host.Admission.LowNodes = low;
        var isStalled = host.Pump.BusyMicros(nowMicros) > StallMicros;
        if (isStalled)
            ReleaseCallers();
        if (isStalled || isDown || host.Space.IsLow)
            handover.GiveAll(replica => !low.Contains(ReplicaHost.NodeOf(replica)));
    }

    /// <summary>What became of proposals is seen here only when they are applied, which waits for the disk: whoever
    /// asked at a leader that is none any more should ask the new one.</summary>
    private void ReleaseCallers()
    {
        foreach (var group in host.Groups.Where(group => group.Raft.Role != RaftRole.Leader))
            group.Proposals.AbandonAll();
    }
}
