using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>The growth in data that profiles state. It is a lower bound: growth that the history shows already counts
/// only once.</summary>
public sealed class DeclaredGrowth
{
    private const double DaySeconds = 86_400;

    private readonly Dictionary<int, double> _percents = [];
    private readonly double _tenantsPerByte;

    /// <param name="profiles">Their tags have been replaced by shards.</param>
    /// <param name="tenants">What each tenant stores, and the trend of that in bytes per second.</param>
    /// <param name="totalBytes">The size of all shards. Keys are hashed, so a tenant's data is assumed to be spread
    /// like all other data.</param>
    public DeclaredGrowth(
        ImmutableArray<UsageProfile> profiles, IEnumerable<(string Name, double Bytes, double Trend)> tenants,
        double totalBytes)
    {
        foreach (var profile in profiles.Where(profile => profile.DataGrowthPercentPerDay is not null))
        {
            foreach (var shard in profile.Shards)
                _percents.TryAdd(shard, profile.DataGrowthPercentPerDay!.Value);
        }
        _tenantsPerByte = tenants.Sum(tenant => Beyond(PercentOf(profiles, tenant.Name), tenant.Bytes, tenant.Trend))
            / Math.Max(1, totalBytes);
    }

    public static DeclaredGrowth None { get; } = new([], [], 0);

    /// <summary>In bytes per second, or 0 if no profile states it.</summary>
    public static double OfTenant(ImmutableArray<UsageProfile> profiles, string tenant, double bytes) =>
        Beyond(PercentOf(profiles, tenant), bytes, 0);

    /// <summary>What a shard grows by beyond its own trend, both in bytes per second.</summary>
    public double Of(ShardId shard, double bytes, double trend) =>
        Beyond(_percents.GetValueOrDefault(shard.Value), bytes, trend) + (_tenantsPerByte * bytes);

    private static double PercentOf(ImmutableArray<UsageProfile> profiles, string tenant) =>
        profiles.Where(profile => profile.Tenant == tenant).Max(profile => profile.DataGrowthPercentPerDay) ?? 0;

    private static double Beyond(double percentPerDay, double bytes, double trend) =>
        percentPerDay > 0 ? Math.Max(0, (bytes * percentPerDay / 100 / DaySeconds) - trend) : 0;
}
