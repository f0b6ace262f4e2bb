namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/nodes/{name}/can-stop: whether every group keeps its majority if the node stops now.</summary>
public sealed record CanStopView
{
    public required string Node { get; init; }
    public required bool CanStop { get; init; }

    /// <summary>How many shards would be left without a majority.</summary>
    public required int ShardsAtRisk { get; init; }

    /// <summary>The first ten reasons against stopping the node.</summary>
    public required IReadOnlyList<string> Reasons { get; init; }
}
