namespace ShardStore.Balancer.Forecasting;

/// <summary>
/// Forecasts one series with methods that need no fit, because every shard has four such series. Each new value scores
/// what every method would have predicted for it, next to the value at the time of that prediction. The best method is
/// used only while it clearly beats that present value. It is not thread-safe.
/// </summary>
public sealed class LevelForecaster
{
    /// <summary>On pure noise, the median of three days has 85% of the present value's error, and is of no use.
    /// </summary>
    private const double RelativeErrorMax = 0.8;

    private const int ComparisonsMin = 16;

    /// <summary>The median of three days ignores one unusual day.</summary>
    private const int DaysCompared = 3;
    private const int WeekDays = 7;
    private const int ShortTrendSteps = 12;

    /// <summary>Takes the place of a season in a series that has none, and bounds the work for a long one.</summary>
    private const int UsualSeasonSteps = 288;

    /// <summary>As many as the load history keeps.</summary>
    private const int KeptMax = 15 * UsualSeasonSteps;

    /// <summary>Old values are dropped this many at a time.</summary>
    private const int DroppedSteps = 64;

    private static readonly int s_lags = LevelForecast.Lags.Length;

    private readonly List<float> _values = [];
    private readonly int _season;
    private readonly bool _isSize;
    private readonly int _memorySteps;

    // The values that are kept, and the newest that are scored when a long history is added at once.
    private readonly int _weekSteps;
    private readonly double _fade;

    // For each method and lag.
    private readonly Score[] _scores;

    /// <param name="seasonSteps">1 or less means that the series has no season.</param>
    /// <param name="isSize">A size accumulates, so its changes repeat and it can have a trend. Of any other series,
    /// the values repeat.</param>
    public LevelForecaster(int seasonSteps, bool isSize)
    {
        (_season, _isSize) = (seasonSteps, isSize);
        var daySteps = seasonSteps > 1 ? Math.Min(seasonSteps, KeptMax) : UsualSeasonSteps;
        (_memorySteps, _weekSteps) = (2 * daySteps, WeekDays * daySteps);
        _fade = Math.Pow(0.5, 1.0 / _memorySteps);
        _scores = new Score[s_lags * (1 + (int)(isSize ? LevelMethod.LongTrend : LevelMethod.Weekly))];
    }

    /// <summary>The number of predictions so far, as a measure of the work.</summary>
    internal long Predictions { get; private set; }

    /// <summary>How far the forecasts of a running cluster reach: a season, for the schedule of its size.</summary>
    public static int StepsAhead(int seasonSteps) =>
        2 + Math.Clamp(seasonSteps, ForecastLevels.StepsMax, UsualSeasonSteps);

    /// <summary>Appends the next steps. A NaN repeats the value before it, and is not scored.</summary>
    public void Add(ReadOnlySpan<float> values)
    {
        for (var i = 0; i < values.Length; i++)
        {
            var isKnown = float.IsFinite(values[i]);
            if (!isKnown && _values.Count == 0)
                continue;
            if (_values.Count == _values.Capacity)
                MakeRoom();
            _values.Add(isKnown ? values[i] : _values[^1]);
            if (isKnown && values.Length - i <= _weekSteps)
                ScoreNewest();
        }
    }

    public LevelForecast Forecast(int steps)
    {
        if (_values.Count == 0)
            return LevelForecast.None;
        var (method, relativeError) = Best();
        var (origin, values) = (_values.Count - 1, new float[method == LevelMethod.Present ? 1 : steps + 1]);
        for (var ahead = 0; ahead < values.Length; ahead++)
            values[ahead] = (float)Math.Max(0, Predict(method, origin, ahead));
        var cycle = PeriodOf(method);
        return new LevelForecast(method, values)
        {
            RelativeError = relativeError,
            Errors = MeanErrors(method),
            GrowthPerStep = (Predict(method, origin, cycle) - Predict(method, origin, 0)) / cycle,
        };
    }

    private void MakeRoom()
    {
        var capacity = Math.Min(KeptMax, _weekSteps + ForecastLevels.StepsMax + 1) + DroppedSteps;
        if (_values.Count >= capacity)
            _values.RemoveRange(0, DroppedSteps);
        else
            _values.Capacity = Math.Min(capacity, Math.Max(DroppedSteps, 2 * _values.Count));
    }

    private void ScoreNewest()
    {
        var (newest, actual) = (_values.Count - 1, _values[^1]);
        for (var i = 0; i < _scores.Length; i++)
        {
            var (method, lag) = ((LevelMethod)(i / s_lags), LevelForecast.Lags[i % s_lags]);
            if (lag <= newest && Predict(method, newest - lag, lag) is var predicted && !double.IsNaN(predicted))
            {
                _scores[i] = _scores[i].Add(
                    Math.Abs(Math.Max(0, predicted) - actual), Math.Abs(_values[newest - lag] - actual), _fade);
            }
        }
    }

    private (LevelMethod Method, double RelativeError) Best()
    {
        var best = (Method: LevelMethod.Present, RelativeError: 1.0);
        for (var method = 1; method < _scores.Length / s_lags; method++)
        {
            var (error, present, count) = (0.0, 0.0, 0.0);
            foreach (var score in _scores.AsSpan(method * s_lags, s_lags))
                (error, present, count) = (error + score.Error, present + score.PresentError, count + score.Count);
            if (count >= ComparisonsMin && error < Math.Min(RelativeErrorMax, best.RelativeError) * present)
                best = ((LevelMethod)method, error / present);
        }
        return best;
    }

    private float[] MeanErrors(LevelMethod method) =>
    [
        .. _scores.Skip((int)method * s_lags).Take(s_lags).TakeWhile(score => score.Count > 0)
            .Select(score => (float)(score.Error / score.Count)),
    ];

    private int PeriodOf(LevelMethod method) =>
        method == LevelMethod.Daily ? _season : method == LevelMethod.Weekly ? WeekDays * _season : 1;

    /// <summary>Uses only the values up to the origin. NaN if they are too few for the method.</summary>
    private double Predict(LevelMethod method, int origin, int ahead)
    {
        Predictions++;
        return method switch
        {
            LevelMethod.Present => _values[origin],
            LevelMethod.ShortTrend => Trend(origin, ahead, ShortTrendSteps, ShortTrendSteps),
            LevelMethod.LongTrend => Trend(origin, ahead, 2 * ShortTrendSteps, _memorySteps),
            _ => _season > 1 ? Seasonal(origin, ahead, PeriodOf(method)) : double.NaN,
        };
    }

    private double Seasonal(int origin, int ahead, int period)
    {
        var (cycles, rest) = Math.DivRem(Math.Max(0, ahead - 1), period);
        var within = ahead == 0 ? 0 : rest + 1;
        return !_isSize ? Usual(origin, within, period)
            : _values[origin] + Usual(origin, within, period)
                + (cycles > 0 ? cycles * Usual(origin, period, period) : 0);
    }

    /// <summary>The median of what followed the same moment of earlier periods, at most one period later.</summary>
    private double Usual(int origin, int ahead, int period)
    {
        Span<double> known = stackalloc double[DaysCompared];
        var count = 0;
        for (var start = origin - period; count < known.Length && start + (_isSize ? 0 : ahead) >= 0; start -= period)
            known[count++] = (double)_values[start + ahead] - (_isSize ? _values[start] : 0);
        return count switch
        {
            0 => double.NaN,
            DaysCompared => Math.Clamp(known[2], Math.Min(known[0], known[1]), Math.Max(known[0], known[1])),
            _ => (known[0] + known[count - 1]) / 2,
        };
    }

    /// <summary>It continues as far as it is scored, or for as long as it has lasted.</summary>
    private double Trend(int origin, int ahead, int stepsMin, int stepsMax)
    {
        if (origin < stepsMin)
            return double.NaN;
        var half = Math.Min(origin, stepsMax) / 2;
        double first = _values[origin - (2 * half)], middle = _values[origin - half], last = _values[origin];
        var slope = StorageTrend.Slower(middle - first, last - middle) / half;
        return last + (slope * Math.Min(ahead, Math.Max(ForecastLevels.StepsMax, 2 * half)));
    }

    /// <summary>Sums of absolute errors, in which older comparisons fade.</summary>
    private readonly record struct Score(double Error, double PresentError, double Count)
    {
        public Score Add(double error, double presentError, double fade) =>
            new((fade * Error) + error, (fade * PresentError) + presentError, (fade * Count) + 1);
    }
}
