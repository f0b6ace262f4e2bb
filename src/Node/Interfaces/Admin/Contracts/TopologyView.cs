namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/topology: the zones, and what has been measured between them.</summary>
/// <param name="Zones">Ordered by region and name.</param>
/// <param name="Links">Ordered by their zones. A link from a zone to itself connects two of its nodes.</param>
/// <param name="LossTolerance">Null while some group has no majority.</param>
public sealed record TopologyView(
    IReadOnlyList<TopologyZoneView> Zones, IReadOnlyList<ZoneLinkView> Links, LossToleranceView? LossTolerance = null);

public sealed record TopologyZoneView
{
    public required string Zone { get; init; }

    /// <summary>Null if the zone has none.</summary>
    public string? Region { get; init; }

    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>The number of its nodes that vote in the metadata group.</summary>
    public required int MetadataVotes { get; init; }

    /// <summary>The number of shards that are led in the zone.</summary>
    public required int Leaders { get; init; }

    public required int Replicas { get; init; }
}

/// <summary>One direction between two zones. The traffic is that of the last ten seconds or so.</summary>
public sealed record ZoneLinkView
{
    public required string From { get; init; }
    public required string To { get; init; }

    /// <summary>The shortest of about the last minute. Null until one has been measured.</summary>
    public double? RoundTripMs { get; init; }

    /// <summary>The highest rate that copies have reached, which is a lower bound. Null before the first.</summary>
    public long? BandwidthBytesPerSecond { get; init; }

    public required long ReplicationBytesPerSecond { get; init; }
    public required long ForwardingBytesPerSecond { get; init; }
    public required long CopyBytesPerSecond { get; init; }
    public required long OtherBytesPerSecond { get; init; }
}
