namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/keys/hot: the most requested keys of the cluster, the hottest first.</summary>
public sealed record HotKeysView
{
    /// <summary>The rates are averages over this time.</summary>
    public required int WindowSeconds { get; init; }

    /// <summary>A key that several nodes serve has one row for each of them.</summary>
    public required IReadOnlyList<HotKeyView> Keys { get; init; }

    /// <summary>Nodes whose keys are missing, because they are down or did not respond.</summary>
    public required IReadOnlyList<string> MissingNodes { get; init; }
}

/// <summary>The load that one key causes on one node, estimated from a sample of its requests.</summary>
public sealed record HotKeyView
{
    /// <summary>The name of the key and where it belongs.</summary>
    public required KeyView Key { get; init; }

    /// <summary>The node that serves the key.</summary>
    public required string Node { get; init; }

    /// <summary>The rate of commands that only read the key.</summary>
    public required double ReadsPerSecond { get; init; }

    /// <summary>The rate of write commands that name the key.</summary>
    public required double WritesPerSecond { get; init; }

    /// <summary>The key's fraction of all requests to the node.</summary>
    public required double Share { get; init; }
}

/// <summary>GET /api/v1/keys/big: the biggest keys of the cluster, the biggest first.</summary>
public sealed record BigKeysView
{
    /// <summary>The biggest keys that the finished scans have found.</summary>
    public required IReadOnlyList<BigKeyView> Keys { get; init; }

    /// <summary>Nodes that are still scanning their shards. Repeat the request to include their keys.</summary>
    public required IReadOnlyList<string> ScanningNodes { get; init; }

    /// <summary>Nodes whose keys are missing, because they are down or did not respond.</summary>
    public required IReadOnlyList<string> MissingNodes { get; init; }
}

public sealed record BigKeyView
{
    /// <summary>The name of the key and where it belongs.</summary>
    public required KeyView Key { get; init; }

    /// <summary>The node that serves the key.</summary>
    public required string Node { get; init; }

    /// <summary>The size of the name and the value together.</summary>
    public required long Bytes { get; init; }
}

public sealed record KeyView
{
    /// <summary>Absent if the user may not read the key. A backslash is doubled, and bytes that are not visible text
    /// are written as \xNN.</summary>
    public string? Name { get; init; }

    /// <summary>The name shows only the first 256 bytes of the key.</summary>
    public required bool IsTruncated { get; init; }

    /// <summary>The hash slot of the key.</summary>
    public required int Slot { get; init; }

    /// <summary>The shard that holds the slot.</summary>
    public required int Shard { get; init; }
}
