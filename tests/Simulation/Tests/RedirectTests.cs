using ShardStore.Node.Shards.Requests;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class RedirectTests
{
    private const int NodeWithoutReplica = 4;
    private readonly CalmCluster _calm = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_a_majority_no_node_redirects_to_the_dead_leader(bool isAsleep)
    {
        if (isAsleep)
            _calm.WaitUntil(() => _calm.Leader!.Raft.IsAsleep);
        else
            Assert.Equal("+OK", Call(_calm.NodeOf(_calm.Leader!), "SET b v"));
        var (leader, follower, survivor) = Replicas();
        leader.Crash(losesPower: false, "test");
        follower.Crash(losesPower: false, "test");
        foreach (var node in new[] { survivor, _calm.Cluster.Node(NodeWithoutReplica) })
        {
            Assert.Equal($"-{RequestOutcome.Unavailable.ErrorText()}", Call(node, "GET b"));
            Assert.Equal($"-{RequestOutcome.Unavailable.ErrorText()}", Call(node, "SET b w"));
        }
    }

    [Fact]
    public void A_node_without_a_replica_names_a_live_one_when_it_cannot_learn_the_new_leader()
    {
        var (leader, follower, other) = Replicas();
        foreach (var node in _calm.Cluster.Nodes)
            _calm.Cluster.Network.Mute.Add((node.Number, 0));
        leader.Crash(losesPower: false, "test");
        var reply = Call(_calm.Cluster.Node(NodeWithoutReplica), "GET b");
        Assert.Matches($"^-MOVED 3300 sim:700[{follower.Number}{other.Number}]$", reply);
    }

    [Fact]
    public void A_command_for_all_keys_follows_a_shard_that_has_just_left_the_node()
    {
        var ((leader, follower, _), group) = (Replicas(), _calm.Leader!);
        Assert.Equal("+OK", Call(leader, "SET b v"));
        leader.OnLoopOf(CalmCluster.Shard, host =>
        {
            group.Raft.TransferLeadership(follower.Group(CalmCluster.Shard)!.Raft.Self, host.NowMicros);
            host.MarkDirty(group);
        });
        _calm.WaitUntil(() => follower.Group(CalmCluster.Shard)!.IsReadyLeader);

        Assert.Equal(("+OK", ":0"), (Call(leader, "FLUSHALL"), Call(follower, "EXISTS b")));
    }

    private (SimulatedNode Leader, SimulatedNode Follower, SimulatedNode Other) Replicas()
    {
        var leader = _calm.NodeOf(_calm.Leader!);
        var others = _calm.Cluster.Nodes.Where(node => node != leader && node.Number != NodeWithoutReplica).ToArray();
        return (leader, others[0], others[1]);
    }

    private string Call(SimulatedNode node, string line)
    {
        var client = new ShardConnection(node);
        var replies = client.Send(line);
        _calm.WaitUntil(() => client.IsIdle);
        return replies[0];
    }
}
