using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage.Log;

namespace ShardStore.Simulation.Nodes;

/// <summary>How big a simulated cluster is, and its settings: the real ones, some ten times smaller, so that a few
/// virtual seconds hold elections, checkpoints and snapshots.</summary>
public sealed record ClusterShape(int Nodes, int Replicas, int Shards, AppendLogOptions Log)
{
    /// <summary>Entry bytes in one message; 0 = each entry comes alone, which makes the moments between them long.
    /// </summary>
    public int AppendBytesMax { get; init; } = 256 << 10;

    /// <summary>How many of the nodes, the last ones, are no initial members and join while the cluster runs.</summary>
    public int Joining { get; init; }

    /// <summary>Automatic scaling decides which nodes join, so most of them never do.</summary>
    public bool IsElastic { get; init; }

    /// <summary>How many requests of one connection may be in progress.</summary>
    public int RequestsInFlightMax { get; init; } = 1024;

    /// <summary>The number of loops of every process. By default, it is drawn at each start.</summary>
    public int? Loops { get; init; }

    /// <inheritdoc cref="RaftOptions.HasLeases"/>
    public bool HasLeases { get; init; }

    /// <inheritdoc cref="RunPlan.IsEncrypted"/>
    public bool IsEncrypted { get; init; }

    public PipelineOrder PipelineOrder { get; init; } = PipelineOrder.Strict;

    /// <summary>A pause also stops the node's clocks, which no lease survives.</summary>
    public bool StopsClocks { get; init; }

    /// <summary>A letter for each node. By default, the nodes are in three zones in turn.</summary>
    public string? Zones { get; init; }

    public string ZoneOf(int node) => Zones?[node - 1].ToString() ?? RecordOf(node).Zone;

    public int InitialNodes => Nodes - Joining;

    public const string ClusterId = "simulated";
    public const int ElectionMs = 400;

    public static ClusterShape Draw(Random random)
    {
        var nodes = random.Next(5) switch { 0 => 3, < 3 => 4, _ => 5 };
        return new ClusterShape(nodes, 3, random.Next(2, 5), new AppendLogOptions
        {
            SegmentBytes = random.Next(4, 33) << 10,
            CacheBytesMax = random.Next(3) == 0 ? 2 << 10 : 1 << 20,
            CleanBytesMax = 8 << 10,
        })
        {
            AppendBytesMax = random.Next(2) == 0 ? 0 : 256 << 10,
        };
    }

    public ReplicaHostOptions OptionsOf(int node, ulong seed) => new()
    {
        Node = node,
        Seed = seed,
        TickMs = 10,
        RestMs = 300,
        CheckpointBytes = 16 << 10,
        CheckpointEntries = 40,
        LogTailEntries = 12,
        LogTailBytes = 4 << 10,
        LogHeldBytes = 64 << 10,
        IdleMs = 500,
        HoldMsMax = 1_000,
        ProposalMsMax = 3_000,
        // Half of the processes apply nearly everything in the background.
        SlowEntryBytes = seed % 2 == 0 ? 40 : 1 << 20,
        IntentPartBytes = seed % 4 < 2 ? 512 : 4 << 20,
        // A shard has only a few records, and its copy should still take several slices.
        CopySliceKeys = 1 + (int)(seed % 7),
        ScrubBytesPerSecond = 1 << 20,
        ScrubPassBytesMin = 512 << 10,
        Raft = new RaftOptions
        {
            ElectionTimeoutMs = ElectionMs,
            HeartbeatMs = 50,
            PromiseMs = 200,
            HasLeases = HasLeases,
            MaxAppendBytes = AppendBytesMax,
            MaxUnsyncedBytes = seed % 5 < 2 ? 30 : 512 << 10,
            Quiesce = true,
            // A third of the processes sleep so readily that faults meet sleeping groups while the clients run.
            QuiesceAfterHeartbeats = seed % 3 == 0 ? 1 : 9,
        },
    };

    public static MigrationTiming Pace => new()
    {
        PollMs = 30,
        LagEntriesMax = 10,
        ReadStepMs = 60,
        StageSecondsMax = 8,
        StrayMs = 500,
    };

    /// <param name="node">Its number.</param>
    /// <param name="move">How often it has come back under another address.</param>
    public static NodeRecord RecordOf(int node, int move = 0) => new(
        node, $"n{node}", BootstrapLayout.HexIdOf(ClusterId, $"n{node}"), "sim", 7000 + (100 * move) + node,
        7100 + node, 8000 + node, $"z{node % 3}", 1, Draining: false);

    /// <summary>The node that has, or had, a client port.</summary>
    public static int NodeAt(int port) => port % 100;
}
