using ShardStore.Balancer;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using Demand = ShardStore.Node.Shards.Telemetry.ShardDemand;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>What a node reports about its own clients and its CPU, and what the controller makes of it.</summary>
public sealed class EntryWorkTests
{
    [Fact]
    public void Follower_reads_of_both_ports_count_but_not_those_of_a_leader_that_has_just_left()
    {
        var counts = default(EntryCounts);
        var sampler = new EntrySampler(() => counts);
        sampler.Sample(new NodeSample(default, [], 1000), led: [1, 2]);
        counts = new EntryCounts(Requests: 1000, Forwarded: 400, FollowerReads: 200, Transactions: 20);

        var work = sampler.Sample(
            new NodeSample(default, [new Demand(1, 900, 0), new Demand(2, 800, 0), new Demand(3, 130, 0)], 3000), [1]);

        Assert.Equal(new EntryWork(Requests: 530, Forwarded: 200, FollowerReads: 130, Transactions: 10), work);
    }

    [Fact]
    public void The_weight_falls_and_the_advice_appears_before_the_daily_peak_of_a_nodes_clients()
    {
        var cluster = new TestCluster();
        var key = new SeriesKey(SeriesKind.Node, 1, LoadMetric.EntryRequestsPerSecond);
        // A season has 60 steps of a minute, and its peak begins ten minutes from now.
        for (var ago = 240; ago > 0; ago--)
            cluster.Loads.Add(key, cluster.WallMs - (ago * 60_000L), ago % 60 is > 40 and <= 50 ? 9000 : 1000);
        for (var second = 0; second < 30; second++)
        {
            cluster.PassSecond(Enumerable.Range(1, TestCluster.Nodes).Select(node => new NodeUtilization(node, 0)
            {
                CpuShare = node == 1 ? 0.2f : 0.1f,
                ErrorsPerSecond = 0,
                Entry = node == 1 ? new EntryWork(1000, 1000, 0, 0) : default(EntryWork),
            }));
        }

        cluster.Decide();

        var view = cluster.ViewOf(1);
        var outlooks = NodeForecastViews.All(new ClusterReading(cluster.SourceOf(1), view), cluster.Round!);
        Assert.InRange(outlooks[0].Current, 0.15, 0.25);
        Assert.InRange(AgentWeight.PercentOf(outlooks[0]), 50, 95);
        Assert.Equal(100, AgentWeight.PercentOf(outlooks[1]));
        Assert.Contains(cluster.Round!.Decision.Advice, advice => advice.Kind == AdviceKind.SpreadClients);
    }

    [Fact]
    public void A_new_controller_knows_the_recorded_speed_of_a_node()
    {
        var cluster = new TestCluster();
        cluster.Loads.Add(new SeriesKey(SeriesKind.Node, 2, LoadMetric.Speed), cluster.WallMs, 0.5);
        cluster.Pass(180, heard: [1, 2, 3, 4]);

        cluster.Decide();

        Assert.Equal([2, 1, 2, 2], cluster.Round!.Snapshot.Nodes.Select(node => Math.Round(node.CapacityCores, 2)));
        Assert.Null(SpeedHistory.Read(cluster.Loads, new NodeId(1)));
    }
}
