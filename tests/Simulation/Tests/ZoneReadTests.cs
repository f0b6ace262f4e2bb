using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Reads on the standalone port of node 4, which has no replica of the shard, but shares a zone with a node
/// that has a follower.</summary>
public sealed class ZoneReadTests
{
    private readonly CalmCluster _calm = new(zones: "abcb");
    private readonly SimulatedNode _neighbor;
    private readonly ClientConnection _reader;

    public ZoneReadTests()
    {
        _neighbor = _calm.Cluster.Node(2);
        _neighbor.Stores!.IsOnDisk = _neighbor.Stores.IsPartlyOnDisk = () => false;
        var (leader, distant) = (_calm.Leader!, _calm.Cluster.Node(1).Group(CalmCluster.Shard)!);
        _calm.NodeOf(leader).OnLoopOf(CalmCluster.Shard, host =>
        {
            leader.Raft.TransferLeadership(distant.Raft.Self, host.NowMicros);
            host.MarkDirty(leader);
        });
        _calm.WaitUntil(() => _calm.Leader == distant && _calm.IsAtRest);
        Assert.Null(_calm.Cluster.Node(4).Group(CalmCluster.Shard));
        _reader = new ClientConnection(_calm.Cluster.Node(4), isStandalone: true);
        Assert.Equal(["OK"], Call("SET b old"));
        _calm.WaitUntil(() => Call("GET b") is ["old"] && Served > 0);
    }

    private long Served => _neighbor.Core!.Gateway.ReplicaReadCount;

    [Fact]
    public void The_neighbor_serves_them_and_the_leader_counts_their_demand()
    {
        var (served, demand) = (Served, _calm.Leader!.Shard!.Meter.Totals().Reads);
        for (var i = 0; i < 50; i++)
            Assert.Equal(["old", "old"], Call("GET b", "GET b"));
        // A late loop can let the group fall asleep, and the reads that wake it are forwarded.
        Assert.InRange(Served - served, 80, 100);
        Assert.InRange(_calm.Leader.Shard.Meter.Totals().Reads - demand, 98, 102);
    }

    [Fact]
    public void A_read_behind_a_write_sees_it()
    {
        for (var i = 0; i < 20; i++)
            Assert.Equal(["OK", $"{i}"], Call($"SET b {i}", "GET b"));
    }

    [Fact]
    public void A_neighbor_that_has_missed_a_write_leaves_the_read_to_the_leader()
    {
        var served = Served;
        _calm.Cluster.Network.Deaf.Add((_neighbor.Number, CalmCluster.Shard));
        Assert.Equal(["OK"], Call("SET b new"));
        Assert.True(_neighbor.Group(CalmCluster.Shard)!.Leased!.ExpectsReadIndex());
        Assert.Equal(["new"], Call("GET b"));
        Assert.Equal(served, Served);
    }

    [Fact]
    public void The_leader_serves_them_when_the_neighbor_has_crashed()
    {
        _neighbor.Crash(losesPower: true, "its machine is lost");
        Assert.Equal(["old"], Call("GET b"));
    }

    private List<string> Call(params string[] lines)
    {
        List<string> replies = [];
        foreach (var line in lines)
            _reader.Send(line.Split(' '), reply => replies.Add(reply?.Text ?? "closed"));
        _calm.WaitUntil(() => _reader.IsIdle);
        return replies;
    }
}
