namespace ShardStore.Node.Tests.Ordering;

public sealed class LevelKeeperTests
{
    [Fact]
    public async Task Limits_that_a_node_dropped_while_it_ran_an_older_release_come_back()
    {
        await using var nodes = await OrderedNodes.StartAsync(founders: 3, others: 0, ControlPlaneKind.Builtin);
        var known = nodes[1].Core.Meta.State.Nodes;
        await OrderedNodes.UntilAsync(() => known.GetValueOrDefault(2)?.Limits is not null, () => "n2 never reports");

        await OrderedNodes.ReadAsync(nodes[1], _ => known[2] = known[2] with { Limits = null });

        await OrderedNodes.UntilAsync(() => known[2].Limits is not null, () => "n1 does not ask for them");
    }
}
