namespace ShardStore.Balancer;

/// <summary>The forecasts of a shard's <see cref="RequestMix"/> and size, which all end with the same step.</summary>
public sealed record ShardLevels(
    double StepSeconds, LevelForecast WriteShare, LevelForecast Bytes, LevelForecast WrittenBytes, LevelForecast Size)
{
    public static ShardLevels None { get; } =
        new(1, LevelForecast.None, LevelForecast.None, LevelForecast.None, LevelForecast.None);

    /// <summary>The time since the end of the last known step.</summary>
    public double AgeSeconds { get; init; }

    /// <summary>The fraction of the forecast size that belongs to this shard. It is less than 1 for a piece of a split
    /// that is only being considered.</summary>
    public double SizeShare { get; init; } = 1;

    public bool HasMix => WriteShare.IsUsed || Bytes.IsUsed || WrittenBytes.IsUsed;

    /// <summary>The growth of the size apart from any cycle, in bytes per second.</summary>
    public double Trend => SizeShare * Size.GrowthPerStep / StepSeconds;

    /// <summary>The fastest growth that is expected around the present, in bytes per second.</summary>
    public double PresentGrowth =>
        SizeShare * Math.Max(Size.Change(Now - 1, Now), Math.Max(Size.Change(Now - 0.5, Now + 0.5),
            Size.Change(Now, Now + 1))) / StepSeconds;

    private double Now => AgeSeconds / StepSeconds;

    public RequestMix MixIn(double seconds, RequestMix present)
    {
        var then = Now + (seconds / StepSeconds);
        return new RequestMix(
            Math.Min(1, WriteShare.Level(Now, then, present.WriteShare)), Bytes.Level(Now, then, present.Bytes),
            WrittenBytes.Level(Now, then, present.WrittenBytes));
    }

    /// <summary>In bytes. It may be negative.</summary>
    public double GrowthIn(double seconds) => SizeShare * Size.Change(Now, Now + (seconds / StepSeconds));

    public double SizeSpreadIn(double seconds) => SizeShare * Size.Spread(seconds / StepSeconds);
}
