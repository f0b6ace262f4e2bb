using ShardStore.Engine;
using ShardStore.Simulation.Clients;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class ChangeDeliveryTests
{
    /// <summary>Each push waits for the writes before it, so one transaction would be the faster way to run these.
    /// </summary>
    [Fact]
    public void Each_write_of_a_pipeline_that_alternates_between_shards_has_its_own_entry()
    {
        var calm = new CalmCluster();
        var (node, key) = (calm.Cluster.Node(1), $"counted-{calm.World.Seed}-0");
        var queue = Enumerable.Range(0, 99).Select(i => $"q{i}").First(each => node.ShardOf(each) != node.ShardOf(key));
        var plan = new ChangePlan(calm.Cluster) { Definition = new("c") { Match = "counted-*", HasValues = true } };
        plan.Start();
        calm.WaitUntil(() => plan.IsCapturing);
        plan.Stopping = true;
        calm.Run(1_000_000);

        var connection = new ClientConnection(node, isStandalone: true);
        for (var i = 0; i < 20; i++)
        {
            connection.Send(i % 2 == 0 ? ["INCR", key] : ["RPUSH", queue, "job"],
                reply => Assert.False(reply!.Value.IsError, $"{reply}"));
        }
        calm.WaitUntil(() => connection.IsIdle);

        plan.Check();
        Assert.InRange(calm.World.Counters["changes: increments checked"], 10, long.MaxValue);
    }

    [Fact]
    public void Other_shards_accept_all_writes_while_the_stream_has_no_majority_and_a_resync_follows()
    {
        var calm = new CalmCluster();
        var (cluster, survivor) = (calm.Cluster, calm.Cluster.Node(4));
        var name = Enumerable.Range(0, 100).Select(i => $"c{i}")
            .First(each => survivor.ShardOf($"changes:{each}") == CalmCluster.Shard);
        var key = Enumerable.Range(0, 8).Select(i => $"counted-{calm.World.Seed}-{i}")
            .First(each => survivor.ShardOf(each) != CalmCluster.Shard);
        var plan = new ChangePlan(cluster)
        {
            Definition = new ChangeDefinition(name) { Match = "counted-*", HasValues = true, BacklogBytesMax = 4_000 },
        };
        plan.Start();
        calm.WaitUntil(() => plan.IsCapturing);
        plan.Stopping = true;
        calm.MoveLeader((ulong)survivor.ShardOf(key)!, survivor);
        cluster.Node(1).Crash(losesPower: false, "test");
        cluster.Node(2).Crash(losesPower: false, "test");
        calm.Run(2_000_000);

        var connection = new ClientConnection(survivor, isStandalone: false);
        for (var i = 0; i < 100; i++)
        {
            connection.Send(["INCR", key], reply => Assert.False(reply!.Value.IsError, $"{reply}"));
            calm.WaitUntil(() => connection.IsIdle);
        }
        calm.Run(6_000_000);
        cluster.Node(1).Start();
        cluster.Node(2).Start();
        calm.WaitUntil(() => calm.IsAtRest);
        plan.Check();

        Assert.NotEqual(0, calm.World.Counters["changes: resyncs"]);
    }
}
