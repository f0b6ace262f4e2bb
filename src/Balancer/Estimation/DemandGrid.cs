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

    /// <summary>The cost of a request under a light load says little about a peak, which has warmer caches and larger
    /// batches, and shows costs that seemed to be idle work. The cost is therefore in doubt by this share for each
    /// factor of e by which a profile raises the load.</summary>
    private const double CostDoubt = 0.13;
    private const double CostDoubtMax = 0.5;

    // Shard after shard, its medians, then its sigmas: whoever reads the one reads the other.
    private readonly double[] _values;
    private readonly bool[] _trusted;
    private readonly int _spans;
    private readonly DemandCorrection[] _corrections;
    private readonly ForecastReader? _reader;
    private readonly DemandSigns[] _signs;

    // For each span, the time in which an announced peak counts for it.
    private readonly (double From, double To)[] _windows;
    private readonly Dictionary<int, QuantileForecast> _announced = [];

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
        _corrections = Array.ConvertAll(seconds, at => DemandCorrection.At(snapshot.Corrections, at - seconds[0]));
        Correlations = Array.ConvertAll(_corrections, correction => correction.Correlation);
        // The moves for an announced peak may take two decisions, between which their source has to settle.
        var lead = (2 * snapshot.DecisionSeconds) + snapshot.DelaySeconds + snapshot.Policy.Limits.SettleSeconds;
        _windows = [.. Enumerable.Range(0, _spans)
            .Select(at => (Times.End(Math.Max(0, at - 1)), Times.End(at) + lead))];
        (_reader, _signs) = (looksAhead ? new ForecastReader(seconds, _windows) : null, new DemandSigns[_spans]);
        bool? isOneGuess = null;
        for (var shard = 0; shard < shards.Length; shard++)
        {
            var load = shards[shard];
            var values = _values.AsSpan(2 * shard * _spans, 2 * _spans);
            _trusted[shard] = TryRead(load.Forecast, load.PresentOps, load.Drift, values);
            if (_trusted[shard])
            {
                isOneGuess = isOneGuess != false && load.Forecast!.IsOneGuess;
                if (load.Forecast!.Announced is not null)
                    _announced[shard] = load.Forecast;
                continue;
            }
            values[.._spans].Fill(load.Demand.OpsPerSecond);
            values[_spans..].Clear();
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

    /// <summary>The seconds until the first announced rise of one of the shards that counts for a range of spans, or
    /// null if there is none.</summary>
    public double? FirstRise(ReadOnlySpan<int> shards, int firstSpan, int lastSpan)
    {
        var first = double.PositiveInfinity;
        foreach (var shard in _announced.Count > 0 ? shards : [])
        {
            if (_announced.GetValueOrDefault(shard) is { Announced: { } announced, AgeSeconds: var age })
            {
                first = Math.Min(
                    first, announced.FirstRise(age + _windows[firstSpan].From, age + _windows[lastSpan].To) - age);
            }
        }
        return double.IsFinite(first) ? first : null;
    }

    /// <summary>Writes the medians and then the sigmas of any rate whose present value is <paramref name="now"/>.
    /// Returns false, and writes nothing, if there is no forecast to act on.</summary>
    public bool TryRead(QuantileForecast? forecast, double now, DemandDrift drift, Span<double> values)
    {
        if (_reader is null || !_reader.TryRead(forecast, now, _signs))
            return false;
        (values[0], values[_spans]) = (now, 0);
        for (var span = 1; span < _spans; span++)
        {
            values[span] = _corrections[span].Median(_signs[span], _reader.IsCertain ? default : drift);
            values[_spans + span] = _corrections[span].Spread * _signs[span].Doubt;
            if (_signs[span].AnnouncedRise is > 1 and var rise)
            {
                var doubt = Math.Min(CostDoubtMax, CostDoubt * Math.Log(rise));
                values[_spans + span] = double.Hypot(values[_spans + span], doubt * values[span]);
            }
        }
        return true;
    }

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
