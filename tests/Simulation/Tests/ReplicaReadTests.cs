using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Reads on the standalone port of a node that has a follower of the shard.</summary>
public sealed class ReplicaReadTests
{
    private readonly CalmCluster _calm = new();
    private readonly SimulatedNode _leader;
    private readonly SimulatedNode _follower;
    private readonly ClientConnection _reader;

    public ReplicaReadTests()
    {
        _leader = _calm.NodeOf(_calm.Leader!);
        _follower = _calm.Cluster.Node((_leader.Number % 3) + 1);
        _follower.Stores!.IsOnDisk = _follower.Stores.IsPartlyOnDisk = () => false;
        _reader = new ClientConnection(_follower, isStandalone: true);
        Assert.Equal("OK", Call(_reader, "SET b old"));
        _calm.WaitUntil(() => Call(_reader, "GET b") == "old" && Served > 0);
    }

    private long Served => _follower.Core!.Gateway.ReplicaReadCount;

    [Fact]
    public void The_follower_serves_them_and_the_leader_counts_their_demand()
    {
        var (served, demand) = (Served, _calm.Leader!.Shard!.Meter.Totals().Reads);
        // A late loop can let the group fall asleep, and the read that wakes it is forwarded.
        var reads = 0;
        for (; reads < 110 && Served < served + 100; reads++)
            Assert.Equal("old", Call(_reader, "GET b"));
        Assert.Equal(served + 100, Served);
        Assert.Equal(demand + reads, _calm.Leader.Shard.Meter.Totals().Reads);
        Assert.Equal(0, _follower.Group(CalmCluster.Shard)!.Shard!.Meter.Totals().Reads);
    }

    [Fact]
    public void A_follower_that_has_missed_a_write_leaves_the_read_to_the_leader()
    {
        var served = Served;
        _calm.Cluster.Network.Deaf.Add((_follower.Number, CalmCluster.Shard));
        Assert.Equal("OK", Call(new ClientConnection(_leader, isStandalone: false), "SET b new"));
        Assert.True(_follower.Group(CalmCluster.Shard)!.Leased!.ExpectsReadIndex());
        Assert.Equal("new", Call(_reader, "GET b"));
        Assert.Equal(served, Served);
    }

    [Fact]
    public void A_leader_that_has_stalled_leaves_the_read_to_its_successor()
    {
        var served = Served;
        _leader.Pause(5_000_000);
        Assert.Equal("old", Call(_reader, "GET b"));
        Assert.Equal(served, Served);
        Assert.Contains(_calm.Cluster.Nodes, node => node != _leader && node.GroupOf("b") is { IsReadyLeader: true });
    }

    private string? Call(ClientConnection connection, string line)
    {
        string? text = null;
        connection.Send(line.Split(' '), reply => text = reply?.Text);
        _calm.WaitUntil(() => connection.IsIdle);
        return text;
    }
}
