using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Backups;

/// <summary>Runs a continuous backup to an unreliable object store, makes its controller fail in chosen stages, and
/// checks what can be restored.</summary>
internal sealed class ArchivePlan
{
    private const long RoundMs = 600;
    private const long CatchUpMicrosMax = 30_000_000;

    private readonly SimulatedCluster _cluster;
    private readonly SimulatedWorld _world;
    private readonly List<SimulatedBucket> _copies = [];
    private ArchiveStage? _fatalStage;
    private bool _isHealed;

    /// <summary>Must precede the start of the nodes.</summary>
    public ArchivePlan(SimulatedCluster cluster)
    {
        (_cluster, _world) = (cluster, cluster.World);
        (Bucket, History, Client) = (new(_world), new(cluster), new(cluster));
        // A test runner's context would move the steps of the backup to other threads.
        SynchronizationContext.SetSynchronizationContext(null);
        foreach (var node in cluster.Nodes)
        {
            node.OnContent = hash => History.Hashes.Add(hash);
            node.Equipment.Add(founding => Equip(node, founding));
            node.Turned += Look;
        }
    }

    public static IEnumerable<string> RequiredCounts =>
    [
        "fault: object store: requests refused", "fault: object store: replies lost", "fault: disks set back",
        "fault: majority lost for good", "continuous backup: restores checked",
        "continuous backup: stopped after a setback",
        "recovery: metadata forced", "recovery: acknowledged writes lost", "recovery: incomplete transactions named",
        "recovery: lost nodes stopped by the repository",
        .. new[] { Repository.Manifests, Repository.Log, Repository.Snapshots }
            .Select(folder => $"continuous backup: deleted in {folder}"),
        .. Enum.GetValues<ArchiveStage>().Select(stage => $"continuous backup: controller failed in {stage}"),
        .. Enum.GetValues<RecoveryStage>().Select(stage => $"recovery: node failed in {stage}"),
    ];

    public SimulatedBucket Bucket { get; }

    public ContentHistory History { get; }

    public ReceiptClient Client { get; }

    public Action<SimulatedNode> OnLost { get; set; } =
        node => SimulatedWorld.Fail($"the repository lists node {node.Number} as lost");

    public bool HasDiverged => _cluster.Alive.Any(node => node.Core!.Backup.Progress?.HasDiverged == true);

    public void Start(bool withFaults)
    {
        using (var repository = Bucket.Open(node: null))
            repository.InitializeAsync(ClusterShape.ClusterId, default).GetAwaiter().GetResult();
        var retentionMs = _world.Chance(0.5) ? 8_000 : 3_600_000;
        Propose(new SetBackup(new(SimulatedBucket.Location, retentionMs, null, SimulatedClock.TrueMs(_world))));
        Client.Start(pauseMicrosMax: 500_000);
        _world.Events.After(_world.Random.Next(4_000_000, 12_000_000), () => _copies.Add(Bucket.Copy()));
        if (withFaults)
            Disturb();
    }

    /// <summary>After a turn of one of a node's hosts.</summary>
    public void Look(SimulatedNode node, ReplicaHost host)
    {
        History.Look(node, host);
        if (_fatalStage is not { } stage || node.Core?.Backup.Stage != stage)
            return;
        _fatalStage = null;
        _world.Counters.Count($"continuous backup: controller failed in {stage}");
        // A controller that was only paused continues its round beside its successor.
        if (_world.Chance(0.4))
        {
            node.Pause(_world.Random.Next(500_000, 3_000_000));
            return;
        }
        _world.Events.After(0, () => node.Crash(_world.Chance(0.5), $"the backup is in {stage}"));
        _world.Events.After(_world.Between(20_000, 1_000_000), node.Start);
    }

    public void Heal()
    {
        (_isHealed, _fatalStage) = (true, null);
        (Bucket.FailureShare, Bucket.DelayMicrosMax) = (0, SimulatedBucket.UsualDelayMicrosMax);
        Client.Stop();
    }

    /// <summary>Waits until a time is restorable, and checks the repository.</summary>
    public void Check(long timeMs, bool mayDiverge = false)
    {
        var deadline = _world.NowMicros + CatchUpMicrosMax;
        while (History.DoClocksAgree && !HasDiverged && !_cluster.Alive.Any(HasReached))
        {
            if (_world.NowMicros > deadline)
                SimulatedWorld.Fail($"the backup does not reach {timeMs}: {DescribeProgress()}");
            _world.Events.RunUntil(_world.NowMicros + 100_000);
        }
        if (HasDiverged && !mayDiverge)
            SimulatedWorld.Fail($"no disk was set back, but the backup has diverged: {DescribeProgress()}");
        _world.Counters.Count("continuous backup: checks without times", History.DoClocksAgree ? 0 : 1);
        var checker = new RestoreChecker(_world, History, Client.Receipts);
        foreach (var bucket in _copies.Append(Bucket))
            checker.Check(bucket);
        _copies.Clear();

        bool HasReached(SimulatedNode node) =>
            node.Core!.Backup.Progress is { Windows: [.., var last] } && last.ToUnixMs >= timeMs;
    }

    private NodeFounding Equip(SimulatedNode node, NodeFounding founding) => founding with
    {
        Self = founding.Self with { DiskId = $"disk-{node.Number}" },
        Backup = new BackupSeams
        {
            RoundMs = RoundMs,
            Open = _ => Bucket.Open(node),
            OnLost = _ => _world.Events.After(0, () => OnLost(node)),
        },
        Recovery = new RecoverySeams(
            () => _cluster.Nodes.Except([node]).Select(other => other.Number),
            order => RecoveryOperator.RestartWith(node, order)),
    };

    private string DescribeProgress() => _cluster.Alive.First().Core!.Backup.Progress is { } progress
        ? $"[{string.Join(", ", progress.Windows)}] {progress.Problem}" : "it has not started";

    private void Propose(SetBackup command)
    {
        if (_cluster.Alive.Any(node => node.Core!.Backup.Progress is not null))
            return;
        _cluster.Node(_cluster.RandomNode()).OnLoop(core => core.Meta.Propose(command, _ => { }));
        _world.Events.After(200_000, () => Propose(command));
    }

    private void Disturb()
    {
        if (_isHealed)
            return;
        Bucket.FailureShare = _world.Chance(0.6) ? 0 : _world.Chance(0.3) ? 1 : 0.1;
        Bucket.DelayMicrosMax = _world.Chance(0.8) ? SimulatedBucket.UsualDelayMicrosMax : 600_000;
        if (_world.Chance(0.3))
            _fatalStage = (ArchiveStage)_world.Random.Next(Enum.GetValues<ArchiveStage>().Length);
        _world.Events.After(_world.Random.Next(300_000, 2_000_000), Disturb);
    }
}
