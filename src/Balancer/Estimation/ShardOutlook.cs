namespace ShardStore.Balancer;

/// <summary>What a shard is expected to be like at a later time, apart from its request rate.</summary>
public static class ShardOutlook
{
    internal static bool MayResize(this ShardLoad shard) =>
        shard.GrowthBytesPerSecond > 0 || shard.DeclaredGrowthBytesPerSecond > 0 || shard.Levels.Size.IsUsed
        || shard.Levels.Size.Spread(LevelForecast.Lags[^1]) > 0;

    /// <summary>The forecast, the growth that profiles add, and whatever part of the last minute's growth neither of
    /// them explains. That part continues like any other trend, but not beyond the horizon.</summary>
    public static double SizeIn(this ShardLoad shard, double seconds, double horizonSeconds)
    {
        var declared = shard.DeclaredGrowthBytesPerSecond;
        var size = shard.SizeBytes + shard.Levels.GrowthIn(seconds) + (declared * seconds);
        if (shard.GrowthBytesPerSecond <= 0)
            return Math.Max(0, size);
        var sudden = shard.GrowthBytesPerSecond - declared - Math.Max(0, shard.Levels.PresentGrowth);
        var reach = Math.Min(StorageTrend.ReachFactor * shard.GrowthSeconds, horizonSeconds);
        return Math.Max(0, size + (Math.Max(0, sudden) * Math.Min(seconds, reach)));
    }

    /// <summary>The shard at its present request rate, but with another mix.</summary>
    internal static ShardLoad With(this ShardLoad shard, RequestMix mix)
    {
        var (ops, isBusy) = (Math.Max(1, shard.Demand.OpsPerSecond), shard.Demand.OpsPerSecond >= 1);
        var demand = mix.Demand(ops) with { FollowerReadShare = shard.Demand.FollowerReadShare };
        return shard with
        {
            Demand = demand,
            WrittenBytesPerSecond = ops * mix.WrittenBytes,
            AttributedCpuCores = isBusy
                ? shard.AttributedCpuCores * RequestMix.WorkOf(demand) / RequestMix.WorkOf(shard.Demand)
                : null,
        };
    }
}
