using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Simulation.Checks;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Four founded nodes without faults or clients, for tests that play one scene. Shard 1 is on nodes 1 to 3.
/// </summary>
public sealed class CalmCluster
{
    public const int Shard = 1;
    private const long WaitMicrosMax = 20_000_000;
    private readonly Convergence _convergence;

    public CalmCluster(
        int replicas = 3, int? loops = null, string? zones = null, Action<SimulatedCluster>? equip = null,
        Func<ClusterShape, ClusterShape>? configure = null)
    {
        var drawn = ClusterShape.Draw(World.Random);
        var shape = drawn with { Nodes = 4, Shards = 2, Replicas = replicas, Loops = loops, Zones = zones };
        Cluster = new SimulatedCluster(World, configure?.Invoke(shape) ?? shape);
        _convergence = new Convergence(Cluster);
        equip?.Invoke(Cluster);
        foreach (var node in Cluster.Nodes)
            node.Start();
        WaitUntil(() => IsAtRest && Leader is not null && Cluster.Nodes.All(node => node.IsServing));
    }

    public SimulatedWorld World { get; } = new(5);

    public SimulatedCluster Cluster { get; }

    public bool IsAtRest => _convergence.Missing() is null;

    /// <summary>The shard's leader.</summary>
    public ReplicaGroup? Leader => Cluster.Nodes.Select(node => node.Group(Shard))
        .FirstOrDefault(group => group is { IsReadyLeader: true });

    public SimulatedNode NodeOf(ReplicaGroup group) => Cluster.Node(ReplicaHost.NodeOf(group.Raft.Self));

    public void MoveLeader(ulong shard, SimulatedNode to) => WaitUntil(() =>
    {
        var leader = Cluster.Nodes.Select(node => node.Group(shard)).FirstOrDefault(
            group => group is { IsReadyLeader: true, Raft.IsTransferring: false });
        if (leader is not null && NodeOf(leader) != to)
        {
            NodeOf(leader).OnLoopOf(shard, host =>
            {
                leader.Raft.TransferLeadership(to.Group(shard)!.Raft.Self, host.NowMicros);
                host.MarkDirty(leader);
            });
        }
        return to.Group(shard)!.IsReadyLeader;
    });

    public void Run(long micros) => World.Events.RunUntil(World.NowMicros + micros);

    public void WaitUntil(Func<bool> isSo)
    {
        var deadline = World.NowMicros + WaitMicrosMax;
        while (!isSo())
        {
            Assert.True(World.NowMicros < deadline, $"not so after {WaitMicrosMax / 1_000_000} virtual seconds");
            Run(10_000);
        }
    }
}
