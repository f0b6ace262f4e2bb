using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Hosting;
using ShardStore.Node.Network.Transport;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>A node without a vote, and a voter that says what the test wants.</summary>
public sealed class DecisionFollowerTests
{
    private const int Removed = 7;
    private const int Voter = 2;

    [LongFact]
    public async Task A_node_that_is_told_of_a_leader_that_was_removed_goes_on_listening()
    {
        await using var nodes = await OrderedNodes.StartAsync(founders: 3, others: 0);
        var opened = new TaskCompletionSource<PeerStream>(TaskCreationOptions.RunContinuationsAsynchronously);
        var streams = StreamsTo(stream => opened.TrySetResult(stream));
        var follower = await OrderedNodes.ReadAsync(nodes[1], _ =>
        {
            var host = nodes[1].Core.Hosts.First;
            var group = host.Group(BootstrapLayout.MetaGroup)!;
            var commands = new DecidedCommands(group, (OrderedMachine)group.Machine, []);
            return new DecisionFollower(host, commands, new StateReplacement(host, group, commands), streams)
            {
                IsNeeded = () => true,
                IsDamaged = () => false,
                Others = () => [Voter],
            };
        });
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var following = follower.RunAsync(stop.Token);
        var voter = (await opened.Task.WaitAsync(stop.Token)).Transport.Output.AsStream();
        foreach (var leader in new[] { Removed, Voter })
        {
            await new DecisionFrame(DecisionKind.Reached, 0, BitConverter.GetBytes(leader))
                .WriteAsync(voter, stop.Token);
            await OrderedNodes.UntilAsync(() => follower.Leader == leader, () => $"it follows {follower.Leader}");
        }
        await stop.CancelAsync();
        await following;
    }

    [LongFact]
    public async Task A_voter_that_was_replaced_while_it_was_down_follows_the_others_when_it_returns()
    {
        await using var nodes = await OrderedNodes.StartAsync(founders: 3, others: 3);
        await nodes.StartAsync(4);
        await nodes.StartAsync(5);
        await UntilVotersAsync(nodes, [1, 2, 3, 4, 5]);
        await nodes.StartAsync(6);
        await OrderedNodes.UntilAsync(() => nodes[5].Core.Meta.Consensus.Members.Voters.Count == 5, () => "no vote");
        await nodes.StopAsync(5);
        await UntilVotersAsync(nodes, [1, 2, 3, 4, 6]);
        await nodes.StartAsync(5);
        await nodes.ChangeAsync(1, _ => new RecordEvent("test", "after the return"));
        await nodes.WaitAppliedAsync();
        var returned = nodes[5].Core.Meta.Consensus;
        await OrderedNodes.UntilAsync(
            () => returned.Members.Voters.Count == 0, () => $"n5 lists {returned.Members.Voters.Count} voters");
        await UntilHeardOnlyThroughControllerAsync(nodes[5], others: [4, 6]);
    }

    /// <summary>Without a vote or a common shard, a node gets no frames from another, but still knows its load.
    /// </summary>
    private static Task UntilHeardOnlyThroughControllerAsync(NodeRuntime node, int[] others) => OrderedNodes.UntilAsync(
        () => others.Any(other => node.Transport.Link(other) is { Connected: true } link
            && node.Clock.MonotonicMicros - link.LastReceivedMicros > 4_000_000
            && node.Telemetry.Node(other)?.AgeMs(node.Clock.MonotonicMicros / 1000) < 3_000),
        () => string.Join('\n', others.Select(other => node.Transport.Link(other))));

    private static Task UntilVotersAsync(OrderedNodes nodes, int[] voters) => OrderedNodes.UntilAsync(
        () => nodes[1].Core.Meta.Consensus.Members.Voters.SequenceEqual(voters),
        () => $"the voters are {string.Join(", ", nodes[1].Core.Meta.Consensus.Members.Voters)}");

    private static PeerStreams StreamsTo(Action<PeerStream> voter)
    {
        var ends = new PeerStreams[2];
        for (var end = 0; end < ends.Length; end++)
        {
            var from = end + 1;
            ends[end] = new PeerStreams((to, bytes) =>
            {
                ends[to - 1].OnBytes(from, bytes);
                return true;
            });
        }
        ends[Voter - 1].Serve(PeerService.Decisions, voter);
        return ends[0];
    }
}
