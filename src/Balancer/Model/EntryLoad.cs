namespace ShardStore.Balancer;

/// <summary>What a node does for its own clients besides leading shards. This work follows the connections, so no move
/// takes it away.</summary>
/// <param name="RequestsPerSecond">The entry rate: all requests on the node's standalone port, and the reads that its
/// followers serve on the cluster port.</param>
public readonly record struct EntryLoad(double RequestsPerSecond)
{
    public double ForwardedPerSecond { get; init; }

    public double FollowerReadsPerSecond { get; init; }

    /// <summary>The requests across shards that the node coordinates.</summary>
    public double TransactionsPerSecond { get; init; }

    /// <summary>The CPU seconds of that work for each request, if <see cref="LoadCalibration"/> knows them.</summary>
    public double? CoresPerRequest { get; init; }

    /// <summary>Null if only the present price is known.</summary>
    public EntryCurve? Curve { get; init; }

    /// <summary>The forecast of the entry rate. Without one, the rate follows the demand of all shards.</summary>
    public QuantileForecast? Forecast { get; init; }
}
