namespace ShardStore.Balancer;

/// <summary>The allowed range of every number of a policy, in one table: what <see cref="PolicyDocument"/> refuses,
/// what help texts print and what a tuner may not leave.</summary>
public static class PolicyChecks
{
    public sealed record NumberRange(
        string Path, double Min, double Max, string Unit, Func<BalancingPolicy, double> Read);

    public static readonly IReadOnlyList<NumberRange> Numbers =
    [
        new("$.weights.availability", 0, 10, "", p => p.Weights.Availability),
        new("$.weights.performance", 0, 10, "", p => p.Weights.Performance),
        new("$.weights.cost", 0, 10, "", p => p.Weights.Cost),
        new("$.triggers.threshold", 0.1, 1, "fraction of capacity", p => p.Triggers.Threshold),
        new("$.triggers.horizonMinutes", 0.1, 1440, "minutes", p => p.Triggers.HorizonMinutes),
        new("$.triggers.actQuantile", 0.5, 0.99, "quantile", p => p.Triggers.ActQuantile),
        new("$.triggers.trustQuantile", 0.5, 0.999, "quantile", p => p.Triggers.TrustQuantile),
        new("$.triggers.agreeingSamples", 1, 60, "samples", p => p.Triggers.AgreeingSamples),
        new("$.limits.replicaMovesMax", 1, 1000, "moves", p => p.Limits.ReplicaMovesMax),
        new("$.limits.replicaMovesPerNodeMax", 1, 100, "moves", p => p.Limits.ReplicaMovesPerNodeMax),
        new("$.limits.leaderTransfersMax", 1, 1000, "transfers", p => p.Limits.LeaderTransfersMax),
        new("$.limits.bytesPerSecondMax", 65_536, 100e9, "bytes/s", p => p.Limits.BytesPerSecondMax),
        new("$.limits.cooldownSeconds", 0, 86_400, "seconds", p => p.Limits.CooldownSeconds),
        new("$.limits.leaderCooldownSeconds", 0, 86_400, "seconds", p => p.Limits.LeaderCooldownSeconds),
        new("$.limits.reversalCooldowns", 1, 100, "cool-downs", p => p.Limits.ReversalCooldowns),
        new("$.limits.settleSeconds", 0, 3600, "seconds", p => p.Limits.SettleSeconds),
        new("$.limits.targetFillMax", 0.1, 1, "fraction", p => p.Limits.TargetFillMax),
        new("$.limits.expirySeconds", 1, 3600, "seconds", p => p.Limits.ExpirySeconds),
        new("$.limits.rowsMax", 1, 1000, "rows", p => p.Limits.RowsMax),
        new("$.limits.repairAfterSeconds", 0, 604_800, "seconds", p => p.Limits.RepairAfterSeconds),
        new("$.limits.shardBytesMax", 1e6, 1e13, "bytes", p => p.Limits.ShardBytesMax),
        new("$.agent.latencyTargetMs", 0.1, 10_000, "ms", p => p.Agent.LatencyTargetMs),
        new("$.agent.thresholdMin", 0.2, 1, "fraction of capacity", p => p.Agent.ThresholdMin),
        new("$.agent.thresholdRaiseMax", 0, 0.5, "fraction of capacity", p => p.Agent.ThresholdRaiseMax),
        new("$.agent.movePriceMax", 1, 100, "", p => p.Agent.MovePriceMax),
        new("$.scaling.minNodes", 1, ScalingRules.NodesMax, "nodes", p => p.Scaling.MinNodes),
        new("$.scaling.maxNodes", 0, ScalingRules.NodesMax, "nodes", p => p.Scaling.MaxNodes),
        new("$.scaling.spareNodes", 0, 100, "nodes", p => p.Scaling.SpareNodes),
        new("$.scaling.startupSeconds", 0, 86_400, "seconds", p => p.Scaling.StartupSeconds),
        new("$.scaling.marginSeconds", 0, 86_400, "seconds", p => p.Scaling.MarginSeconds),
        new("$.scaling.providerTimeoutSeconds", 1, 3600, "seconds", p => p.Scaling.ProviderTimeoutSeconds),
        new("$.scaling.progressTimeoutSeconds", 1, 86_400, "seconds", p => p.Scaling.ProgressTimeoutSeconds),
        new("$.topology.pricePerGigabyte.betweenZones", 0, 1000, "currency units",
            p => p.Topology.PricePerGigabyte.BetweenZones),
        new("$.topology.pricePerGigabyte.betweenRegions", 0, 1000, "currency units",
            p => p.Topology.PricePerGigabyte.BetweenRegions),
    ];

    /// <summary>Throws <see cref="PolicyException"/> on the first field that is out of its range.</summary>
    public static void Check(BalancingPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(policy);
        if (policy.Version < 0)
            throw new PolicyException("$.version", $"{policy.Version} is not allowed; it must be 0 or more");
        if (!Enum.IsDefined(policy.Mode))
            throw new PolicyException("$.mode", $"{policy.Mode} is not allowed; use off, reactive or predictive");
        if (!Enum.IsDefined(policy.Learning))
            throw new PolicyException("$.learning", $"{policy.Learning} is not allowed; use off, shadow or live");
        if (!Enum.IsDefined(policy.Execution))
        {
            throw new PolicyException(
                "$.execution", $"{policy.Execution} is not allowed; use advise, approve or automatic");
        }
        if (policy.Splits is { } splits && !Enum.IsDefined(splits))
            throw new PolicyException("$.splits", $"{splits} is not allowed; use off, approve or automatic");
        if (policy.Preset is { } preset)
            PolicyPresets.Of(preset);
        foreach (var range in Numbers)
            CheckRange(range, range.Read(policy));
        if (policy.Triggers.TrustQuantile < policy.Triggers.ActQuantile)
        {
            throw new PolicyException("$.triggers.trustQuantile",
                $"{policy.Triggers.TrustQuantile} is below actQuantile {policy.Triggers.ActQuantile}; it must be "
                + "at least that");
        }
        policy.Scaling.Check();
        policy.Topology.Check();
        CheckLists(policy);
    }

    private static void CheckRange(NumberRange range, double value)
    {
        // Written so that NaN fails too.
        if (value >= range.Min && value <= range.Max)
            return;
        var unit = range.Unit.Length == 0 ? "" : " " + range.Unit;
        throw new PolicyException(
            range.Path, $"{value} is out of range; it must be from {range.Min} to {range.Max}{unit}");
    }

    private static void CheckLists(BalancingPolicy policy)
    {
        for (var i = 0; i < policy.PinnedShards.Length; i++)
        {
            var shard = policy.PinnedShards[i];
            if (shard < 1)
                throw new PolicyException($"$.pinnedShards[{i}]", $"{shard} is not a shard id; ids start at 1");
        }
        for (var i = 0; i < policy.QuietHours.Length; i++)
        {
            var (start, end) = policy.QuietHours[i];
            if (start is < 0 or > 1439 || end is < 0 or > 1439)
            {
                throw new PolicyException(
                    $"$.quietHours[{i}]", $"{start} to {end} is out of range; minutes must be from 0 to 1439");
            }
        }
        TenantChecks.Check(policy.Tenants);
        ProfileChecks.Check(policy.Profiles);
        foreach (var (i, profile) in policy.Profiles.Index())
        {
            if (profile.Tenant is { } name && !policy.AllTenants().Any(tenant => tenant.Name == name))
                throw new PolicyException($"$.profiles[{i}].tenant", $"'{name}' is not listed in tenants");
            if (profile.DataGrowthPercentPerDay is not null
                && policy.AllTenants().Any(tenant => tenant.Name == profile.Tenant && !tenant.HasDatabases))
            {
                throw new PolicyException($"$.profiles[{i}].dataGrowthPercentPerDay",
                    $"the tenant '{profile.Tenant}' has no data of its own; list its databases, or name shards");
            }
        }
    }
}
