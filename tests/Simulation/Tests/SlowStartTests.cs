using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>A node that takes many election timeouts to open each of its stores.</summary>
public sealed class SlowStartTests
{
    private const long OpenMicros = 6_000_000;

    [Fact]
    public void Each_shard_serves_as_soon_as_its_only_replica_is_open()
    {
        var calm = new CalmCluster(replicas: 1);
        var node = calm.NodeOf(calm.Leader!);
        var move = new StartMigration(MoveKind.ReplicaMove, Shard: 2, From: 2, To: node.Number, Reason: "", Urgency: 0);
        calm.Cluster.Nodes.First(each => each.Core!.Meta.IsLeader).OnLoop(core => core.Meta.Propose(move, _ => { }));
        calm.WaitUntil(() => node.Group(2) is { IsReadyLeader: true } && calm.IsAtRest);
        var (first, second) = (KeyIn(node, shard: 1), KeyIn(node, shard: 2));
        Assert.All([first, second], key => Assert.Equal("OK", Call(calm, node, $"SET {key} kept")));

        Restart(calm, node);
        calm.WaitUntil(() => node.IsServing && node.Group(1) is { IsReadyLeader: true });

        Assert.Equal("kept", Call(calm, node, $"GET {first}"));
        Assert.All(
            [$"GET {second}", $"SET {second} lost", "PING"],
            command => Assert.StartsWith("LOADING ", Call(calm, node, command)));
        Assert.Contains("loading:1\r\nloading_loaded_perc:50.00\r\n", Call(calm, node, "INFO persistence"));

        calm.WaitUntil(() => node.Group(2) is not null);
        Assert.Equal(("kept", "PONG"), (Call(calm, node, $"GET {second}"), Call(calm, node, "PING")));
        Assert.Contains("\nloading:0\r\n", Call(calm, node, "INFO persistence"));
    }

    [Fact]
    public void Other_replicas_serve_meanwhile_and_the_unopened_one_is_not_created_again()
    {
        var calm = new CalmCluster();
        var node = calm.NodeOf(calm.Leader!);
        var key = KeyIn(node, CalmCluster.Shard);
        Assert.Equal("OK", Call(calm, node, $"SET {key} before"));
        var applied = calm.Leader!.Raft.AppliedIndex;

        Restart(calm, node);
        calm.WaitUntil(() => node.IsServing && calm.Leader is not null);

        Assert.Equal(("before", "PONG"), (Call(calm, node, $"GETSET {key} after"), Call(calm, node, "PING")));
        Assert.Null(node.Group(CalmCluster.Shard));
        Assert.Contains(node.Core!.Loops, loop => loop.CatchUp.Behind > 0);

        calm.WaitUntil(() => node.Group(CalmCluster.Shard) is not null);
        Assert.True(node.Group(CalmCluster.Shard)!.Raft.LastIndex >= applied);
        calm.WaitUntil(() => calm.IsAtRest);
    }

    private static void Restart(CalmCluster calm, SimulatedNode node)
    {
        node.Crash(losesPower: false, "test");
        node.OpenMicros = () => OpenMicros;
        node.Start();
        calm.Run(10_000);
    }

    private static string KeyIn(SimulatedNode node, int shard) =>
        Enumerable.Range(0, 100).Select(number => $"k{number}").First(key => node.ShardOf(key) == shard);

    private static string Call(CalmCluster calm, SimulatedNode node, string command)
    {
        RespReply? answer = null;
        new ClientConnection(node, isStandalone: true).Send(command.Split(' '), reply => answer = reply);
        calm.WaitUntil(() => answer is not null);
        return answer!.Value.Text;
    }
}
