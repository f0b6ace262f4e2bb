using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Simulation.Nodes;
using ShardStore.Storage;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>A replica whose store is damaged, and whose leadership comes back each time it was handed over: a move may
/// want it there.</summary>
public sealed class StoreRepairTests
{
    private const int Returns = 4;

    /// <summary>A hand-over waits twice as long after each one before it.</summary>
    private const long RepairMicrosMax = 3_000_000;

    private readonly CalmCluster _calm = new();

    /// <summary>Seeds 100140, 102222 and 102398, once: the pause between hand-overs kept back the question, too.
    /// </summary>
    [Fact]
    public void A_damaged_store_is_replaced_as_soon_as_another_replica_leads()
    {
        var damaged = _calm.Leader!;
        var node = _calm.NodeOf(damaged);
        var damage = new StorageCorruptException("store", 0, "another byte");
        node.OnLoopOf(damaged.Id, host => host.Damage.Report(damaged, damage));
        _calm.WaitUntil(() => !IsSound(node));

        for (var returned = 0; returned < Returns && !IsSound(node); returned++)
        {
            _calm.WaitUntil(() => IsSound(node) || (_calm.Leader is { } other && other != damaged));
            if (!IsSound(node))
                Return(damaged);
        }
        _calm.WaitUntil(() => IsSound(node) || (_calm.Leader is { } other && other != damaged));
        var ledElsewhereMicros = _calm.World.NowMicros;
        _calm.WaitUntil(() => IsSound(node));

        Assert.InRange(_calm.World.NowMicros - ledElsewhereMicros, 0, RepairMicrosMax);
        _calm.WaitUntil(() => _calm.IsAtRest);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(1, 3)]
    [InlineData(2, 1)]
    [InlineData(2, 3)]
    [InlineData(3, 1)]
    [InlineData(3, 2)]
    public void Two_corrupt_replicas_pass_the_leadership_to_the_intact_one(int leading, int following)
    {
        SimulatedNode[] corrupt = [_calm.Cluster.Node(leading), _calm.Cluster.Node(following)];
        Return(corrupt[0].Group(CalmCluster.Shard)!);
        _calm.WaitUntil(() => _calm.Leader == corrupt[0].Group(CalmCluster.Shard) && _calm.IsAtRest);

        foreach (var node in corrupt)
        {
            node.OnLoopOf(CalmCluster.Shard, host => host.Damage.Report(
                host.Group(CalmCluster.Shard)!, new StorageCorruptException("store", 0, "another byte")));
        }
        _calm.WaitUntil(() => !corrupt.Any(IsSound));
        _calm.Run(RepairMicrosMax);

        Assert.All(corrupt, node => Assert.True(IsSound(node)));
    }

    [Fact]
    public void A_repair_does_not_wait_for_entries_that_the_replica_no_longer_asks_for()
    {
        var leader = _calm.Leader!;
        var node = _calm.Cluster.Nodes.First(node => node != _calm.NodeOf(leader));
        var corrupt = node.Group(CalmCluster.Shard)!;
        var neverCommitted = new LogIndex(1_000_000);
        _calm.NodeOf(leader).OnLoopOf(
            leader.Id, host => Assert.Null(host.Snapshots.TryStartRepair(leader, corrupt.Raft.Self, neverCommitted)));
        _calm.Run(RepairMicrosMax);

        node.OnLoopOf(
            corrupt.Id, host => host.Damage.Report(corrupt, new StorageCorruptException("store", 0, "another byte")));
        _calm.WaitUntil(() => !IsSound(node));
        _calm.Run(RepairMicrosMax);

        Assert.True(IsSound(node));
    }

    [Fact]
    public void A_surplus_replica_stays_while_another_one_awaits_repair()
    {
        var leader = _calm.NodeOf(_calm.Leader!);
        var followers = _calm.Cluster.Nodes.Take(3).Where(node => node != leader).ToArray();
        var (corrupt, leaving) = (followers[0], followers[1]);
        var isDiskBad = true;
        corrupt.Turned = (_, host) =>
        {
            if (isDiskBad && host.Group(CalmCluster.Shard) is { } group)
                host.Damage.Report(group, new StorageCorruptException("store", 0, "another byte"));
        };
        Commit(new SetReplicaCount(2));
        Commit(new StartMigration(MoveKind.RemoveReplica, CalmCluster.Shard, leaving.Number, leader.Number, "test", 0));

        _calm.Run(RepairMicrosMax);
        Assert.NotNull(leaving.Group(CalmCluster.Shard));

        isDiskBad = false;
        _calm.WaitUntil(() => IsSound(corrupt) && leaving.Group(CalmCluster.Shard) is null);
    }

    [Fact]
    public void A_copy_that_does_not_match_its_content_hash_gets_its_sender_repaired()
    {
        var sender = _calm.NodeOf(_calm.Leader!);
        var receiver = _calm.Cluster.Nodes.First(node => node != sender);
        var generation = _calm.Leader!.Identity.Generation;
        receiver.Stores!.HasStrayRecord = true;

        receiver.OnLoopOf(CalmCluster.Shard, host => host.Damage.Report(
            host.Group(CalmCluster.Shard)!, new StorageCorruptException("store", 0, "another byte")));
        _calm.WaitUntil(() => !IsSound(sender));
        _calm.WaitUntil(() => IsSound(sender) && IsSound(receiver));

        Assert.NotEqual(generation, sender.Group(CalmCluster.Shard)!.Identity.Generation);
    }

    private void Commit(MetaCommand command)
    {
        string? outcome = null;
        _calm.Cluster.Node(1).OnLoop(
            core => core.Meta.Propose(command, result => outcome = result.Ok ? "ok" : result.Error));
        _calm.WaitUntil(() => outcome is not null);
        Assert.Equal("ok", outcome);
    }

    private static bool IsSound(SimulatedNode node) => node.DamagedStores == 0;

    private void Return(ReplicaGroup damaged)
    {
        var leader = _calm.Leader!;
        _calm.NodeOf(leader).OnLoopOf(leader.Id, host =>
        {
            leader.Raft.TransferLeadership(damaged.Raft.Self, host.NowMicros);
            host.MarkDirty(leader);
        });
        _calm.WaitUntil(() => IsSound(_calm.NodeOf(damaged)) || _calm.Leader == damaged);
    }
}
