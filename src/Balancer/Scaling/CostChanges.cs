namespace ShardStore.Balancer.Scaling;

/// <summary>What the forecasts of the shards' mixes and sizes add to a whole cluster's use of one resource.</summary>
internal sealed class CostChanges
{
    private readonly CostOutlook? _outlook;
    private readonly (int Shard, ShardLoad Load, int Followers, double Cost)[] _changing;
    private readonly double _backgroundGrowth;
    private readonly double _horizonSeconds;

    public CostChanges(PlanState state, ResourceCurves curves)
    {
        (_outlook, _backgroundGrowth) = (curves.Outlook, curves.BackgroundGrowth);
        _horizonSeconds = state.Grid.Times.End(state.Grid.Times.Count - 1);
        _changing =
        [
            .. (_outlook?.Changing ?? []).Select(shard => (
                shard, state.Shards[shard], state.Shards[shard].VotingFollowers, CostOf(state, curves, shard))),
        ];
    }

    /// <summary>The present cost of all replicas of a shard together.</summary>
    public static double CostOf(PlanState state, ResourceCurves curves, int shard) =>
        curves.Costs.Of(shard, ReplicaRole.Leader)
        + (state.Shards[shard].VotingFollowers * curves.Costs.Of(shard, ReplicaRole.Follower));

    /// <summary>A shard's median requests in a step, or in the last one of its forecast. Step 0 is the present.
    /// </summary>
    public static double OpsOf(ShardLoad shard, int step) => step > 0 && shard.Forecast is { } forecast
        ? Math.Max(0, forecast.At(Math.Min(step, forecast.Steps), 0.5))
        : shard.PresentOps;

    /// <summary>For a resource that data fills. Growth that no shard explains is measured over a minute, which says
    /// nothing about the rest of the day.</summary>
    public double Bytes(double seconds) =>
        Sum(seconds, _ => 1) + (_backgroundGrowth * Math.Min(seconds, _horizonSeconds));

    /// <summary>For a resource that requests use, at the shards' rates in that step.</summary>
    public double Rate(double seconds, int step) => Sum(seconds, shard => OpsOf(shard, step));

    private double Sum(double seconds, Func<ShardLoad, double> weight)
    {
        var sum = 0.0;
        foreach (var (shard, load, followers, cost) in _changing)
        {
            var (leader, follower) = _outlook!.In(shard, seconds);
            sum += weight(load) * (leader + (followers * follower) - cost);
        }
        return sum;
    }
}
