using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation;

/// <summary>What one run does.</summary>
public sealed record RunPlan(int Seed)
{
    public bool WithFaults { get; init; } = true;

    /// <summary>Whether shards are split and merged. By default, that happens in two seeds of five.</summary>
    public bool WithReshards { get; init; } = Seed % 5 < 2;

    /// <summary>Whether the controller runs its jobs. They replace the random moves and changes of members.</summary>
    public bool WithJobs { get; init; }

    /// <summary>Whether the cluster starts at the level of the previous release.</summary>
    public bool Upgrades => WithJobs;

    /// <summary>Whether a change stream captures some counters.</summary>
    public bool WithChanges => Seed % 3 != 0;

    /// <summary>Whether the nodes run with read-mode lease, as they do in one seed of four.</summary>
    public bool HasLeases { get; init; } = Seed % 12 is 2 or 7 or 9;

    /// <summary>Whether pauses may stop a node's clocks. By default, they do unless there are leases.</summary>
    public bool? StopsClocks { get; init; }

    public PipelineOrder PipelineOrder => Seed % 7 == 6 ? PipelineOrder.Writes : PipelineOrder.Strict;

    /// <summary>Whether one link after the other is cut, so that the other faults meet relayed connections.</summary>
    public bool CutsLinks => Seed % 20 is 7 or 16 or 17;

    /// <summary>Whether the logs are encrypted.</summary>
    public bool IsEncrypted { get; init; } = Seed % 11 == 7;

    /// <summary>Whether one of the initial nodes never starts.</summary>
    public bool LacksInitialNode => Seed % 20 is 10 or 19;

    /// <inheritdoc cref="Jobs.JobPlan.JudgesHealth"/>
    public bool JudgesHealth => Seed % 4 == 3;

    /// <summary>How long clients and faults go on. Unit: virtual microseconds.</summary>
    public long SafetyMicros { get => field > 0 ? field : WithJobs ? 14_000_000 : 10_000_000; init; }

    /// <summary>The one death of a run without faults.</summary>
    public DiskCut? Cut { get; init; }

    /// <summary>Called for each disk operation of each node: node, number, what it was.</summary>
    public Action<Nodes.SimulatedNode, int, string>? OnDiskOperation { get; init; }

    public TextWriter? Echo { get; init; }
}
