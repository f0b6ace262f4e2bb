using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Recovery;

/// <summary>Only the first of four nodes survives.</summary>
public sealed class RecoveredMetadataTests
{
    private readonly TestCluster _cluster = new();

    private RecoverCluster Command => new(
        [2, 3, 4], [.. _cluster.State.Shards.Keys.Select(id => new SoleReplica(id, ReplicaOf(id), 1))],
        IsSealed: false, CommandLevel.Current);

    [Fact]
    public void The_missing_replicas_are_reported_until_the_replica_count_is_lowered()
    {
        _cluster.Apply(Command);
        _cluster.Apply(new ReportLeaders([.. _cluster.State.Shards.Keys.Select(id => new LeaderReport(id, 1, 9))]));

        var status = ClusterViews.Of(Read(), BalancingPolicy.Default, alerts: 0);
        Assert.Equal(("degraded", 8), (status.State, status.ShardsUnderReplicated));
        Assert.EndsWith(
            "shard 1 has 1 of 3. Too few nodes are up to hold them all: start or add a node.",
            Assert.Single(AlertRules.Of(Read(), round: null)).Text);

        _cluster.Apply(new SetReplicaCount(1));
        Assert.Equal("ok", ClusterViews.Of(Read(), BalancingPolicy.Default, alerts: 0).State);
        Assert.Empty(AlertRules.Of(Read(), round: null));
    }

    [Fact]
    public void The_replicas_of_an_initial_node_that_never_joined_are_reported_too()
    {
        _cluster.State.Nodes.Remove(4);
        _cluster.Pass(60, heard: [1, 2, 3]);

        var status = ClusterViews.Of(Read(), BalancingPolicy.Default, alerts: 0);

        Assert.Equal(6, status.ShardsUnderReplicated);
        Assert.Contains("is an initial node and has not joined the cluster", string.Concat(status.Reasons));
    }

    [Fact]
    public void No_number_that_a_day_of_lost_changes_may_have_assigned_is_used_again()
    {
        const long assignedMax = 10 * 86_400;
        var lostAfterMs = _cluster.WallMs;
        _cluster.WallMs += 86_400_000;

        _cluster.Apply(Command with { LostAfterMs = lostAfterMs });
        _cluster.Apply(new SetPolicy(PolicyDocument.Write(BalancingPolicy.Default)) { Replaces = 0 });
        _cluster.Apply(new StartReshard(ReshardKind.Split, [1], [1000], "test"));

        var state = MetaState.Load(_cluster.Store);
        var cluster = state.Cluster!;
        long[] numbers =
        [
            cluster.Scaling!.Version, cluster.Epoch, cluster.NextMigration, cluster.Recommendations,
            state.Events.Values.First(each => each.AtMs > lostAfterMs).Id, state.Policy!.Version,
            state.Reshards.Active!.Id,
        ];
        Assert.All(numbers, number => Assert.True(number > assignedMax, $"{number}"));
    }

    [Fact]
    public void A_recovery_by_an_earlier_release_is_replayed_with_its_original_effect()
    {
        var before = _cluster.State.Cluster!;

        _cluster.Apply(Command with { Level = CommandLevel.Release13 });

        var after = _cluster.State.Cluster!;
        Assert.Equal((before.Epoch + 1, 0L, 0L), (after.Epoch, after.NumberFloor, after.RecoveredMs));
        Assert.Null(after.Scaling);
    }

    private static ulong ReplicaOf(int shard) => BootstrapLayout.ReplicaIdOf((ulong)shard, 1).Value;

    private ClusterReading Read() => new(_cluster.SourceOf(1), _cluster.ViewOf(1));
}
