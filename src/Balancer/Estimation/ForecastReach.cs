namespace ShardStore.Balancer;

/// <summary>Beyond the last step of a forecast, the planner assumes that the load stays. No view may present that as a
/// forecast.</summary>
public static class ForecastReach
{
    /// <summary>Two of the planner's steps, so that a chart shows the load after an event too.</summary>
    private const double AfterEventShare = 1 / 15.0;

    /// <summary>How far ahead the load is known: to the end of the shortest forecast or of the last announced event,
    /// and at most to the policy's horizon.</summary>
    public static double Seconds(IEnumerable<ShardLoad> shards, BalancingPolicy policy)
    {
        var horizon = 60 * policy.Triggers.HorizonMinutes;
        var (steps, announced) = (horizon, 0.0);
        foreach (var forecast in shards.Select(shard => shard.Forecast).OfType<QuantileForecast>())
        {
            steps = Math.Min(steps, forecast.Steps * forecast.StepSeconds);
            foreach (var at in (forecast.Announced?.Edges ?? []).Select(edge => edge - forecast.AgeSeconds))
                announced = at <= horizon ? Math.Max(announced, at + (AfterEventShare * horizon)) : announced;
        }
        return Math.Min(horizon, Math.Max(steps, announced));
    }

    /// <summary>The outlook without its steps beyond the reach, unless they lead up to an expected overload.</summary>
    public static OverloadOutlook Within(this OverloadOutlook outlook, double reachSeconds, long nowMs)
    {
        var breachMs = outlook.Others.Add(outlook).Max(one => one.BreachMsP50 ?? one.BreachMsAct) - nowMs;
        var steps = (int)Math.Max(
            Math.Max(1, Math.Floor((reachSeconds / outlook.StepSeconds) + 1e-9)),
            Math.Ceiling((breachMs ?? 0) / 1000.0 / outlook.StepSeconds));
        return steps >= outlook.Median.Length ? outlook : First(outlook, steps);
    }

    private static OverloadOutlook First(OverloadOutlook outlook, int steps) => outlook with
    {
        Median = [.. outlook.Median.Take(steps)],
        High = [.. outlook.High.Take(steps)],
        Entry = [.. outlook.Entry.Take(steps)],
        Others = [.. outlook.Others.Select(other => First(other, steps))],
    };
}
