namespace ShardStore.Balancer;

/// <summary>What the average request to a shard is like.</summary>
/// <param name="WriteShare">The fraction of the requests that write.</param>
/// <param name="Bytes">The bytes of a request and its reply.</param>
/// <param name="WrittenBytes">The part of those that every replica receives and stores.</param>
public readonly record struct RequestMix(double WriteShare, double Bytes, double WrittenBytes)
{
    /// <summary>The CPU time to receive or send a byte: a quarter of a core at 100 MB/s.</summary>
    private const double CpuSecondsPerByte = 2.5e-9;

    /// <summary>An idle shard counts as reading and writing equally, without any bytes.</summary>
    public static RequestMix Of(ShardDemand demand, double writtenBytesPerSecond)
    {
        var ops = demand.OpsPerSecond;
        return new RequestMix(
            ops == 0 ? 0.5 : demand.WritesPerSecond / ops, demand.BytesPerSecond / Math.Max(1, ops),
            writtenBytesPerSecond / Math.Max(1, ops));
    }

    /// <summary>From the rates in a shard's history. If it receives any writes, all incoming bytes count as written.
    /// </summary>
    public static RequestMix Of(double reads, double writes, double bytesIn, double bytesOut) =>
        Of(new ShardDemand(reads, writes, bytesIn + bytesOut), writes > 0 ? bytesIn : 0);

    public ShardDemand Demand(double ops) => new(ops * (1 - WriteShare), ops * WriteShare, ops * Bytes);

    /// <summary>A demand in a unit that compares different mixes. Only its ratios are used, to carry a cost that was
    /// measured under one mix over to another. It uses the prior, because a fit knows little about the kind of request
    /// that is rare at the moment.</summary>
    internal static double WorkOf(ShardDemand demand) =>
        CostModel.Prior.LeaderCores(demand) + (CpuSecondsPerByte * demand.BytesPerSecond);
}
