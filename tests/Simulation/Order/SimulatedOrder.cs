using ShardStore.Node.Coordination.Cluster;
using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Order;

/// <summary>Takes the place of DotNext's Raft, which has threads and clocks of its own: one list of decided commands,
/// and a leader while a majority of the voters runs.</summary>
internal sealed class SimulatedOrder
{
    public static readonly int[] Voters = [1, 2, 3];

    private readonly SimulatedCluster _cluster;
    private readonly Dictionary<int, OrderedConsensus> _nodes = [];

    /// <summary>Must be called before the nodes start.</summary>
    public SimulatedOrder(SimulatedCluster cluster)
    {
        _cluster = cluster;
        foreach (var node in cluster.Nodes)
        {
            node.Equipment.Add(founding => founding with
            {
                OpenOrdered = (host, questions) =>
                {
                    var consensus = _nodes[node.Number] = new OrderedConsensus(this, node, host, founding.NodeCount);
                    return new MetaGroup(node.Number, consensus, consensus.Machine.Inner, questions);
                },
            });
        }
        Elect();
    }

    public List<Decision> Decisions { get; } = [];

    public OrderedConsensus? Leader
    {
        get => field is { IsRunning: true } && Running(Voters).Count() > 1 ? field : null;
        private set;
    }

    /// <summary>The leader must apply this much before it may act.</summary>
    public ulong ElectedAt { get; private set; }

    public ulong Position => Decisions.Count == 0 ? 0 : Decisions[^1].Position;

    public IEnumerable<int> Members => _cluster.Nodes.Select(node => node.Number);

    public IEnumerable<OrderedConsensus> Running(IEnumerable<int> nodes) =>
        nodes.Select(_nodes.GetValueOrDefault).OfType<OrderedConsensus>().Where(node => node.IsRunning);

    /// <summary>Positions have gaps, because DotNext's log also holds entries of its own.</summary>
    public ulong Decide(byte[] command)
    {
        Decisions.Add(new Decision(Position + (ulong)_cluster.World.Random.Next(1, 3), command));
        return Position;
    }

    private void Elect()
    {
        if (Leader is null && Running(Voters).ToArray() is { Length: > 1 } voters)
            (Leader, ElectedAt) = (voters[_cluster.World.Random.Next(voters.Length)], Position);
        _cluster.World.Events.After(200_000, Elect);
    }
}

internal sealed record Decision(ulong Position, byte[] Command);
