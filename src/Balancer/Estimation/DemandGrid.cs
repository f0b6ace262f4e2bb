namespace ShardStore.Balancer;

/// <summary>Every shard's demand in every span: median and spread in ops/s. Spread is the sigma of a normal tail fitted
/// to the upper quantiles: only load above the median can hurt. Balancers differ in this alone: a reactive one takes
/// the present to stay.</summary>
internal sealed class DemandGrid
{
    /// <summary>Where no forecast says otherwise.</summary>
    private const double FlatStepSeconds = 60;

    /// <summary>What even true demand leaves open of a load: measurements, and prices of ops.</summary>
    private const double LoadNoise = 0.0125;

    // Shard after shard, its medians, then its sigmas: whoever reads the one reads the other.
    private readonly double[] _values;
    private readonly bool[] _trusted;
    private readonly int _spans;

    /// <param name="snapshot">Whose policy and corrections count.</param>
    /// <param name="shards">Its shards, in the order of the grid.</param>
    public DemandGrid(ClusterSnapshot snapshot, ShardLoad[] shards)
    {
        var looksAhead = snapshot.Policy.Mode != BalancerMode.Reactive;
        Times = looksAhead
            ? new PlanTimes(snapshot.DecisionSeconds, FinestStep(shards), snapshot.Policy.Triggers.HorizonMinutes * 60)
            : new PlanTimes(FlatStepSeconds, FlatStepSeconds, FlatStepSeconds);
        (_spans, Noise) = (Times.Count, looksAhead ? LoadNoise : 0);
        _values = GC.AllocateUninitializedArray<double>(checked(2 * shards.Length * _spans));
        _trusted = new bool[shards.Length];
        // What comes sooner than a decision takes effect cannot be helped.
        var half = 0.5 * snapshot.DecisionSeconds;
        double[] seconds =
        [
            -half,
            .. Enumerable.Range(1, _spans - 1).Select(at => Math.Max(Times.Middle(at), half + snapshot.DelaySeconds)),
        ];
        Seconds = seconds;
        var corrections = Array.ConvertAll(seconds, at => DemandCorrection.At(snapshot.Corrections, at - seconds[0]));
        Correlations = Array.ConvertAll(corrections, correction => correction.Correlation);
        var reader = new ForecastReader(seconds);
        Span<DemandSigns> signs = stackalloc DemandSigns[_spans];
        bool? isOneGuess = null;
        for (var shard = 0; shard < shards.Length; shard++)
        {
            var load = shards[shard];
            var values = _values.AsSpan(2 * shard * _spans, 2 * _spans);
            _trusted[shard] = looksAhead && reader.TryRead(load, signs);
            if (_trusted[shard])
                isOneGuess = isOneGuess != false && load.Forecast!.IsOneGuess;
            values[.._spans].Fill(_trusted[shard] ? load.PresentOps : load.Demand.OpsPerSecond);
            values[_spans..].Clear();
            var drift = reader.IsCertain ? default : load.Drift;
            for (var span = 1; _trusted[shard] && span < _spans; span++)
            {
                values[span] = corrections[span].Median(signs[span], drift);
                values[_spans + span] = corrections[span].Spread * signs[span].Doubt;
            }
        }
        IsOneGuess = isOneGuess == true;
    }

    public PlanTimes Times { get; }

    /// <summary>For each span, the time from now at which forecasts are read.</summary>
    public IReadOnlyList<double> Seconds { get; }

    /// <summary>Sigma of what a node uses around what its shards' demand makes it, as a share of that; 0 for who takes
    /// a measurement as it is.</summary>
    public double Noise { get; }

    /// <summary>Every forecast that counts is one; see <see cref="QuantileForecast.IsOneGuess"/>.</summary>
    public bool IsOneGuess { get; }

    /// <summary>Of the shards' errors, by span.</summary>
    public double[] Correlations { get; }

    public ReadOnlySpan<double> Median(int shard) => _values.AsSpan(2 * shard * _spans, _spans);

    public ReadOnlySpan<double> Sigma(int shard) => _values.AsSpan(((2 * shard) + 1) * _spans, _spans);

    /// <summary>False where the values only repeat the present.</summary>
    public bool IsTrusted(int shard) => _trusted[shard];

    private static double FinestStep(ShardLoad[] shards)
    {
        var step = double.PositiveInfinity;
        foreach (var shard in shards)
        {
            if (shard.Forecast is { StepSeconds: > 0 } forecast)
                step = Math.Min(step, forecast.StepSeconds);
        }
        return double.IsInfinity(step) ? FlatStepSeconds : step;
    }
}
