using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Storage;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>Nodes that missed more than the others still keep.</summary>
public sealed class StateCopyTests(ITestOutputHelper output)
{
    /// <summary>More than are kept for nodes that were away, and than lie between two snapshots.</summary>
    private const int Many = 140;
    private const string Before = "before";
    private const string Last = "last";
    private static readonly string s_large = new('x', 256 << 10);

    [LongFact]
    public async Task A_node_that_enters_late_and_a_voter_that_was_away_get_a_copy_and_then_every_change()
    {
        await using var nodes = await OrderedNodes.StartAsync(founders: 3, others: 1);
        var away = (await nodes.LeaderAsync()).Identity.Number == 3 ? 2 : 3;
        await nodes.StopAsync(away);
        await nodes.ChangeAsync(Many, _ => new RecordEvent(Before, s_large));
        await nodes.StartAsync(4);
        await nodes.StartAsync(away);
        await nodes.ChangeAsync(10, number => new RecordEvent(Last, $"{number}"));
        await nodes.WaitAppliedAsync();
        var expected = await EventsAsync(nodes[1]);
        Assert.Equal(10, await OrderedNodes.ReadAsync(nodes[1], meta => meta.State.Events.Values
            .Where(entry => entry.Kind == Last).DistinctBy(entry => entry.Text).Count()));
        foreach (var node in nodes.Running)
            Safety.Equal(expected, await EventsAsync(node), "the events of a node");
        await DamageAsync(nodes[4]);
        Safety.Equal(expected, await EventsAsync(nodes[4]), "the events of a node");
        // What it has is on its own disk, too.
        await nodes.StopAsync(away);
        await nodes.StartAsync(away);
        await OrderedNodes.UntilAsync(
            () => nodes[away].Core.Meta.Consensus.HasRecovered, () => "the node has not replayed its own log");
        Safety.Equal(expected, await EventsAsync(nodes[away]), "the events of a node");
    }

    [LongFact]
    public async Task Changes_continue_when_the_majority_needs_a_voter_that_must_first_fetch_the_state()
    {
        await using var nodes = await OrderedNodes.StartAsync(founders: 3, others: 0);
        var leader = await nodes.LeaderAsync();
        int[] followers = [.. Enumerable.Range(1, 3).Where(node => node != leader.Identity.Number)];
        await nodes.StopAsync(followers[0]);
        await nodes.ChangeAsync(Many, _ => new RecordEvent(Before, s_large));
        await nodes.StopAsync(followers[1]);
        var began = Environment.TickCount64;
        await nodes.StartAsync(followers[0]);
        await nodes.ChangeAsync(1, _ => new RecordEvent(Last, "with the returned voter"));
        output.WriteLine($"a change was committed {Environment.TickCount64 - began} ms after the voter was started");
        await nodes.WaitAppliedAsync();
        var expected = await EventsAsync(leader);
        Safety.Equal(expected, await EventsAsync(nodes[followers[0]]), "the events of the returned voter");
    }

    /// <summary>Its store is found to be damaged, and replaced.</summary>
    private static async Task DamageAsync(NodeRuntime node)
    {
        var host = node.Core.Hosts.First;
        await OrderedNodes.ReadAsync(node, _ =>
        {
            host.Damage.Report(host.Group(0)!, new StorageCorruptException("test", 0, "another byte"));
            return 0;
        });
        Assert.Equal(1, host.Damage.StoresNow);
        await OrderedNodes.UntilAsync(() => host.Damage.StoresNow == 0, () => "the store is still damaged");
    }

    /// <summary>Those of this test: nodes tell events, too.</summary>
    private static Task<string[]> EventsAsync(NodeRuntime node) => OrderedNodes.ReadAsync(
        node,
        meta => meta.State.Events.Values.Where(entry => entry.Kind is Before or Last)
            .Select(entry => $"{entry.Id} {entry.Kind} {entry.Text.Length}").ToArray());
}
