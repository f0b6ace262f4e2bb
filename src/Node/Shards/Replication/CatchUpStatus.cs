namespace ShardStore.Node.Shards.Replication;

/// <summary>What keeps a copy from being faster. The values are on the wire: never renumber.</summary>
public enum CopyLimit
{
    /// <summary>The network or the destination, which the sender cannot distinguish.</summary>
    Destination = 0,
    Source = 1,
    Policy = 2,
    Clients = 3,
    Verification = 4,
    Interruption = 5,
}

/// <summary>The progress of a follower that is far behind its leader. Bytes are counted before compression.</summary>
public sealed record CatchUpStatus
{
    /// <summary>Rises with every byte that is received, verified or applied for the first time.</summary>
    public long Progress { get; init; }

    public double BytesPerSecond { get; init; }

    public double WrittenBytesPerSecond { get; init; }

    /// <summary>Null while the writes are faster than the copy.</summary>
    public double? SecondsLeft { get; init; }

    public CopyLimit Limit { get; init; }

    public bool SlowsWriters { get; init; }

    /// <summary>The follower will never catch up, so its move must end.</summary>
    public bool IsOutpaced { get; init; }

    public string DescribeLimit() => Limit switch
    {
        CopyLimit.Source => "the source's CPU or disk",
        CopyLimit.Policy => "the policy's limits.bytesPerSecondMax",
        CopyLimit.Clients => "the latency of clients",
        CopyLimit.Verification => "the verification of the copy",
        CopyLimit.Interruption => "an unreachable destination",
        _ => "the network or the destination",
    };

    public string DescribeRates() =>
        $"the shard is written at {Rate(WrittenBytesPerSecond)} and copied at {Rate(BytesPerSecond)}";

    private static string Rate(double bytes) => FormattableString.Invariant($"{bytes / 1e6:0.0#} MB/s");
}
