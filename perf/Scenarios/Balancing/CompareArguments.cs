
namespace ShardStore.Scenarios.Balancing;

/// <summary>What is compared, on what.</summary>
internal sealed record CompareArguments
{
    private const int SeriesLeast = 16;

    public required int Nodes { get; init; }

    /// <summary>0 leaves the shards and their splits to the cluster.</summary>
    public required int Shards { get; init; }

    public required int Rounds { get; init; }

    /// <summary>Of the replay that counts. Unit: seconds.</summary>
    public required int Seconds { get; init; }

    /// <summary>Of each node.</summary>
    public required double CapacityCores { get; init; }

    public required int Seed { get; init; }

    /// <summary>If empty, days are generated.</summary>
    public required string Trace { get; init; }

    /// <summary>If null, it is measured first.</summary>
    public NodeCost? KnownCost { get; init; }

    /// <summary>How many series of the trace are replayed, each on an equal range of slots.</summary>
    public int Series => Shards > 0 ? Shards : (SeriesLeast + Nodes - 1) / Nodes * Nodes;
}
