using System.Text.Json.Serialization;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/recommendations: the ranked proposals of the controller's last round, then what it does not
/// propose any more: what is being carried out, approved, or vetoed for now. Nodes are given by name.</summary>
public sealed record RecommendationView
{
    /// <summary>Number to approve or veto it by. Null for a moment, until the cluster has given it one.</summary>
    public long? Id { get; init; }

    /// <summary>proposed, approved, vetoed or executing.</summary>
    public required string State { get; init; }

    /// <summary>0 for what is not among the proposals.</summary>
    public required int Rank { get; init; }

    /// <summary>Whether it waits for somebody's approval.</summary>
    public bool NeedsApproval { get; init; }

    /// <summary>When its approval is void.</summary>
    public long? ApprovedUntilUnixMs { get; init; }

    /// <summary>Until when the shard stays.</summary>
    public long? VetoedUntilUnixMs { get; init; }

    /// <summary>The move that carries it out.</summary>
    public long? MigrationId { get; init; }

    public required int Shard { get; init; }
    public required string From { get; init; }
    public required string To { get; init; }

    /// <summary>leaderTransfer, replicaMove, addReplica or removeReplica.</summary>
    public required string Kind { get; init; }

    /// <summary>forecastOverload, overload, drain, maintenance, repair, replicaCount, zoneSpread, slowDisk,
    /// preferredZone, distance, nearClients, usedTogether, evenLeaders, evenReplicas or evenBytes. Null for one that
    /// has not started and is no longer proposed.</summary>
    public string? Cause { get; init; }

    /// <summary>Of a swap the shard whose leadership comes back for it at the same time, and the number of that half.
    /// The two are approved, vetoed and started together, whichever is named. Null: it moves alone.</summary>
    public int? SwappedFor { get; init; }
    public long? SwapId { get; init; }

    /// <summary>0 to 100.</summary>
    public required double Urgency { get; init; }

    /// <summary>What the urgency is made of, in fixed order.</summary>
    public required IReadOnlyList<UrgencyTermView> Terms { get; init; }

    /// <summary>When it is as likely as not that the source is overloaded; null = not within the horizon.</summary>
    public long? BreachUnixMsP50 { get; init; }

    /// <summary>When the chance of it is one that the policy acts on; never after the other.</summary>
    public long? BreachUnixMsAct { get; init; }

    /// <summary>The older name of the same.</summary>
    public long? BreachUnixMsP90 => BreachUnixMsAct;

    public required double MoveSeconds { get; init; }

    /// <summary>Latest start that is still in time.</summary>
    public long? DeadlineUnixMs { get; init; }

    /// <summary>When it is planned to start: the trough before the deadline.</summary>
    public long? ExecuteUnixMs { get; init; }

    public long? ExpiresUnixMs { get; init; }

    /// <summary>The reason in one sentence.</summary>
    public required string Reason { get; init; }

    public required IReadOnlyList<RejectionView> Rejected { get; init; }
    public required long PolicyVersion { get; init; }
}

/// <summary>A named part of the urgency score and its points.</summary>
public sealed record UrgencyTermView(string Name, double Value);

/// <summary>A move that was weighed and not taken.</summary>
public sealed record RejectionView(int Shard, string To, string Code, string Reason);

/// <summary>POST /api/v1/recommendations/{id}/veto: for how long the shard stays, and why, for others to read. A body
/// is optional; a misspelt field is refused, or the shard would stay for another time than was meant.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record VetoRequest(int Minutes = VetoRequest.MinutesDefault, string? Reason = null)
{
    public const int MinutesDefault = 60;

    /// <summary>Unit: characters.</summary>
    public const int ReasonMax = 200;
}
