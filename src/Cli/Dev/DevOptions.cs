using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using ShardStore.Balancer;
using ShardStore.Node;

namespace ShardStore.Cli.Dev;

/// <summary>A whole cluster on this machine: the `dev` verb. Node i listens on Port + i - 1 and serves its admin API on
/// AdminPort + i - 1; peers talk on Port + 100 + i - 1.</summary>
public sealed record DevOptions
{
    public const int NodesMax = 32;

    public required int Nodes { get; init; }
    public required int? Shards { get; init; }
    public required int Replicas { get; init; }

    /// <summary>Null: a fresh temporary folder, deleted at the end.</summary>
    public string? Dir { get; init; }

    public ControlPlaneKind ControlPlane { get; init; } = ControlPlaneKind.DotNext;

    public required int Port { get; init; }
    public required int AdminPort { get; init; }

    /// <summary>In the order of the nodes. Later nodes may have none.</summary>
    public IReadOnlyList<int> StandalonePorts { get; init; } = [];

    /// <summary>One process a node instead of all in this one: what is measured and killed is then real.</summary>
    public required bool Processes { get; init; }

    public required BalancerMode Balancer { get; init; }
    public required int ForecastStepSeconds { get; init; }
    public required int ForecastSeasonSteps { get; init; }

    /// <summary>Of each node.</summary>
    public required double CapacityCores { get; init; }

    /// <summary>Of each node.</summary>
    public int Loops { get; init; } = 1;

    /// <summary>Of each node.</summary>
    public required int MemoryMb { get; init; }

    public required int ElectionMs { get; init; }
    public required int HeartbeatMs { get; init; }
    public required int CheckpointMb { get; init; }

    /// <summary>Holds the password of the default user; null: none is needed.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>All ports speak TLS, with certificates from the cluster's own folder.</summary>
    public bool Tls { get; init; }

    /// <summary>Null: warnings, or the default of `node` with one process for each node.</summary>
    public LogLevel? LogLevel { get; init; }

    /// <summary>Initial values of CONFIG SET parameters, by name.</summary>
    public IReadOnlyDictionary<string, string> Parameters { get; init; } = ImmutableDictionary<string, string>.Empty;

    public SettingDemands Demands { get; init; } = new();
}
