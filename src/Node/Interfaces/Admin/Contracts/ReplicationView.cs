namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/replication: the health of the shards' replicas.</summary>
public sealed record ReplicationView
{
    /// <summary>The zones, ordered by name.</summary>
    public required IReadOnlyList<ZoneView> Zones { get; init; }

    /// <summary>The number of shards whose leader is missing or did not respond in time.</summary>
    public required int ShardsUnknown { get; init; }
}

public sealed record ZoneView
{
    /// <summary>The name of the zone. It is empty for the nodes that have none.</summary>
    public required string Zone { get; init; }

    /// <summary>The names of the nodes in the zone.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>The names of the nodes in the zone that are down.</summary>
    public required IReadOnlyList<string> NodesDown { get; init; }

    /// <summary>The number of shards that are led in the zone.</summary>
    public required int Leaders { get; init; }

    /// <summary>The number of replicas in the zone, including the leaders.</summary>
    public required int Replicas { get; init; }

    /// <summary>Replicas that have every entry which their leader had applied a moment ago.</summary>
    public required int ReplicasInSync { get; init; }

    /// <summary>Replicas that respond to their leader but are catching up.</summary>
    public required int ReplicasBehind { get; init; }

    /// <summary>Replicas whose node is down or that do not respond to their leader.</summary>
    public required int ReplicasUnreachable { get; init; }

    /// <summary>The largest number of log entries that a replica which is catching up lacks.</summary>
    public required long LagEntriesMax { get; init; }

    /// <summary>Shards with a voter in the zone that would have no majority of voters in sync if the zone failed now.
    /// </summary>
    public required int ShardsAtRisk { get; init; }
}
