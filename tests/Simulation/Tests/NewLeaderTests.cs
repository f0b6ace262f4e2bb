using ShardStore.Raft;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class NewLeaderTests
{
    /// <summary>A tick can run between the deciding vote and the group's next round of work.</summary>
    [Fact]
    public void A_leader_is_not_ready_in_the_turn_in_which_it_is_elected()
    {
        var calm = new CalmCluster();
        var group = calm.Cluster.Nodes.Select(node => node.Group(CalmCluster.Shard))
            .First(replica => replica is { Raft.Role: RaftRole.Follower })!;
        var (old, now) = (calm.Leader!.Raft, calm.NodeOf(group).Core!.Hosts.First.NowMicros);
        var message = new Message { Type = MessageType.TimeoutNow, From = old.Self, To = group.Raft.Self };

        group.Raft.Step(message with { Term = old.Term, Context = ulong.MaxValue }, now);
        group.Raft.Persisted(group.Raft.TakeReady(new Ready()).Number);
        group.Raft.Step(message with { Type = MessageType.VoteReply, Term = group.Raft.Term }, now);

        Assert.Equal(RaftRole.Leader, group.Raft.Role);
        Assert.False(group.IsReadyLeader);
    }
}
