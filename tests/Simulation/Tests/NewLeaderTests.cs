using ShardStore.Node.ClusterState.Metadata;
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

    [Fact]
    public void A_restarted_node_serves_although_a_new_leader_has_shortened_its_metadata_log()
    {
        var calm = new CalmCluster();
        var old = calm.Cluster.Nodes.Single(node => node.Core!.Meta.IsLeader);
        calm.Cluster.Network.Mute.Add((old.Number, 0));
        for (var i = 0; i < 40; i++)
            old.OnLoop(core => core.Meta.Propose(new ReportLeaders([]), _ => { }));
        calm.Run(100_000);
        var lastIndex = old.Group(0)!.Raft.LastIndex;
        old.Crash(losesPower: false, "killed");
        calm.Cluster.Network.Mute.Clear();
        calm.WaitUntil(() => calm.Cluster.Alive.Any(node => node.Core!.Meta.IsLeader));

        old.Start();

        calm.WaitUntil(() => old.IsServing);
        Assert.True(old.Group(0)!.Raft.LastIndex < lastIndex);
    }
}
