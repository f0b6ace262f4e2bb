namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>What the loss of one more node, zone or region would do. Zones and regions count only if the cluster has
/// more than one.</summary>
/// <param name="Summary">The same as a sentence.</param>
/// <param name="Survives">Which of node, zone and region the cluster can lose, whichever one it is.</param>
/// <param name="FatalLosses">The losses that would stop something, nodes first.</param>
public sealed record LossToleranceView(
    string Summary, IReadOnlyList<string> Survives, IReadOnlyList<FatalLossView> FatalLosses);

/// <summary>A node, zone or region without which some Raft group would have no majority.</summary>
/// <param name="Kind">node, zone or region.</param>
/// <param name="Name">Empty for the zones that have no region.</param>
/// <param name="StopsMetadata">Repairs, moves and all other changes of the cluster would stop.</param>
/// <param name="Shards">The number of shards that would stop serving.</param>
public sealed record FatalLossView(string Kind, string Name, bool StopsMetadata, int Shards);
