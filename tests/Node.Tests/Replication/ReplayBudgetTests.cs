using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Tests.Replication;

public sealed class ReplayBudgetTests
{
    private const long MiB = 1 << 20;
    private readonly ReplayBudget _budget = new(new ReplicaHostOptions { Node = 1 });

    [Fact]
    public void Above_the_limit_of_the_node_the_groups_with_the_most_pending_are_checkpointed()
    {
        _budget.Add(128 * MiB, groups: 32);
        _budget.Add(128 * MiB, groups: 32);
        Assert.False(_budget.IsExceededBy(60 * MiB));
        _budget.Add(64 * MiB, groups: 0);
        Assert.True(_budget.IsExceededBy(5 * MiB));
        Assert.False(_budget.IsExceededBy(4 * MiB));
    }
}
