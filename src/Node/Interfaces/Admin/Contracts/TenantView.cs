namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/tenants: a tenant's rules, its use of the whole cluster, and what is expected of it. Rates are
/// in units per second.</summary>
public sealed record TenantView(string Name, int Id, IReadOnlyList<string> Users, double Weight, string Excess)
{
    public double? ReservedUnits { get; init; }

    public double? UnitsMax { get; init; }

    public required IReadOnlyList<int> Databases { get; init; }

    public long? BytesMax { get; init; }

    /// <summary>Null without a controller.</summary>
    public TenantUseView? Use { get; init; }

    public double? PeakUnits { get; init; }

    public long? PeakUnixMs { get; init; }

    public long? UnitsMaxUnixMs { get; init; }

    public double? GrowthBytesPerSecond { get; init; }

    public long? BytesMaxUnixMs { get; init; }

    /// <summary>Up to 64. The rest of its work is spread over the other shards.</summary>
    public IReadOnlyList<TenantShardView>? BusiestShards { get; init; }

    /// <summary>Only in GET /api/v1/tenants/{name}.</summary>
    public TenantForecastView? Forecast { get; init; }
}

/// <summary>The fraction of a tenant's work that goes to a shard.</summary>
public sealed record TenantShardView(int Shard, double Share);

public sealed record TenantUseView(double ServedUnits, double DemandUnits, double RefusedUnits, double DelaySeconds)
{
    public double? RequestMsP99 { get; init; }

    public long? StoredBytes { get; init; }
}

/// <summary>The quantiles 0.1, 0.5 and 0.9 of the demand in each coming step.</summary>
public sealed record TenantForecastView(double StepSeconds, long StartUnixMs, string State)
{
    public required IReadOnlyList<double> Low { get; init; }

    public required IReadOnlyList<double> Median { get; init; }

    public required IReadOnlyList<double> High { get; init; }
}
