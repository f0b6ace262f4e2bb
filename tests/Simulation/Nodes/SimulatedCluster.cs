using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Nodes;

/// <summary>All nodes of a run and the network between them.</summary>
public sealed class SimulatedCluster
{
    private readonly SimulatedNode[] _nodes;

    public SimulatedCluster(SimulatedWorld world, ClusterShape shape)
    {
        World = world;
        Shape = shape;
        Network = new SimulatedNetwork(world, shape.Nodes);
        _nodes = [.. Enumerable.Range(1, shape.Nodes).Select(n => new SimulatedNode(world, Network, shape, n))];
        Network.IsAlive = number => Node(number).IsAlive;
        foreach (var node in _nodes)
            node.InboxOf = number => Node(number).Inbox;
    }

    public SimulatedWorld World { get; }
    public ClusterShape Shape { get; }
    public SimulatedNetwork Network { get; }

    /// <summary>Wall clocks are off by any amount now and then. Else they show true time.</summary>
    public bool WallClocksJump { get; set; }

    /// <summary>Nodes reach maxmemory now and then, and evict keys that have a TTL.</summary>
    public bool Evicts { get; set; }

    /// <summary>Share of requests whose client is cut off before the answer, while the node goes on.</summary>
    public double ReplyLoss { get; set; }

    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    public SimulatedNode Node(int number) => _nodes[number - 1];

    /// <summary>A clock that has stood still is wrong afterward, so it stops only in runs that expect wrong clocks.
    /// </summary>
    public void Pause(SimulatedNode node, long micros)
    {
        var stopsClocks = Shape.StopsClocks && WallClocksJump && node.IsAlive;
        World.Note($"node {node.Number} is stopped for {micros / 1000} ms{(stopsClocks ? ", with its clocks" : "")}");
        if (!stopsClocks)
        {
            node.Pause(micros);
            return;
        }
        World.Counters.Count("fault: clocks stopped");
        node.Clock.Freeze(micros);
    }

    /// <summary>Must be called before any time has passed, so that no other node ever hears of it.</summary>
    public SimulatedNode LoseInitialNode()
    {
        var node = Node(World.Random.Next(1, 4));
        node.Retire("it never starts");
        World.Counters.Count("fault: initial node never starts");
        return node;
    }

    public int RandomNode() => Shape.IsElastic
        ? Present.ElementAt(World.Random.Next(Present.Count())).Number
        : World.Random.Next(1, Shape.Nodes + 1);

    /// <summary>The machines that run, or will run again.</summary>
    public IEnumerable<SimulatedNode> Present => _nodes.Where(node => !node.IsAbsent);

    public IEnumerable<SimulatedNode> Alive => _nodes.Where(node => node.IsAlive);
}
