namespace ShardStore.Balancer.Forecasting;

/// <summary>Forecasts the <see cref="RequestMix"/> and the size of one shard. It is not thread-safe.</summary>
public sealed class ShardLevelForecaster(double stepSeconds, int seasonSteps)
{
    private readonly LevelForecaster _writeShare = new(seasonSteps, isSize: false);
    private readonly LevelForecaster _bytes = new(seasonSteps, isSize: false);
    private readonly LevelForecaster _writtenBytes = new(seasonSteps, isSize: false);
    private readonly LevelForecaster _size = new(seasonSteps, isSize: true);

    /// <summary>Appends the means of the next steps. NaN means that something was not measured.</summary>
    public void Add(IReadOnlyList<RequestMix> mixes, ReadOnlySpan<float> sizes)
    {
        _writeShare.Add([.. mixes.Select(mix => (float)mix.WriteShare)]);
        _bytes.Add([.. mixes.Select(mix => (float)mix.Bytes)]);
        _writtenBytes.Add([.. mixes.Select(mix => (float)mix.WrittenBytes)]);
        _size.Add(sizes);
    }

    public ShardLevels Forecast(int steps) => new(
        stepSeconds, _writeShare.Forecast(steps), _bytes.Forecast(steps), _writtenBytes.Forecast(steps),
        _size.Forecast(steps));
}
