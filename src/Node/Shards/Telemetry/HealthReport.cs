namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What a running node has stopped making progress with. The values are sent to other nodes.</summary>
public enum StallCause : byte
{
    None = 0,
    Disk = 1,
    Metadata = 2,
}

/// <summary>The part of a sample that shows whether a node which still responds also works.</summary>
public readonly record struct HealthReport(StallCause Stall, uint StalledMs)
{
    /// <summary>How far the controller has applied the metadata. It is 0 on the other nodes.</summary>
    public ulong ControllerPosition { get; init; }

    /// <summary>How many nodes this one reaches only through a relay.</summary>
    public int RelayedCount { get; init; }

    /// <summary>The lowest number among them.</summary>
    public int RelayedPeer { get; init; }

    /// <summary>How many replicas the node has not opened yet since it started.</summary>
    public int UnopenedCount { get; init; }

    /// <summary>Completes a sentence whose subject is the node. It is null unless the node has stalled.</summary>
    public string? Problem => Stall switch
    {
        StallCause.None => null,
        StallCause.Disk => "has been unable to write to its disk",
        _ => "has been unable to apply the cluster metadata",
    };
}
