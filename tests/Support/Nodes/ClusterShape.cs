namespace ShardStore.Tests.Nodes;

/// <summary>How a test wants its cluster.</summary>
internal sealed record ClusterShape
{
    public int Nodes { get; init; } = 3;

    /// <summary>0 leaves the number to the cluster.</summary>
    public int Shards { get; init; } = 12;

    public int Replicas { get; init; } = 3;
    public int MemoryMb { get; init; } = 256;
    public double CapacityCores { get; init; } = 1;
    public double? CapacityCoresOfFirst { get; init; }

    /// <summary>More than a node of one core has by itself, so that all that a client does crosses threads.</summary>
    public int Loops { get; init; } = 2;
    public int CheckpointMb { get; init; } = 64;

    /// <summary>Off, so that nothing moves unless the test moves it.</summary>
    public string Balancer { get; init; } = "off";

    /// <summary>On the real disk instead of memory: for tests of crashes and damage.</summary>
    public bool OnDisk { get; init; }

    /// <summary>Starts each node as a process, for tests of signals, resource use or credentials. Otherwise only nodes
    /// with a wrapper or another program are processes, and the rest run inside the test process.</summary>
    public bool UsesProcesses { get; init; }

    /// <summary>Leaves the memory, the cores, the loops and the balancer to the node.</summary>
    public bool HasDefaults { get; init; }

    public bool HasStandalonePorts { get; init; }

    /// <summary>More options of `node`.</summary>
    public IReadOnlyList<string> More { get; init; } = [];

    /// <summary>More options of one node, by its index.</summary>
    public Func<int, string[]> MoreOf { get; init; } = _ => [];

    /// <summary>Another shardstore.dll for the first start of every node; null is the program under test.</summary>
    public string? FirstProgram { get; init; }

    /// <summary>Words before the command line of every node.</summary>
    public string[] Wrapper { get; init; } = [];

    /// <summary>Words before and behind the command line of the first node alone.</summary>
    public (string[] Before, string[] Behind) OfFirst { get; init; } = ([], []);
}
