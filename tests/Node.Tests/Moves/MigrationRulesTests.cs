using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Tests.Moves;

public class MigrationRulesTests
{
    private static readonly MigrationStage[] s_stages = Enum.GetValues<MigrationStage>();

    [Theory]
    [InlineData(MoveKind.ReplicaMove)]
    [InlineData(MoveKind.LeaderTransfer)]
    [InlineData(MoveKind.AddReplica)]
    [InlineData(MoveKind.RemoveReplica)]
    public void Every_way_on_leads_to_an_end_and_ends_are_final(MoveKind kind)
    {
        var reached = From(kind, MigrationStage.Planned).Distinct().ToArray();
        Assert.Contains(MigrationStage.Done, reached);
        Assert.Contains(MigrationStage.Failed, reached);
        foreach (var stage in reached)
            Assert.Equal(stage is MigrationStage.Done or MigrationStage.Failed, !After(kind, stage).Any());
    }

    [Fact]
    public void Until_the_switch_a_move_can_roll_back_and_afterwards_it_only_goes_on()
    {
        for (var stage = MigrationStage.Seeding; stage <= MigrationStage.SwitchingOver; stage++)
            Assert.Contains(MigrationStage.RollingBack, After(MoveKind.ReplicaMove, stage));
        Assert.Equal([MigrationStage.Done], After(MoveKind.ReplicaMove, MigrationStage.Retiring));
        Assert.Equal([MigrationStage.Failed], After(MoveKind.ReplicaMove, MigrationStage.RollingBack));
    }

    private static IEnumerable<MigrationStage> After(MoveKind kind, MigrationStage stage) =>
        s_stages.Where(next => MigrationRules.IsLegal(kind, stage, next));

    private static IEnumerable<MigrationStage> From(MoveKind kind, MigrationStage stage) =>
        After(kind, stage).SelectMany(next => From(kind, next)).Prepend(stage);
}
