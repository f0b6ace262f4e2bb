using ShardStore.Balancer;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Running;

/// <summary>Scenarios that the <see cref="Runner"/> plays in turns, each on a new cluster.</summary>
internal sealed record Benchmark(string Name, params IReadOnlyList<Scenario> Scenarios)
{
    /// <summary>How often each scenario is played, unless <c>--runs</c> is given.</summary>
    public int Runs { get; init; } = 1;

    /// <summary>Is played once before the others, to find a load that suits this machine.</summary>
    public Scenario? Calibration { get; init; }

    /// <summary>Why it cannot run on this machine, or null.</summary>
    public string? Missing { get; init; }

    /// <summary>Checks the results of all runs together.</summary>
    public Action<Results> Judge { get; init; } = _ => { };
}

/// <summary>A cluster with its data and policy, and the loads, events and measurements that follow.</summary>
/// <param name="Name">Its row in the results.</param>
/// <param name="PlayAsync">Starts the loads, causes the events and records the measurements.</param>
internal sealed record Scenario(string Name, Func<Run, Task> PlayAsync)
{
    /// <summary>Null if the scenario starts servers of its own.</summary>
    public ClusterShape? Cluster { get; init; }

    /// <summary>Runs on the cluster's empty folder, before its nodes start.</summary>
    public Func<LiveCluster, Task>? Prepare { get; init; }

    /// <summary>Describes the keys that are written first.</summary>
    public Func<BenchOptions, BenchOptions>? Keys { get; init; }

    /// <summary>If there are any, the nodes restart with these further options once the keys are written.</summary>
    public string[] LaterOptions { get; init; } = [];

    public BalancingPolicy? Policy { get; init; }

    /// <summary>Keeps the nodes from compiling their code a second time. Otherwise, a node needs twice as much CPU in
    /// its first minute as later, which nothing in its load explains.</summary>
    public bool HasSteadyCode { get; init; }
}
