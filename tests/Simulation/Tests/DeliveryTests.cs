using ShardStore.Engine;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class DeliveryTests
{
    private const long Second = 1_000_000;
    private const long TimeoutMicros = Deliveries.TimeoutMs * 1_000;

    /// <summary>Its slot is in the first shard.</summary>
    private const string Key = "b";

    private readonly CalmCluster _calm = new();
    private readonly QueueClient _queue;

    public DeliveryTests() => _queue = new QueueClient(_calm.Cluster, Key);

    public static TheoryData<int, int, bool> Outages()
    {
        var outages = new TheoryData<int, int, bool>();
        for (var node = 1; node <= 4; node++)
        {
            outages.Add(node, node % 2 == 0 ? 17 : 25, false);
            outages.Add(node, 25, true);
        }
        return outages;
    }

    [Theory]
    [MemberData(nameof(Outages))]
    public void A_job_is_not_delivered_again_after_an_outage_that_its_node_survives(
        int node, int seconds, bool isCrash)
    {
        // Otherwise, the replicas would still be within the timeout that follows their start.
        _calm.Run(TimeoutMicros);
        var own = _calm.Cluster.Node(node);
        Deliver(own, confirmAfterMicros: Second);
        foreach (var other in _calm.Cluster.Nodes.Where(other => other != own))
        {
            if (isCrash)
                other.Crash(losesPower: false, "test");
            else
                other.Pause(seconds * Second);
        }
        _calm.Run(seconds * Second);
        foreach (var other in _calm.Cluster.Nodes)
            other.Start();
        _queue.Drain(TimeoutMicros + (5 * Second));
        Assert.Equal(1, _queue.DeliveryCount);
    }

    [Fact]
    public void The_timeout_resumes_where_it_stopped_when_the_majority_returns()
    {
        _calm.Run(TimeoutMicros);
        var own = _calm.Cluster.Node(4);
        Deliver(own, confirmAfterMicros: Second);
        own.Crash(losesPower: false, "test");
        _calm.Run(TimeoutMicros / 2);
        _calm.Cluster.Node(1).Pause(30 * Second);
        _calm.Cluster.Node(2).Pause(30 * Second);
        _calm.Run(30 * Second);
        _queue.Drain(5 * Second);
        Assert.Equal(1, _queue.DeliveryCount);
        _queue.Drain(10 * Second);
        Assert.Equal(2, _queue.DeliveryCount);
    }

    [Fact]
    public void A_job_of_a_crashed_leader_returns_soon_after_its_timeout()
    {
        _calm.Run(TimeoutMicros);
        var leader = _calm.NodeOf(_calm.Leader!);
        Deliver(leader, confirmAfterMicros: Second);
        leader.Crash(losesPower: false, "test");
        _queue.Drain(TimeoutMicros + (5 * Second));
        Assert.Equal(2, _queue.DeliveryCount);
    }

    private void Deliver(SimulatedNode node, long confirmAfterMicros)
    {
        _calm.WaitUntil(() => node.Core!.Routing.Map.Level >= CommandLevel.Release12);
        _queue.Push(node);
        _calm.WaitUntil(() => _queue.IsIdle);
        _queue.Pop(node, confirmAfterMicros);
        _calm.WaitUntil(() => _queue.DeliveryCount == 1);
    }
}
