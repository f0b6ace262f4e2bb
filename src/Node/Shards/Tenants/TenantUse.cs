using System.Collections.Immutable;

namespace ShardStore.Node.Shards.Tenants;

/// <summary>What a node knows about the use of the whole cluster by its tenants.</summary>
/// <param name="Totals">The means of the last second by tenant id, or none if they are outdated.</param>
/// <param name="Shards">Where the units went. Only the controller knows it.</param>
public sealed record TenantUse(IReadOnlyDictionary<int, TenantTotals> Totals, ImmutableArray<TenantShardRow> Shards)
{
    public static TenantUse None { get; } = new(ImmutableDictionary<int, TenantTotals>.Empty, []);

    /// <summary>This node's own tenants, with their meters.</summary>
    public ImmutableArray<Tenant> Local { get; init; } = [];
}

/// <summary>The units per second that a tenant has sent to a shard. Shard 0 stands for all that are not listed.
/// </summary>
public readonly record struct TenantShardRow(int Shard, int Tenant, float Units);
