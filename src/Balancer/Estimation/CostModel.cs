namespace ShardStore.Balancer;

/// <summary>Demand → CPU. Linear on purpose: few samples fit it, and a wrong model fails visibly.
/// Leaders pay for reads and writes, followers for writes, and each node for its <see cref="EntryLoad"/>.
/// Units: CPU seconds an operation, cores.</summary>
public sealed record CostModel
{
    /// <summary>Before anything is measured: 20 µs a read, 50 µs a write, 30 µs a replicated write on a follower.
    /// Deliberately on the dear side; a planning round scales it down where nodes measure less.</summary>
    public static readonly CostModel Prior = new();

    public double ReadCpuSeconds { get; init; } = 20e-6;
    public double WriteCpuSeconds { get; init; } = 50e-6;
    public double FollowerWriteCpuSeconds { get; init; } = 30e-6;

    /// <summary>What the client's node pays for a request that it forwards, in addition to the leader.</summary>
    public double ForwardCpuSeconds { get; init; } = 20e-6;

    public double FollowerReadCpuSeconds { get; init; } = 20e-6;

    /// <summary>The coordination of a request across shards, without the forwarding of its steps.</summary>
    public double TransactionCpuSeconds { get; init; } = 50e-6;

    /// <summary>What each replica pays for a Raft entry, however many writes it holds. The prices of writes already
    /// include their share of it; see <see cref="WriteBatching"/>.</summary>
    public double LogEntryCpuSeconds { get; init; } = 10e-6;

    /// <summary>Null until nodes have reported entries with writes.</summary>
    public double? WritesPerLogEntry { get; init; }

    /// <summary>Cores that a node uses with no demand at all.</summary>
    public double IdleCores { get; init; }

    /// <summary>Effective number of samples behind the fit; 0 = prior.</summary>
    public double SampleWeight { get; init; }

    /// <summary>How far each figure may be off; null while too few samples say.</summary>
    public CostErrors? Errors { get; init; }

    public double LeaderCores(ShardDemand demand) =>
        (demand.LeaderReadsPerSecond * ReadCpuSeconds) + (demand.WritesPerSecond * WriteCpuSeconds);

    public double FollowerCores(ShardDemand demand) => demand.WritesPerSecond * FollowerWriteCpuSeconds;

    public double EntryCores(EntryLoad entry) => (entry.ForwardedPerSecond * ForwardCpuSeconds)
        + (entry.FollowerReadsPerSecond * FollowerReadCpuSeconds)
        + (entry.TransactionsPerSecond * TransactionCpuSeconds);
}
