using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Balancing;

/// <summary>The effective policy, and the usage profiles of each shard. Comparing profiles is slow, so this is
/// recomputed only when the document or the slot ranges change. Not thread-safe.</summary>
internal sealed class PolicyInForce
{
    private (string? Json, long Version, (int, int) Shards, BalancingPolicy Default, bool Splits)? _read;
    private Dictionary<int, KnownUsage> _usages = [];
    private Dictionary<int, KnownUsage?> _tenantUsages = [];

    public BalancingPolicy Policy { get; private set; } = BalancingPolicy.Default;

    public KnownUsage? ClusterUsage { get; private set; }

    public void Read(MetaView view, BalancingPolicy byDefault)
    {
        var shards = (view.Map.Shards.Length, view.Map.Retired.Count);
        var now = (view.Policy?.Json, view.Policy?.Version ?? 0, shards, byDefault, view.SplitsByDefault);
        if (_read == now)
            return;
        Policy = view.Policy is { } set ? PolicyDocument.Parse(set.Json) with { Version = set.Version } : byDefault;
        Policy = Resolve(Policy, view);
        var profiles = ProfileShards.Resolve(Policy.Profiles, view.Map);
        _usages = profiles.SelectMany(profile => profile.Shards).Distinct()
            .ToDictionary(shard => shard, shard => KnownUsage.Of(profiles, shard)!);
        _tenantUsages = Policy.AllTenants().ToDictionary(
            tenant => TenantRules.IdOf(tenant.Name), tenant => KnownUsage.OfTenant(Policy.Profiles, tenant.Name));
        ClusterUsage = KnownUsage.OfCluster(Policy.Profiles);
        _read = now;
    }

    /// <summary>Fills in the cluster's default for splits, and lets pins follow splits and merges.</summary>
    public static BalancingPolicy Resolve(BalancingPolicy policy, MetaView view) => policy with
    {
        Splits = policy.Splits ?? (view.SplitsByDefault ? SplitMode.Automatic : SplitMode.Approve),
        PinnedShards = ProfileShards.SuccessorsOf(policy.PinnedShards, view.Map),
    };

    public KnownUsage? UsageOf(int shard) => _usages.GetValueOrDefault(shard);

    public SeriesView WithUsage(SeriesView view) => view with { Usage = UsageOf((int)view.Id.Value) };

    public KnownUsage? UsageOfTenant(int tenant) => _tenantUsages.GetValueOrDefault(tenant);

    public SeriesView WithTenantUsage(SeriesView view) => view with { Usage = UsageOfTenant((int)view.Id.Value) };
}
