using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;

namespace ShardStore.Node.Tests.Hosting;

public sealed class CodeWarmUpTests
{
    // A command that a rule rejects would leave the code behind that rule cold.
    [Fact]
    public void The_move_the_split_and_the_merge_reach_their_last_stages()
    {
        var state = CodeWarmUp.Run();

        Assert.Equal(MigrationStage.Done, Assert.Single(state.Migrations.Values).Stage);
        Assert.NotNull(Assert.Single(state.Recommendations.Values).Outcome);
        Assert.Equal([ReshardStage.Done, ReshardStage.Done], state.Reshards.Records.Values.Select(each => each.Stage));
        Assert.Equal(4, Assert.Single(state.Shards.Keys));
    }
}
