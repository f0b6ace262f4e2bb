using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Migration;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Tests.Moves;

/// <summary>Replicas have the numbers of their nodes here, and every migration goes from 1 to 4.</summary>
public sealed class MembershipStepsTests
{
    private const ulong Last = 1_000;

    [Fact]
    public void A_leadership_is_not_handed_to_a_replica_that_is_down_or_far_behind()
    {
        var status = Status(leader: 1, [1, 2, 4]);
        Assert.Equal(4UL, Steps(MoveKind.LeaderTransfer, status).SwitchOver().Successor);
        Assert.Equal(MigrationStep.Wait, Steps(MoveKind.LeaderTransfer, status, down: 4).SwitchOver());
        var behind = status with { Peers = [new PeerStatus(4, Last - 201, Replicating: true)] };
        Assert.Equal(MigrationStep.Wait, Steps(MoveKind.LeaderTransfer, behind).SwitchOver());
    }

    [Fact]
    public void A_live_replica_is_not_removed_while_the_rest_would_have_no_majority()
    {
        var status = Status(leader: 4, [1, 2, 4]);
        Assert.Equal(1UL, Steps(MoveKind.RemoveReplica, status).SwitchOver().Change?.Remove);
        Assert.Equal(MigrationStep.Wait, Steps(MoveKind.RemoveReplica, status, down: 2).SwitchOver());
    }

    [Theory]
    [InlineData(MoveKind.RemoveReplica)]
    [InlineData(MoveKind.ReplicaMove)]
    public void A_replica_is_not_removed_while_most_of_the_rest_are_far_behind(MoveKind kind)
    {
        var status = Status(leader: 2, [1, 2, 4]) with
        {
            Peers = [new PeerStatus(1, Last, Replicating: true), new PeerStatus(4, 0, Replicating: false)],
        };
        Assert.Equal(MigrationStep.Wait, Steps(kind, status).SwitchOver());
    }

    [Fact]
    public void The_replica_of_a_dead_node_is_replaced_in_one_change()
    {
        var change = Steps(MoveKind.ReplicaMove, Status(leader: 2, [1, 2, 3]), down: 1).SwitchOver().Change;
        Assert.Equal((4UL, 1UL), (change?.AddVoter, change?.Remove));
    }

    [Fact]
    public void A_rollback_hands_the_leadership_to_another_voter_when_the_source_is_dead()
    {
        var step = Steps(MoveKind.ReplicaMove, Status(leader: 4, [1, 2, 3, 4]), down: 1).RollBack();
        Assert.Equal(new MigrationStep(Successor: 2), step);
    }

    private static ShardStatus Status(ulong leader, ulong[] voters) => new(
        leader, 1, Last, Last, [.. voters], [], [],
        [.. voters.Union([4UL]).Select(id => new PeerStatus(id, Last, Replicating: true))], 0, 0, 0, 0);

    private static MembershipSteps Steps(MoveKind kind, ShardStatus status, int down = 0)
    {
        var migration = new MigrationRecord
        {
            Id = 1,
            Kind = kind,
            Shard = 1,
            From = 1,
            To = 4,
            FromReplica = 1,
            ToReplica = 4,
            Stage = MigrationStage.SwitchingOver,
            StartedMs = 0,
            StageSinceMs = 0,
        };
        return new MembershipSteps(migration, status, new MigrationTiming(), node => node != down);
    }
}
