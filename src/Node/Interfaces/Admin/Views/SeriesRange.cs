using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Reads the load history of a time range. All series get the same steps, each of which is the
/// mean of one or more stored buckets, so that 15 days need no more points than five minutes.</summary>
internal sealed class SeriesRange
{
    /// <summary>This level is replicated, so a new controller has it, and it lags by at most a minute.</summary>
    private const int MinuteSeconds = 60;

    private readonly LoadKeeper _loads;
    private readonly int _levelSeconds;
    private readonly int _stepSeconds;
    private readonly long _startMs;
    private readonly int _steps;

    public SeriesRange(LoadKeeper loads, long nowUnixMs, int seconds, int pointsMax, int agoSeconds = 0)
    {
        var levels = RollupLevel.ForStep(loads.StepSeconds);
        var level = levels.FirstOrDefault(level => level.KeptSeconds >= seconds + agoSeconds)
            ?? levels.MaxBy(level => level.KeptSeconds)!;
        _loads = loads;
        _levelSeconds = level.WidthSeconds;
        _stepSeconds = _levelSeconds * (int)Math.Ceiling(seconds / ((double)pointsMax * _levelSeconds));
        _steps = (int)Math.Ceiling(seconds / (double)_stepSeconds);
        // Steps start at multiples of their length, so that their values stay the same from one request to the next.
        _startMs = Math.Max(0, ((nowUnixMs - (agoSeconds * 1000L)) / StepMs) + 1 - _steps) * StepMs;
    }

    private long StepMs => _stepSeconds * 1000L;

    public LoadSeries Read(MeasureKey key)
    {
        var values = Means(key, _levelSeconds);
        // Finer levels begin when this node became the controller, and coarser ones end a whole bucket before now.
        var (from, to) = _levelSeconds < MinuteSeconds
            ? (0, Array.FindIndex(values, float.IsFinite) is >= 0 and var first ? first : _steps)
            : (Array.FindLastIndex(values, float.IsFinite) + 1, _steps);
        if (from < to && _levelSeconds != MinuteSeconds)
            Means(key, MinuteSeconds).AsSpan(from..to).CopyTo(values.AsSpan(from));
        return new LoadSeries(_stepSeconds, _startMs, values);
    }

    /// <summary>For each step, the mean of the measured buckets that overlap it, or NaN if there are none.</summary>
    private float[] Means(MeasureKey key, int widthSeconds)
    {
        var widthMs = widthSeconds * 1000L;
        var stored = _loads.Series(key, widthSeconds, firstBucket: _startMs / widthMs);
        var means = new float[_steps];
        for (var step = 0; step < _steps; step++)
        {
            var offsetMs = _startMs + (step * StepMs) - stored.StartUnixMs;
            var end = Math.Min(stored.Values.Length, (offsetMs + StepMs + widthMs - 1) / widthMs);
            var (sum, count) = (0.0, 0);
            for (var at = Math.Max(0, offsetMs / widthMs); at < end; at++)
            {
                if (float.IsFinite(stored.Values[at]))
                    (sum, count) = (sum + stored.Values[at], count + 1);
            }
            means[step] = count > 0 ? (float)(sum / count) : float.NaN;
        }
        return means;
    }
}
