using ShardStore.Balancer;
using ShardStore.Balancer.Learning;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>Which forecasters the predictive balancer has.</summary>
internal enum ForecasterChoice
{
    All = 1,
    /// <summary>Those that cost next to nothing: last value, seasonal naive, recent means, and their mix.</summary>
    Baselines = 2,
}

/// <summary>What `simulate` is asked for.</summary>
internal sealed record SimulateOptions
{
    private const int ShardsPerNode = 4;
    private const int UsualNodesMax = 8;

    /// <summary>A folder with traces, or one trace; null: scenarios.</summary>
    public string? TracePath { get; init; }

    public IReadOnlyList<string> Only { get; init; } = [];

    public IReadOnlyList<Scenario> Scenarios { get; init; } = [];

    public required IReadOnlyList<SimulatedStrategy> Strategies { get; init; }

    /// <summary>What predictive works with.</summary>
    public PredictiveParts Parts { get; init; } = PredictiveParts.All;

    /// <summary>Of every cluster but for its nodes, which <see cref="RulesFor"/> adds.</summary>
    public required ClusterRules Rules { get; init; }

    /// <summary>Null: as many as the shards of a load ask for.</summary>
    public int? Nodes { get; init; }

    public required BalancingPolicy Policy { get; init; }

    /// <summary>Of generated loads.</summary>
    public required int Shards { get; init; }

    /// <summary>Scored at most; null: all of a trace, one of a scenario.</summary>
    public int? Days { get; init; }

    /// <summary>What a point of a trace stands for. Unit: seconds. Null: what the trace says, within bounds.</summary>
    public int? StepSeconds { get; init; }

    /// <summary>About so long; a step is a whole number of ticks. Unit: seconds.</summary>
    public required int TickSeconds { get; init; }

    public required IReadOnlyList<int> Seeds { get; init; }

    public ForecasterChoice Forecasters { get; init; } = ForecasterChoice.All;

    /// <summary>Null: the model that was built with this program.</summary>
    public string? ModelPath { get; init; }

    /// <summary>What the agent of the learned balancer knows at the start, if anything.</summary>
    public LearningState? Agent { get; init; }

    /// <summary>Remarks on the options, for the report.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Loads at once.</summary>
    public int Threads { get; init; } = 1;

    public bool AsJson { get; init; }

    /// <summary>Reads each trace as the total demand of a cluster.</summary>
    public bool SumsColumns { get; init; }

    /// <summary>Where the report goes; null: nowhere.</summary>
    public string? HtmlPath { get; init; }

    /// <summary>Of clusters for that many shards. With fewer than about four a node there is little to balance with:
    /// one of them fills its node, wherever it lies. And a replica needs a node to go to that has none.</summary>
    public ClusterRules RulesFor(int shards)
    {
        var usual = Math.Min((shards + ShardsPerNode - 1) / ShardsPerNode, UsualNodesMax);
        return Rules with { Nodes = Nodes ?? Math.Max(usual, Math.Max(Rules.Replicas + 1, Rules.Zones)) };
    }
}
