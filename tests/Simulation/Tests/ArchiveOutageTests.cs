using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Simulation.Backups;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Other faults may leave a gap in a backup, so the seeds cannot check that there is none.</summary>
public sealed class ArchiveOutageTests
{
    private readonly SimulatedWorld _world = new(5);

    /// <summary>The logs would be truncated meanwhile unless they were held, and the moved replica lacks their
    /// beginning.</summary>
    [Fact]
    public void An_outage_of_the_object_store_leaves_no_gap_despite_a_move_a_split_and_a_restart()
    {
        var cluster = new SimulatedCluster(_world, ClusterShape.Draw(_world.Random) with { Nodes = 4, Shards = 2 });
        var archive = new ArchivePlan(cluster);
        foreach (var node in cluster.Nodes)
            node.Start();
        archive.Start(withFaults: false);
        Run(2_000_000);
        var outageMs = SimulatedClock.TrueMs(_world);
        archive.Check(outageMs);

        archive.Bucket.FailureShare = 1;
        archive.Client.Start(pauseMicrosMax: 40_000);
        Run(1_000_000);
        Propose(new StartMigration(MoveKind.ReplicaMove, 1, 1, 4, "test", 50));
        Propose(new StartReshard(ReshardKind.Split, [2], [12_000], "test"));
        cluster.Node(2).Crash(losesPower: true, "killed");
        cluster.Node(2).Start();
        Run(1_000_000);
        Assert.NotNull(cluster.Node(1).Core!.Backup.Progress!.Problem);
        archive.Heal();
        archive.Check(SimulatedClock.TrueMs(_world));

        Run(100_000);
        Assert.True(Assert.Single(cluster.Node(1).Core!.Backup.Progress!.Windows).FromUnixMs < outageMs + 3_000);
        Assert.Equal((3, null), (cluster.Node(1).Core!.Meta.State.Shards.Count, cluster.Node(1).Group(1)));

        void Propose(MetaCommand command)
        {
            cluster.Node(1).OnLoop(core => core.Meta.Propose(command, result => Assert.True(result.Ok, result.Error)));
            Run(1_000_000);
        }
    }

    [Fact]
    public void The_move_of_an_only_replica_waits_until_its_log_is_archived()
    {
        var shape = ClusterShape.Draw(_world.Random) with { Nodes = 4, Shards = 2, Replicas = 1 };
        var cluster = new SimulatedCluster(_world, shape);
        var archive = new ArchivePlan(cluster);
        foreach (var node in cluster.Nodes)
            node.Start();
        archive.Start(withFaults: false);
        Run(2_000_000);
        var outageMs = SimulatedClock.TrueMs(_world);
        archive.Check(outageMs);

        archive.Bucket.FailureShare = 1;
        archive.Client.Start(pauseMicrosMax: 40_000);
        Run(1_000_000);
        var move = new StartMigration(MoveKind.ReplicaMove, 1, 1, 4, "test", 50);
        cluster.Node(1).OnLoop(core => core.Meta.Propose(move, result => Assert.True(result.Ok, result.Error)));
        Run(2_000_000);
        archive.Heal();
        Run(4_000_000);
        archive.Check(SimulatedClock.TrueMs(_world));

        Assert.True(Assert.Single(cluster.Node(1).Core!.Backup.Progress!.Windows).FromUnixMs < outageMs);
        Assert.Null(cluster.Node(1).Group(1));
    }

    private void Run(long micros) => _world.Events.RunUntil(_world.NowMicros + micros);
}
