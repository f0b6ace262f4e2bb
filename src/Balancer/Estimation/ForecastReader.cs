namespace ShardStore.Balancer;

/// <summary>What is known of a shard's demand at one moment to come. Unit: ops/s.</summary>
/// <param name="Base">Demand now, and what the forecast changes by beyond its own doubt: an announced sale is believed,
/// however little its small ups and downs have been worth.</param>
/// <param name="Course">The rest of what the forecast changes by.</param>
/// <param name="Return">What is expected to pass of the difference between demand and forecast now.</param>
/// <param name="Doubt">Sigma of the error, before it is held against what came.</param>
internal readonly record struct DemandSigns(double Base, double Course, double Return, double Doubt)
{
    /// <summary>The factor by which a profile raises the demand from now until then, or else at most 1.</summary>
    public double AnnouncedRise { get; init; }
}

/// <summary>Reads forecasts at given moments, on a straight line between the middles of their steps. Those of a round
/// mostly share step, age and levels, so where to read is worked out once for many.</summary>
/// <param name="seconds">From now; the first is the middle of the time that demand was measured over.</param>
/// <param name="spans">If given, each moment stands for a span, and has the highest announced factor in it.</param>
internal sealed class ForecastReader(double[] seconds, (double From, double To)[]? spans = null)
{
    /// <summary>Less is no measurement: errors on pure noise leave about that much by chance.</summary>
    private const double ErrorLeftMin = 0.01;

    /// <summary>Up to which a change of the forecast is within its own doubt.</summary>
    private const double SmallSigmas = 2;

    /// <summary>A shard is uncertain by these shares of how far it is off its forecast now, and of its
    /// demand.</summary>
    private const double DoubtOfError = 0.7;
    private const double DoubtOfLevel = 0.02;

    private readonly Place[] _places = new Place[seconds.Length];
    private QuantileForecast? _placed;
    private QuantileColumns _columns = QuantileColumns.Of([0.5]);

    /// <summary>Whether the forecast that was read last has no spread, and is to be taken as it is.</summary>
    public bool IsCertain { get; private set; }

    /// <summary>False where the shard has no forecast to act on.</summary>
    public bool TryRead(ShardLoad shard, Span<DemandSigns> signs) => TryRead(shard.Forecast, shard.PresentOps, signs);

    /// <summary>The same for any rate, whose present value is <paramref name="now"/>.</summary>
    public bool TryRead(QuantileForecast? forecast, double now, Span<DemandSigns> signs)
    {
        if (forecast is not { State: not ForecastState.NotEnoughHistory, Steps: > 0, StepSeconds: > 0 })
            return false;
        Locate(forecast);
        var (middle, upper, sigmas) = _columns;
        var values = forecast.Announced is null ? forecast.Values : forecast.PlainValues();
        var factorNow = FactorAt(forecast, 0);
        var expected = factorNow * _places[0].Read(values, middle);
        // At half the pace that was measured: an error that stays costs an overload, one that goes a transfer.
        var passing = -Math.Log(Math.Max(forecast.ErrorLeft, ErrorLeftMin)) / (2 * QuantileForecast.ErrorLeftSteps);
        var unrest = Square(DoubtOfError * (now - expected)) + Square(DoubtOfLevel * now);
        var sum = expected;
        IsCertain = sigmas <= 0;
        signs[0] = new DemandSigns(now, 0, 0, 0);
        for (var i = 1; i < signs.Length; i++)
        {
            var (place, factor) = (_places[i], FactorAt(forecast, i));
            var median = factor * place.Read(values, middle);
            var sigma = IsCertain ? 0 : double.MaxNative(0, (factor * place.Read(values, upper)) - median) / sigmas;
            var small = SmallSigmas * sigma;
            var course = double.MinNative(double.MaxNative(median - expected, -small), small);
            // 1 − e^−x, near enough and without a call for each of millions.
            var x = passing * place.Steps;
            var passed = 1 - (1 / (1 + x + (0.5 * x * x)));
            // What an event was announced wrongly by ends with it.
            var kept = factor < factorNow ? factor / factorNow : 1;
            signs[i] = IsCertain ? new DemandSigns(median, 0, 0, 0) : new DemandSigns(
                now + median - expected - course - ((1 - kept) * (now - expected)), course,
                kept * passed * (expected - now),
                Math.Sqrt(double.MinNative(1, place.Steps) * (Square(sigma) + (kept * kept * unrest))))
            {
                AnnouncedRise = factor / factorNow,
            };
            sum += median + sigma;
        }
        return double.IsFinite(sum);
    }

    private static double Square(double value) => value * value;

    /// <summary>Without a span, it is the mean over as long a time as demand is measured over.</summary>
    private double FactorAt(QuantileForecast forecast, int moment) => forecast switch
    {
        { Announced: null } => 1,
        { Announced: { } announced, AgeSeconds: var age } => moment > 0 && spans is not null
            ? announced.Max(age + spans[moment].From, age + spans[moment].To)
            : announced.Mean(age + seconds[moment] + seconds[0], age + seconds[moment] - seconds[0]),
    };

    private void Locate(QuantileForecast forecast)
    {
        if (_placed is { } known && _columns.IsFor(forecast.Levels) && known.Values.Length == forecast.Values.Length
            && (known.StepSeconds, known.AgeSeconds) == (forecast.StepSeconds, forecast.AgeSeconds))
        {
            return;
        }
        (_placed, _columns) = (forecast, QuantileColumns.Of(forecast.Levels));
        var (last, width) = (forecast.Steps - 1, forecast.Levels.Length);
        for (var i = 0; i < _places.Length; i++)
        {
            var at = Math.Clamp(((seconds[i] + forecast.AgeSeconds) / forecast.StepSeconds) - 0.5, 0, last);
            _places[i] = new Place(
                (int)at * width, Math.Min((int)at + 1, last) * width, at - (int)at,
                (seconds[i] - seconds[0]) / forecast.StepSeconds);
        }
    }

    /// <summary>A moment between two rows of a forecast, so many steps after the measurement.</summary>
    private readonly record struct Place(int Before, int After, double Part, double Steps)
    {
        public double Read(double[] values, int column) =>
            values[Before + column] + (Part * (values[After + column] - values[Before + column]));
    }
}
