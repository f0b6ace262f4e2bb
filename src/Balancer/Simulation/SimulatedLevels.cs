using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer.Simulation;

/// <summary>The forecasts that a controller would make of the <see cref="DemandTable.Changes"/>, each from the steps
/// before it. All lanes share them.</summary>
internal sealed class SimulatedLevels(DemandTable demand)
{
    /// <summary>The step in progress, and one for reading ahead, come on top of the horizon.</summary>
    private const int Steps = ShardForecasts.Horizon + 2;

    private readonly ShardLevelForecaster[] _forecasters =
    [
        .. Enumerable.Range(0, demand.Shards)
            .Select(_ => new ShardLevelForecaster(demand.StepSeconds, demand.SeasonSteps)),
    ];

    private ShardLevels[] _latest = [];
    private int _known;

    /// <summary>What will really happen, or null if nothing changes.</summary>
    public static ShardLevels[]? Perfect(DemandTable demand, TickDemand tick)
    {
        if (demand.Changes is not { } changes)
            return null;
        return
        [
            .. Enumerable.Range(0, demand.Shards).Select(shard => new ShardLevels(
                demand.StepSeconds, Of(step => changes.Mix(shard, step).WriteShare),
                Of(step => changes.Mix(shard, step).Bytes), Of(step => changes.Mix(shard, step).WrittenBytes),
                Of(step => changes.Size(shard, step)))
            {
                AgeSeconds = (tick.StepPart * demand.StepSeconds) - tick.Seconds,
            }),
        ];

        LevelForecast Of(Func<int, double> value) => double.IsNaN(value(tick.Step)) ? LevelForecast.None
            : new(LevelMethod.Daily, [.. Enumerable.Range(tick.Step - 1, Steps + 1).Select(at => (float)value(at))]);
    }

    /// <summary>The forecasts at a number of seconds into a step. The steps must not go back.</summary>
    public ShardLevels[] At(int step, double seconds)
    {
        if (step > _known)
        {
            int[] fresh = [.. Enumerable.Range(_known, step - _known)];
            foreach (var (shard, forecaster) in _forecasters.Index())
            {
                forecaster.Add(
                    Array.ConvertAll(fresh, at => demand.Changes!.Mix(shard, at)),
                    Array.ConvertAll(fresh, at => demand.Changes!.Size(shard, at)));
            }
            (_latest, _known) = (Array.ConvertAll(_forecasters, forecaster => forecaster.Forecast(Steps)), step);
        }
        return Array.ConvertAll(_latest, levels => levels with { AgeSeconds = seconds });
    }
}
