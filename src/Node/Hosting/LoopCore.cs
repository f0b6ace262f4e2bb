using ShardStore.Node.Cluster;
using ShardStore.Node.Migration;
using ShardStore.Node.Replication;
using ShardStore.Node.Scrubbing;

namespace ShardStore.Node.Hosting;

/// <summary>One loop of a node: its host and what looks after the host's groups. All loops have the same.</summary>
public sealed class LoopCore
{
    private readonly ReplicaReconciler _reconciler;
    private readonly LeaderReporter _leaders;
    private readonly MembershipKeeper _members;
    private readonly DiskRelief _relief;
    private readonly RoutingPublisher _routing;

    /// <param name="meta">The way to what is on record. Its host has none but the meta group yet; the shards that
    /// belong on it are found in the log.</param>
    /// <param name="routing">Learns who leads.</param>
    /// <param name="pace">Of changes of members.</param>
    /// <param name="tally">Shared by all loops of the node.</param>
    /// <param name="log">The node's log, for the loop that sees to its damage.</param>
    public LoopCore(MetaLink meta, RoutingPublisher routing, MigrationPace pace, LeaderTally tally, LogRepair? log)
    {
        var host = Host = meta.Host;
        _routing = routing;
        var replicas = new ReplicaFactory(host);
        replicas.RecoverShards();
        Handover = new Handover(host, meta, tally);
        CatchUp = new ReplicaCatchUp(host, meta);
        Scrub = new ScrubPart(host, meta, Handover.Give, log);
        _reconciler = new ReplicaReconciler(host, meta, replicas);
        _leaders = new LeaderReporter(host, meta);
        _members = new MembershipKeeper(host, meta, pace);
        _relief = new DiskRelief(host, Handover);
        meta.Changed += () => host.Hibernation.IsAllowed = meta.Record.Level >= CommandLevel.Release12;
    }

    public ReplicaHost Host { get; }
    public Handover Handover { get; }
    public ReplicaCatchUp CatchUp { get; }
    public ScrubPart Scrub { get; }

    /// <summary>Other nodes with a nearly full disk, as the process learns them; a cluster without disks has none.
    /// Any thread.</summary>
    public Func<IReadOnlySet<int>> LowDiskNodes
    {
        get => _relief.LowNodes;
        set => _relief.LowNodes = value;
    }

    public void Tick(long nowMicros)
    {
        _relief.Tick(nowMicros);
        if (_reconciler.Tick(nowMicros))
            _routing.Publish(Host);
        _leaders.Tick(nowMicros);
        _members.Tick(nowMicros);
        CatchUp.Tick(nowMicros);
        Scrub.Tick(nowMicros);
    }
}
