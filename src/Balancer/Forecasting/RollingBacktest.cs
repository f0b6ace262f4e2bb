using System.Globalization;

namespace ShardStore.Balancer.Forecasting;

/// <summary>
/// Scores the members and, last, their combination on one series, always, on forecasts they really made: each new
/// sample is held against every forecast still open. From that come the losses that weigh the members and the widths
/// that keep the combination's quantiles honest. All of it fades.
/// </summary>
internal sealed class RollingBacktest
{
    /// <summary>Forecasts open at once. With one issued every <see cref="IssueEvery"/> samples, a new one finds the
    /// oldest closed.</summary>
    private const int OpenMax = 8;

    private const double NarrowMax = 1e36;

    private readonly ForecastTuning _tuning;
    private readonly CandidateRecord[] _records;

    // Open forecast i: where it was made, the combination's first error, and per scored step the levels of the
    // combination, then median and high quantile of each candidate. Float halves it, and scores need no more digits.
    private readonly long[] _origins = new long[OpenMax];
    private readonly float[] _firstErrors = new float[OpenMax];
    private readonly float[] _published;
    private int _next;
    private long _lastIssue = long.MinValue;

    /// <param name="candidates">Forecasts in each issue.</param>
    /// <param name="steps">Steps of each forecast.</param>
    /// <param name="tuning">Null: as shipped.</param>
    public RollingBacktest(int candidates, int steps, ForecastTuning? tuning = null)
    {
        Steps = steps;
        Reaches = ForecastReaches.For(steps);
        _tuning = tuning ?? ForecastTuning.Default;
        _records = new CandidateRecord[candidates];
        for (var i = 0; i < candidates; i++)
        {
            _records[i] = new CandidateRecord(Reaches.Count);
        }

        Quantiles = new QuantileRecord(Reaches, _tuning.CoverageRate);
        _published = new float[OpenMax * Reaches.Scored.Length * RowWidth];
        Array.Fill(_origins, long.MinValue);
    }

    public int Steps { get; }

    public ForecastReaches Reaches { get; }

    /// <summary>The combination's.</summary>
    public QuantileRecord Quantiles { get; }

    /// <summary>Samples between two issued forecasts.</summary>
    public int IssueEvery => 1 + ((Steps - 1) / OpenMax);

    /// <summary>Forecasts scored to their last step.</summary>
    public long ScoredForecasts { get; private set; }

    private int RowWidth => ForecastLevels.Count + (2 * _records.Length);

    /// <summary>Whether a forecast from after sample <paramref name="position"/> should be issued now.</summary>
    public bool WantsForecast(long position) => _lastIssue == long.MinValue || position - _lastIssue >= IssueEvery;

    /// <summary>Opens the candidates' forecasts made after sample number <paramref name="position"/>.</summary>
    public void Issue(long position, ReadOnlySpan<QuantileForecast> forecasts)
    {
        _origins[_next] = position;
        _lastIssue = position;
        for (var place = 0; place < Reaches.Scored.Length; place++)
        {
            Store(forecasts, place, Row(_next, place));
        }

        _next = (_next + 1) % OpenMax;
    }

    /// <summary>Holds sample number <paramref name="position"/> against all open forecasts.</summary>
    public void Observe(long position, double value)
    {
        Forget(1);
        for (var open = 0; open < OpenMax; open++)
        {
            var step = position - _origins[open];
            if (_origins[open] == long.MinValue || step < 1 || step > Steps
                || Reaches.PlaceOf((int)step) is not (>= 0 and var place))
            {
                continue;
            }

            Score((int)step, Row(open, place), value, ref _firstErrors[open]);
            ScoredForecasts += step == Steps ? 1 : 0;
        }
    }

    /// <summary>Scores forecasts made in the past against what is already known, oldest first: how a record begins
    /// for a series that arrives with its history.</summary>
    public void Replay(ReadOnlySpan<QuantileForecast> forecasts, ReadOnlySpan<double> truth, int samplesSincePrevious)
    {
        Forget(samplesSincePrevious);
        Span<float> row = stackalloc float[RowWidth];
        var firstError = 0f;
        for (var place = 0; place < Reaches.Scored.Length; place++)
        {
            var step = Reaches.Scored[place];
            Store(forecasts, place, row);
            Score(step, row, truth[step - 1], ref firstError);
        }

        ScoredForecasts++;
    }

    /// <summary>The record of a candidate; see <see cref="CandidateLoss"/>.</summary>
    public CandidateLoss LossOf(int candidate, string name)
        => new(
            name,
            Ratio(_records[candidate].Error, _records[0].Error),
            Ratio(_records[candidate].Pinball, _records[0].Pinball),
            ScoredForecasts);

    /// <summary>What the combination has been worth.</summary>
    public string Explain()
    {
        var loss = LossOf(_records.Length - 1, "");
        var mean = (loss.RelativeError + loss.RelativePinball) / 2;
        return ScoredForecasts == 0 ? "no forecast has been scored yet"
            : !double.IsFinite(mean) ? "the load was constant, so there is nothing to compare"
            : string.Create(
                CultureInfo.InvariantCulture, $"loss {mean:F2} relative to naive over {ScoredForecasts} forecasts");
    }

    /// <summary>A candidate's loss over one reach with a long and a short memory, comparable between
    /// candidates.</summary>
    public CandidateRecord.ReachLoss LossAt(int candidate, int reach) => _records[candidate].LossAt(reach);

    // A last value that was never wrong cannot be beaten, only equalled.
    private static double Ratio(double loss, double baseline)
        => baseline > 0 ? loss / baseline : loss > 0 ? double.PositiveInfinity : double.NaN;

    private Span<float> Row(int open, int place)
        => _published.AsSpan(((open * Reaches.Scored.Length) + place) * RowWidth, RowWidth);

    private void Store(ReadOnlySpan<QuantileForecast> forecasts, int place, Span<float> row)
    {
        var from = (Reaches.Scored[place] - 1) * ForecastLevels.Count;
        for (var i = 0; i < ForecastLevels.Count; i++)
        {
            row[i] = Narrow(forecasts[^1].Values[from + i]);
        }

        var points = row[ForecastLevels.Count..];
        for (var candidate = 0; candidate < _records.Length; candidate++)
        {
            var values = forecasts[candidate].Values;
            points[2 * candidate] = Narrow(values[from + ForecastLevels.MedianColumn]);
            points[(2 * candidate) + 1] = Narrow(values[from + ForecastLevels.HighColumn]);
        }
    }

    private void Score(int step, ReadOnlySpan<float> row, double value, ref float firstError)
    {
        // As wide as what it is compared with: a load that repeats exactly is covered by its own value.
        var narrow = Narrow(value);
        Quantiles.Add(step, row[..ForecastLevels.Count], narrow, ref firstError);
        var points = row[ForecastLevels.Count..];
        for (var candidate = 0; candidate < _records.Length; candidate++)
        {
            _records[candidate].Add(
                ForecastReaches.Of(step), points[2 * candidate], points[(2 * candidate) + 1], narrow);
        }
    }

    private void Forget(int samples)
    {
        var slow = Kept(_tuning.SlowHalfLife, samples);
        var fast = Kept(_tuning.FastHalfLife, samples);
        Quantiles.Forget(slow);
        foreach (var record in _records)
        {
            record.Forget(slow, fast);
        }
    }

    // Beyond it a float has no number, and one infinite loss would stay in a faded sum for good.
    private static float Narrow(double value) => (float)Math.Clamp(value, -NarrowMax, NarrowMax);

    private static double Kept(double halfLife, int samples) => Math.Pow(0.5, samples / halfLife);
}
