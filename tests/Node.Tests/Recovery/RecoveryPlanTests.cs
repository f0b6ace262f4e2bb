using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Recovery;

/// <summary>Shard N of the cluster is on the nodes N to N + 2, out of four.</summary>
public sealed class RecoveryPlanTests
{
    private readonly TestCluster _cluster = new();

    [Theory]
    [InlineData("n2,n9", "'n9': is not a node; nodes are n1, n2, n3, n4")]
    [InlineData("n2,n3,n4", "'n4': the node is running")]
    [InlineData("n2", "n3 does not answer")]
    public void The_lost_nodes_must_be_exactly_the_silent_ones(string lost, string error) =>
        Assert.Contains(error, Assert.Throws<RecoveryException>(() => Plan(lost)).Message);

    [Fact]
    public void Only_groups_without_a_majority_are_forced_and_a_later_term_beats_a_longer_log()
    {
        var plan = Plan("n2,n3", replica => replica.State.Node == 4
            ? replica with { LastTerm = 2, State = replica.State with { Last = 5 } } : replica);

        Assert.Equal(4, plan.Metadata!.State.Node);
        Assert.Equal([(1, 1), (2, 4), (5, 1), (6, 4)], plan.Shards.Select(each => (each.Range.Id, each.Replica.Node)));
        Assert.True(_cluster.Apply(plan.Command).Ok);
        Assert.Equal([1, 4], _cluster.State.Nodes.Keys);
        Assert.Equal([1, 1, 2, 2, 1, 1, 2, 2], _cluster.State.Shards.Values.Select(shard => shard.Replicas.Length));
        Assert.Equal(CommandLevel.Current, _cluster.State.FinalizedLevel);
        Assert.False(Plan("n2,n3").HasWork);
    }

    [Fact]
    public void A_replica_that_a_move_has_retired_is_neither_chosen_nor_accepted()
    {
        var retired = BootstrapLayout.ReplicaIdOf(1, node: 4).Value;
        var plan = Plan("n2,n3", replica => replica.State is { Node: 4, Shard: 3 }
            ? replica with { LastTerm = 9, State = replica.State with { Shard = 1, Replica = retired } } : replica);
        Assert.Equal((1, 1), (plan.Shards[0].Range.Id, plan.Shards[0].Replica.Node));

        var stale = plan.Command with { LostAfterMs = null, Replicas = [new(Shard: 1, retired, Node: 4)] };
        Assert.Equal("shard 1 has left node 4 since the plan was made", _cluster.Apply(stale).Error);
        Assert.Equal(4, _cluster.State.Nodes.Count);
    }

    [Fact]
    public void A_retired_replica_continues_a_shard_that_has_no_other_if_the_metadata_is_forced()
    {
        var retired = BootstrapLayout.ReplicaIdOf(1, node: 4).Value;
        var plan = Plan("n2,n3", replica => replica.State is { Node: 4, Shard: 3 }
            ? replica with { State = replica.State with { Shard = 1, Replica = retired } }
            : replica with { IsClosed = replica.State.Shard == 1 });

        Assert.Equal((new SoleReplica(1, retired, Node: 4), false), (plan.Shards[0].Replica, plan.Shards[0].IsEmpty));
        Assert.True(_cluster.Apply(plan.Command).Ok);
        Assert.Equal(retired, Assert.Single(_cluster.State.Shards[1].Replicas).ReplicaId);
    }

    [Theory]
    [InlineData(ReshardStage.Copying, false, ReshardStage.Failed)]
    [InlineData(ReshardStage.Copying, true, ReshardStage.Sealing)]
    [InlineData(ReshardStage.Sealing, false, ReshardStage.Failed)]
    [InlineData(ReshardStage.Retiring, false, ReshardStage.Failed)]
    [InlineData(ReshardStage.Retiring, true, ReshardStage.Retiring)]
    public void A_split_follows_the_surviving_replicas_instead_of_the_metadata(
        ReshardStage recorded, bool hasSeal, ReshardStage expected)
    {
        _cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4]));
        _cluster.Apply(new StartReshard(ReshardKind.Split, [1], [1000], "test"));
        for (var stage = ReshardStage.Copying; stage < recorded; stage++)
            Assert.True(_cluster.Apply(new AdvanceReshard(1, stage, stage + 1)).Ok);

        var plan = Plan("n2,n3", replica =>
            replica with { HasSeal = hasSeal && replica.State.Shard == 1, IsClosed = replica.State.Shard > 8 });
        _cluster.Apply(plan.Command);

        Assert.Equal(hasSeal ? [1, 9, 10] : [1, 2, 5], plan.Shards.Take(3).Select(shard => shard.Range.Id));
        Assert.Equal((hasSeal, expected), (plan.Shards[0].IsParent, _cluster.State.Reshards.Records[1].Stage));
        var map = MetaState.Load(_cluster.Store).ToShardMap();
        Assert.Equal(expected == ReshardStage.Retiring ? 9 : 1, map.ShardOfSlot(0)!.Id);
        Assert.Equal(16384, map.Shards.Sum(shard => shard.LastSlot - shard.FirstSlot + 1));
    }

    [Fact]
    public void Shards_that_only_intents_still_name_are_retired_and_their_ids_are_not_used_again()
    {
        _cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4]));
        _cluster.Apply(new StartReshard(ReshardKind.Split, [1], [1000], "test"));
        RecoveryPlan Next() => Plan("n2,n3", replica =>
            replica with { IsClosed = replica.State.Shard > 8, NamedShards = [2, 9, 12] });
        var plan = Next();
        Assert.Equal([1, 0, 0, null], ((int[])[2, 9, 12, 3]).Select(plan.LossAfterMs));

        _cluster.Apply(plan.Command);
        _cluster.Apply(Next().Command);

        Assert.False(Next().HasWork);
        Assert.Equal([9, 12], _cluster.State.Reshards.Retired.Keys.Order());
        Assert.Equal((12, 8), (_cluster.State.LastShard, _cluster.State.FoundingShards));
    }

    private RecoveryPlan Plan(string lost, Func<SurvivingReplica, SurvivingReplica>? change = null)
    {
        var layout = ClusterLayout.Of(_cluster.State)!;
        var groups = layout.Shards.ToDictionary(each => each.Id, each => each.Replicas.Select(one => one.ReplicaId));
        groups[0] = layout.Nodes.Select(node => BootstrapLayout.MetaReplica(node.Number).Value);
        var replicas = groups.SelectMany(group => group.Value.Select(
                id => new SurvivingReplica(
                    new ReplicaReport(group.Key, id, 1, 1, 5, 9) { Voters = [.. group.Value] }, 1, 1)))
            .Select(change ?? (replica => replica)).ToLookup(replica => replica.State.Node);
        return new([new(1, layout, [.. replicas[1]]), new(4, layout, [.. replicas[4]])], lost.Split(','), self: 1);
    }
}
