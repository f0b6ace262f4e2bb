using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Tests.Admin;

/// <summary>What the nodes of a <see cref="TestCluster"/> report about their tenants.</summary>
internal sealed class TestTenants
{
    private readonly TenantRegistry _registry = new();
    private readonly Dictionary<int, TenantTotals> _totals = [];
    private PolicyRecord? _policy;

    public List<TenantShardRow> Shards { get; } = [];

    public void Report(string name, float served, float deferred = 0, long bytes = 0) =>
        _totals[TenantRules.IdOf(name)] = new(new(served, deferred, 0, deferred > 0 ? 1 : 0, 800), default, bytes, 4);

    public TenantUse Under(PolicyRecord? policy)
    {
        if (!ReferenceEquals(policy, _policy))
            _registry.Update(PolicyDocument.TenantsOf((_policy = policy)!.Json));
        return !_registry.Directory.HasTenants ? TenantUse.None
            : new TenantUse(_totals.ToDictionary(), [.. Shards]) { Local = _registry.Directory.All };
    }
}
