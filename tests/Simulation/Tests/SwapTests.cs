using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Two leaderships change places on real groups. Shard 1 is on nodes 1 to 3, shard 2 on nodes 2 to 4.
/// </summary>
public sealed class SwapTests
{
    private const long PauseMicros = 3_000_000;
    private readonly CalmCluster _calm = new();

    [Fact]
    public void Both_halves_are_carried_out_although_the_controller_falls_silent_when_they_have_begun()
    {
        Lead(shard: 1, node: 2);
        Lead(shard: 2, node: 3);
        var first = Propose(Half(1, 2, 3) with { Return = Half(2, 3, 2) });
        var controller = MetaLeader;
        controller.Pause(PauseMicros);
        _calm.WaitUntil(() => MetaLeaders.Any(node => node != controller));
        _calm.WaitUntil(() => MetaLeaders.Any(node => new[] { first, first + 1 }.All(
            id => node.Core!.Meta.State.Migrations[id].Stage == MigrationStage.Done)));
        _calm.WaitUntil(() => _calm.IsAtRest);
        Assert.Equal((3, 2), (LeaderOf(1), LeaderOf(2)));
    }

    [Fact]
    public void A_shard_that_has_to_be_sent_changes_places_with_a_leadership()
    {
        Lead(shard: 1, node: 1);
        Lead(shard: 2, node: 3);
        var first = Propose(Half(1, 1, 3) with { Return = Half(2, 3, 1) with { Kind = MoveKind.ReplicaMove } });
        _calm.WaitUntil(() =>
        {
            var (away, back) = (StageOf(first), StageOf(first + 1));
            Assert.True(
                away == MigrationStage.Planned || back >= MigrationStage.SwitchingOver,
                $"node 3 leads both shards: one is {away}, the other still {back}");
            return (away, back) == (MigrationStage.Done, MigrationStage.Done);
        });
        _calm.WaitUntil(() => _calm.IsAtRest);
        Assert.Equal((3, 1), (LeaderOf(1), LeaderOf(2)));
    }

    [Fact]
    public void A_leadership_stays_where_it_is_if_nothing_comes_in_return()
    {
        Lead(shard: 1, node: 1);
        Lead(shard: 2, node: 3);
        var first = Propose(Half(1, 1, 3) with { Return = Half(2, 3, 1) with { Kind = MoveKind.ReplicaMove } });
        _calm.WaitUntil(() => StageOf(first + 1) == MigrationStage.Seeding);
        MetaResult? cancelled = null;
        MetaLeader.OnLoop(core => core.Meta.Propose(
            new AdvanceMigration(first + 1, MigrationStage.Seeding, MigrationStage.RollingBack, 0, 0, "cancelled"),
            answer => cancelled = answer));
        _calm.WaitUntil(() => StageOf(first) == MigrationStage.Failed && StageOf(first + 1) == MigrationStage.Failed);
        Assert.True(cancelled!.Ok, cancelled.Error);
        Assert.Equal(
            "the other half of the swap (shard 2) failed", MetaLeader.Core!.Meta.State.Migrations[first].Error);
        Assert.Equal((1, 3), (LeaderOf(1), LeaderOf(2)));
    }

    private IEnumerable<SimulatedNode> MetaLeaders => _calm.Cluster.Nodes.Where(node => node.Core!.Meta.IsLeader);

    private SimulatedNode MetaLeader => MetaLeaders.First();

    private MigrationStage StageOf(long migration) => MetaLeader.Core!.Meta.State.Migrations[migration].Stage;

    private int LeaderOf(int shard) => MetaLeader.Core!.Meta.State.Shards[shard].LeaderNode;

    private void Lead(int shard, int node)
    {
        _calm.WaitUntil(() => LeaderOf(shard) != 0);
        if (LeaderOf(shard) != node)
            Propose(new StartMigration(MoveKind.LeaderTransfer, shard, LeaderOf(shard), node, "test", 1));
        _calm.WaitUntil(() => LeaderOf(shard) == node && MetaLeader.Core!.Meta.State.ActiveMigrations.Count == 0);
    }

    private long Propose(StartMigration move)
    {
        MetaResult? result = null;
        MetaLeader.OnLoop(core => core.Meta.Propose(move, answer => result = answer));
        _calm.WaitUntil(() => result is not null);
        Assert.True(result!.Ok, result.Error);
        return result.Id;
    }

    /// <summary>Shards 1 and 2 name each other.</summary>
    private static StartMigration Half(int shard, int from, int to) =>
        new(MoveKind.LeaderTransfer, shard, from, to, "test", 1)
        {
            PolicyVersion = 1,
            Recommended = new RecommendedStart(
                MoveCause.Overload, "predictive", "", new MoveExpectation(), [], NeedsApproval: false)
            {
                SwappedFor = 3 - shard,
            },
        };
}
