using System.Text.Json.Serialization;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/nodes: one member.</summary>
public sealed record NodeView
{
    public required int Number { get; init; }
    public required string Name { get; init; }

    /// <summary>The 40-digit id that Redis Cluster clients see.</summary>
    public required string HexId { get; init; }

    public required string Host { get; init; }
    public required int Port { get; init; }

    /// <summary>Where other nodes reach it.</summary>
    public string PeerHost { get => field ?? ""; init; }

    public required int PeerPort { get; init; }
    public required int AdminPort { get; init; }
    public required string Zone { get; init; }

    /// <summary>The region of its zone, or null if it has none.</summary>
    public string? Region { get; init; }

    public required double CapacityCores { get; init; }

    /// <summary>active, draining, removed; "down" when no sample came for too long.</summary>
    public required string State { get; init; }

    /// <summary>When the node's maintenance ends; null unless it is in maintenance.</summary>
    public long? MaintenanceUntilUnixMs { get; init; }

    /// <summary>Why the node's drain cannot finish until the operator acts; null if it can, or there is none.</summary>
    public string? DrainProblem { get; init; }

    public required bool IsMetaLeader { get; init; }
    public required int ShardsLed { get; init; }
    public required int ReplicasHeld { get; init; }

    /// <summary>Null until the first sample of this node arrived.</summary>
    public UtilizationView? Utilization { get; init; }

    /// <summary>Utilization blocks of this node received inside consensus frames since the answering node started.
    /// 0 for itself.</summary>
    public required long InConsensusFrames { get; init; }
}

/// <summary>POST /api/v1/nodes/{name}/maintenance: how long the maintenance lasts. The body is optional.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MaintenanceRequest(int Minutes = MaintenanceRequest.MinutesDefault)
{
    public const int MinutesDefault = 30;

    /// <summary>One week.</summary>
    public const int MinutesMax = 10_080;
}
