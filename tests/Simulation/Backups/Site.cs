using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Checks;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Backups;

/// <summary>One of several clusters that share only their object stores, with its operator and its crashes.</summary>
internal sealed class Site
{
    public const long RoundMs = 600;

    private const long WaitMicrosMax = 90_000_000;

    private readonly SimulatedWorld _world;
    private int _crashRun;

    /// <param name="world">That of all sites.</param>
    /// <param name="name">The id of the cluster, and the location of its backup.</param>
    /// <param name="buckets">The object stores by their locations.</param>
    /// <param name="standbyOf">The location that the cluster follows from its start.</param>
    /// <param name="cluster">One that has not started. By default, its shape is drawn.</param>
    public Site(
        SimulatedWorld world, string name, Dictionary<string, SimulatedBucket> buckets, string? standbyOf,
        SimulatedCluster? cluster = null)
    {
        (_world, Name, Bucket) = (world, name, buckets[name] = new SimulatedBucket(world));
        var nodes = standbyOf is null ? world.Random.Next(3, 5) : world.Random.Next(1, 5);
        var shape = ClusterShape.Draw(world.Random) with { Nodes = nodes, Replicas = world.Chance(0.7) ? 3 : 1 };
        Client = new ReceiptClient(Cluster = cluster ?? new SimulatedCluster(world, shape)) { Prefix = name };
        foreach (var node in Cluster.Nodes)
        {
            node.Equipment.Add(founding => founding with
            {
                ClusterId = name,
                Backup = new BackupSeams
                {
                    RoundMs = RoundMs,
                    ReplayThreads = 0,
                    Open = at => buckets[at.Location].Open(node, () => IsCutOff),
                },
                Standby = new StandbySeams { Source = standbyOf is null ? null : new(standbyOf, 0, null, 0) },
            });
            node.Start();
        }
    }

    public string Name { get; }

    public SimulatedCluster Cluster { get; }

    public SimulatedBucket Bucket { get; }

    public ReceiptClient Client { get; }

    /// <summary>The nodes of this site cannot reach any object store.</summary>
    public bool IsCutOff { get; set; }

    /// <summary>The newest that any node has shown, so a standby whose nodes are all down stays one.</summary>
    public RoleRecord Role => field = Cluster.Alive.Select(node => RoleRecord.Of(node.Core!.Meta.State.Cluster))
        .Append(field ?? RoleRecord.Initial).MaxBy(role => role.Version)!;

    public bool HasOpenGate => Cluster.Alive.Any(node => node.Core!.Roles.ClosedBecause is null);

    /// <summary>Null unless it is a standby whose controller has reported.</summary>
    public StandbyProgress? Progress => Role is { IsStandby: true, Standby: { } standby }
        ? Cluster.Alive.Select(node => node.Core!.Roles.ProgressOf(standby)).MaxBy(each => each?.ReplayedMs) : null;

    /// <summary>That of its own repository.</summary>
    public ArchiveCatalog Catalog
    {
        get
        {
            using var repository = Bucket.Open(node: null);
            return repository.LoadAsync(default).GetAwaiter().GetResult().Catalog;
        }
    }

    /// <summary>The leader of each shard.</summary>
    public IEnumerable<ReplicaGroup> Leaders => Cluster.Alive.SelectMany(node => node.Core!.Hosts.Groups)
        .Where(group => group is { Shard: not null, IsReadyLeader: true, IsServing: true });

    public void StartBackup(long retentionMs)
    {
        using (var repository = Bucket.Open(node: null))
            repository.InitializeAsync(Name, default).GetAwaiter().GetResult();
        var start = new SetBackup(new(Name, retentionMs, null, SimulatedClock.TrueMs(_world)));
        Operate("start the backup", core => core.Backup.Progress?.Settings == start.Settings ? null : start, () =>
            Cluster.Alive.Any(node => node.Core!.Backup.Progress is { Windows.Count: > 0 } progress
                && progress.Settings == start.Settings));
    }

    /// <summary>Repeats a request at random nodes, as an operator does whose command is interrupted.</summary>
    public void Operate(string what, Func<NodeCore, MetaCommand?> request, Func<bool> isDone)
    {
        var nextMicros = 0L;
        Await(what, () =>
        {
            if (!isDone() && _world.NowMicros >= nextMicros)
                nextMicros = Ask(request) + 200_000;
            return isDone();
        });
    }

    /// <summary>Makes a request once, and returns the time.</summary>
    public long Ask(Func<NodeCore, MetaCommand?> request)
    {
        Cluster.Node(Cluster.RandomNode()).OnLoop(core =>
        {
            try
            {
                if (core.Meta.State.Cluster is not null && request(core) is { } command)
                    core.Meta.Propose(command, _ => { });
            }
            catch (RoleException refusal)
            {
                _world.Note($"{Name} refuses: {refusal.Message}");
            }
        });
        return _world.NowMicros;
    }

    public void Await(string what, Func<bool> isDone)
    {
        _world.Note($"{Name} is to {what}");
        var deadline = _world.NowMicros + WaitMicrosMax;
        while (!isDone())
        {
            var backup = Cluster.Alive.FirstOrDefault()?.Core!.Backup.Progress;
            if (_world.NowMicros > deadline)
                SimulatedWorld.Fail($"{Name} does not {what}: {Role}, {Progress}, {backup}");
            _world.Events.RunUntil(_world.NowMicros + 20_000);
        }
    }

    public void StartCrashes() => Crash(++_crashRun);

    /// <summary>Ends the crashes, and waits until all replicas agree. Nothing plans moves here, so the operator adds
    /// the replicas that a promotion has left out.</summary>
    public void ComeToRest()
    {
        _crashRun++;
        var (convergence, missing) = (new Convergence(Cluster), default(string));
        Operate("come to rest", AddReplica, () =>
        {
            if (convergence.Missing() is var now && now != missing)
                _world.Note($"{Name} lacks: {missing = now}");
            return now is null;
        });
    }

    private StartMigration? AddReplica(NodeCore core) =>
        core.Meta.State.Shards.Values.FirstOrDefault(shard => shard.LeaderNode != 0
            && shard.Replicas.Length < Math.Min(core.Meta.State.ReplicaCount, Cluster.Nodes.Count)) is not { } lacking
            ? null : new(Balancer.MoveKind.AddReplica, lacking.Id, lacking.LeaderNode,
                core.Meta.State.Nodes.Keys.Except(lacking.Replicas.Select(each => each.Node)).First(), "repair", 50);

    private void Crash(int run) => _world.Events.After(_world.Random.Next(300_000, 5_000_000), () =>
    {
        if (run != _crashRun)
            return;
        var node = Cluster.Node(Cluster.RandomNode());
        if (_world.Chance(0.2))
            node.Pause(_world.Random.Next(300_000, 2_000_000));
        else if (_world.Chance(0.4))
            node.Disk.CutAfter(_world.Random.Next(1, 30));
        else
            node.Crash(_world.Chance(0.5), $"at {Name}");
        _world.Events.After(_world.Between(20_000, 3_000_000), node.Start);
        Crash(run);
    });
}
