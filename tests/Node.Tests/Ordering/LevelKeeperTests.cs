using ShardStore.Tests;

namespace ShardStore.Node.Tests.Ordering;

[Trait("Category", Categories.Slow)]
public sealed class LevelKeeperTests
{
    [Fact]
    public async Task Limits_that_a_node_dropped_while_it_ran_an_older_release_come_back()
    {
        await using var nodes = await OrderedNodes.StartAsync(founders: 3, others: 0, ControlPlaneKind.Builtin);
        await KnownAsync("n2 never reports");

        await OrderedNodes.ReadAsync(
            nodes[1], meta => meta.State.Nodes[2] = meta.State.Nodes[2] with { Limits = null });

        await KnownAsync("n1 does not ask for them");

        Task KnownAsync(string otherwise) => Waiting.UntilAsync(
            () => OrderedNodes.ReadAsync(nodes[1], meta => meta.State.Nodes.GetValueOrDefault(2)?.Limits is not null),
            TimeSpan.FromSeconds(90), () => otherwise);
    }
}
