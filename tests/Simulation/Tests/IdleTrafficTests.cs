using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>What sleeping shards send, and that sharing their checks hides no failure.</summary>
public sealed class IdleTrafficTests(ITestOutputHelper output)
{
    private const long ElectionMicros = ClusterShape.ElectionMs * 1000L;
    private const long CheckMicros = ElectionMicros / 4;

    /// <summary>A check has two or three messages, and now and then both nodes start one.</summary>
    private const double MessagesPerCheckMax = 3.5;

    private readonly SimulatedWorld _world = new(5);

    [Theory]
    [InlineData(3, 12)]
    [InlineData(8, 8)]
    [SoakRow(30, 48)]
    public void Only_a_leader_and_its_followers_check_each_other_and_one_check_serves_both(int nodes, int shards)
    {
        const int checks = 40;
        var cluster = StartAsleep(nodes, shards, loops: 1);
        var related = Replicas(cluster).Where(group => group.Raft.Role == RaftRole.Follower)
            .Select(group => Pair(ReplicaHost.NodeOf(group.Raft.Self), group.LeaderNode)).ToHashSet();
        var sent = new List<(int, int)>();
        cluster.Network.OnMessage = (from, to, group) => sent.AddRange(group == 0 ? [] : [Pair(from, to)]);

        Run(checks * CheckMicros);

        Assert.Equal(related, sent.ToHashSet());
        output.WriteLine($"{related.Count} pairs send {(double)sent.Count / checks:F1} messages per check");
        Assert.InRange((double)sent.Count / checks / related.Count, 1, MessagesPerCheckMax);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(null)]
    public void A_leader_that_hangs_among_healthy_ones_is_replaced_after_one_round_of_turns(int? loops)
    {
        const int shards = 12;
        var cluster = StartAsleep(nodes: 3, shards, loops);
        var hung = Replicas(cluster).First(group => group.IsReadyLeader);
        cluster.Network.Mute.Add((ReplicaHost.NodeOf(hung.Raft.Self), hung.Id));
        cluster.Network.Deaf.Add((ReplicaHost.NodeOf(hung.Raft.Self), hung.Id));

        Run((shards * CheckMicros) + (3 * ElectionMicros));

        Assert.Contains(Replicas(cluster), group => group.Id == hung.Id && group != hung && group.IsReadyLeader);
    }

    private static (int, int) Pair(int one, int other) => (Math.Min(one, other), Math.Max(one, other));

    private static IEnumerable<ReplicaGroup> Replicas(SimulatedCluster cluster) =>
        cluster.Nodes.SelectMany(node => node.Core!.Hosts.Groups).Where(group => group.Id != 0);

    private void Run(long micros) => _world.Events.RunUntil(_world.NowMicros + micros);

    private SimulatedCluster StartAsleep(int nodes, int shards, int? loops)
    {
        var shape = ClusterShape.Draw(_world.Random) with { Nodes = nodes, Shards = shards, Loops = loops };
        var cluster = new SimulatedCluster(_world, shape);
        foreach (var node in cluster.Nodes)
            node.Start();
        for (; Replicas(cluster).Count(group => group.Raft.IsAsleep) < 3 * shards; Run(ElectionMicros))
            Assert.True(_world.NowMicros < 100 * ElectionMicros, "the shards do not fall asleep");
        // The turns of two nodes are in the same order after one round.
        Run(Math.Min(shards, 12) * CheckMicros);
        return cluster;
    }
}
