namespace ShardStore.Balancer.Forecasting;

/// <summary>
/// Forecasts all series of a cluster, round after round: the combination answers, and a rolling backtest, which scores
/// every member on what came, tells it whom to listen to. Deterministic: the same rounds give the same answers. A round
/// without new samples costs next to nothing, so it may run more often than samples arrive. Owned by one caller at a
/// time.
/// </summary>
public sealed class DemandForecaster
{
    /// <summary>Series whose record is started from their own past in one round. Each costs as much as
    /// thirty forecasts; the rest wait with a plain mean of the members, so that a new controller's first
    /// rounds are short.</summary>
    public const int WarmUpsPerRoundMax = 16;

    /// <summary>Rounds after which a series that is no longer asked for is forgotten.</summary>
    public const int AbsentRoundsMax = 64;

    /// <summary>Forecasts scored to their end that make a record.</summary>
    internal const int ScoredForecastsMin = 8;

    /// <summary>The first member: it needs no history and no fit, and losses are told relative to its own.</summary>
    internal const int LastValueIndex = 0;

    /// <summary>The LSTM takes about a millisecond for each, and a step of a round should take only a few.</summary>
    private const int SeriesPerPause = 4;

    private readonly IDemandForecaster[] _members;
    private readonly string[] _names;
    private readonly int _baselines;
    private readonly ForecastTuning _tuning;
    private readonly RoundClock _clock;
    private readonly bool _isLean;
    private readonly string? _modelProblem;
    private readonly Dictionary<SeriesId, SeriesRecord> _records = [];
    private long _round;

    /// <param name="models">Members beside the baselines.</param>
    /// <param name="modelProblem">Why a model that should be among them is not; every forecast then says so.</param>
    /// <param name="ticks">A clock for <see cref="ForecastRound.Times"/>; null: they are 0.</param>
    public DemandForecaster(
        IReadOnlyList<IDemandForecaster> models, string? modelProblem = null, Func<long>? ticks = null)
        : this(Baselines(), models, ForecastTuning.Default, modelProblem, ticks)
    {
    }

    internal DemandForecaster(
        IReadOnlyList<IDemandForecaster> baselines, IReadOnlyList<IDemandForecaster> models, ForecastTuning tuning,
        string? modelProblem, Func<long>? ticks)
    {
        _members = [.. baselines, .. models];
        _names = [.. _members.Select(m => m.Name), Combination.MethodName];
        _baselines = baselines.Count;
        _tuning = tuning;
        _clock = new RoundClock(_members.Length, ticks);
        _modelProblem = modelProblem;
    }

    private DemandForecaster(ForecastPace pace)
        : this([])
        => (Pace, _isLean) = (pace, true);

    /// <summary>The baselines alone, for a simulation of so many series: the same forecasts, without what only people
    /// look at (losses, coverage, weights, past, reasons), and at the pace of
    /// <see cref="ForecastPace.ForSimulated"/>.</summary>
    public static DemandForecaster OfBaselines(int series) => new(ForecastPace.ForSimulated(series));

    /// <summary>With the forecasters that need no trained model, and a trained one, or, if that cannot be used
    /// (<paramref name="problem"/>), without it and the reason in every round.</summary>
    public static DemandForecaster Standard(
        IDemandForecaster? trained, string? problem = null, Func<long>? ticks = null)
    {
        var baselines = Baselines();
        // Theta is there to compare with: the others together are as good without it.
        var models = StatisticalForecasters.Create()
            .Where(m => m is not Theta && baselines.All(b => b.Name != m.Name)).ToList();
        if (trained is not null)
        {
            models.Add(trained);
        }

        return new DemandForecaster(baselines, models, ForecastTuning.Default, problem, ticks);
    }

    /// <summary>One that expects the last value to stay, with the spread that this was measured to have.</summary>
    internal static DemandForecaster OfLastValue()
        => new([new LastValue()], [], ForecastTuning.Default, modelProblem: null, ticks: null);

    /// <summary>A new one with the same members, each with the same weight whatever it has been worth.</summary>
    internal DemandForecaster WithoutGates()
        => new(
            _members[.._baselines], _members[_baselines..], _tuning with { WeightPower = 0 }, ModelProblem,
            ticks: null);

    /// <summary>A new one with the same members, for series that must not compete with these for the work of a round.
    /// </summary>
    public DemandForecaster WithoutRecords()
        => new(_members[.._baselines], _members[_baselines..], _tuning, ModelProblem, ticks: null) { Pause = Pause };

    /// <summary>Why a model that should be among the candidates is not; null when nothing is missing.</summary>
    public string? ModelProblem => _modelProblem ?? (_members[^1] as LstmForecaster)?.LoadProblem;

    /// <summary>Is called between the steps of a round, and may block. It changes no result.</summary>
    public Action? Pause { get; set; }

    /// <summary>How much a round may do.</summary>
    internal ForecastPace Pace { get; } = ForecastPace.Live;

    /// <summary>Names of the candidates in the order of <see cref="SeriesForecast.Losses"/>: the baselines, the
    /// models, the combination.</summary>
    public IReadOnlyList<string> CandidateNames => _names;

    /// <summary>Forecasts every series for <paramref name="steps"/> steps (1 to
    /// <see cref="ForecastLevels.StepsMax"/>). Ids are unique in a round. A change of <paramref name="steps"/>
    /// starts the records again.</summary>
    public ForecastRound Forecast(IReadOnlyList<SeriesView> series, int steps)
    {
        ForecastLevels.CheckSteps(steps);
        _round++;
        _clock.Reset();
        var records = new SeriesRecord[series.Count];
        var views = new SeriesView[series.Count];
        for (var i = 0; i < records.Length; i++)
        {
            records[i] = Record(series[i], steps);
            views[i] = records[i].Adjust(series[i]);
            records[i].Observe(views[i].History, series[i].History);
        }

        WarmUp(views, records, steps);
        Answer(views, records, steps);
        ForgetAbsent();
        return new ForecastRound(Array.ConvertAll(records, r => r.Answer!), ModelProblem)
        {
            BaselineCount = _baselines,
            Times = _clock.Times(_names),
        };
    }

    private static IDemandForecaster[] Baselines()
        => [new LastValue(), new SeasonalNaive(), new RecentMean(), RecentMean.Long()];

    private SeriesRecord Record(SeriesView view, int steps)
    {
        if (!_records.TryGetValue(view.Id, out var record)
            || record.Backtest.Steps != steps || !record.Continues(view))
        {
            record = new SeriesRecord(_members.Length, steps, _tuning);
            _records[view.Id] = record;
        }
        else if (record.LastRound == _round)
        {
            throw new ArgumentException(
                $"Series {view.Id.Value} is given twice in a round: ids are unique.", nameof(view));
        }

        record.LastRound = _round;
        return record;
    }

    private void WarmUp(IReadOnlyList<SeriesView> series, SeriesRecord[] records, int steps)
    {
        for (int i = 0, left = Pace.WarmUpsPerRound; i < records.Length && left > 0; i++)
        {
            var record = records[i];
            if (record.Warm || series[i].History.Count < BacktestWarmUp.HistoryMin(steps))
            {
                continue;
            }

            record.Warm = true;
            // One that grew up here has a record of forecasts it really made.
            if (record.Backtest.ScoredForecasts < ScoredForecastsMin)
            {
                record.Answer = null;
                BacktestWarmUp.Run(_members, series[i], record, steps, Pause);
                left--;
            }
        }
    }

    private void Answer(IReadOnlyList<SeriesView> series, SeriesRecord[] records, int steps)
    {
        var stale = Enumerable.Range(0, records.Length).Where(i => records[i].Answer is null).ToList();
        var byMember = new QuantileForecast?[_members.Length][];
        for (var member = 0; member < byMember.Length; member++)
        {
            _clock.Start();
            FitRenewal.Run((_members[member], member), series, records, Pace, Pause);
            _clock.StopFit(member);
            byMember[member] = ForecastMember(member, stale, series, records, steps);
            _clock.StopForecast(member);
        }

        var raw = new QuantileForecast[_members.Length];
        for (var place = 0; place < stale.Count; place++)
        {
            Pause?.Invoke();
            var (view, record) = (series[stale[place]], records[stale[place]]);
            for (var member = 0; member < raw.Length; member++)
            {
                raw[member] = byMember[member][place] ?? Silent(member, byMember[LastValueIndex][place]!);
            }

            var forecasts = record.Publish(raw);
            if (record.IsDue(view.History))
            {
                record.Backtest.Issue(view.History.LastStep, forecasts);
            }

            record.Answer = Conclude(view, record, forecasts[^1]);
        }
    }

    /// <summary>A member's forecast of each stale series; null where its first fit waits for its turn.</summary>
    private QuantileForecast?[] ForecastMember(
        int member, List<int> stale, IReadOnlyList<SeriesView> series, SeriesRecord[] records, int steps)
    {
        // Without a fit a forecast costs as much as one; only the last value, which must answer, may do without.
        var asked = stale.FindAll(i => member == LastValueIndex || records[i].HasTriedFit(member));
        var inputs = asked.ConvertAll(
            i => new ForecastInput(series[i].History.Samples, series[i].PlacedShape, records[i].FitOf(member)));
        var answers = new List<QuantileForecast>(inputs.Count);
        foreach (var batch in inputs.Chunk(Pause is null ? Math.Max(1, inputs.Count) : SeriesPerPause))
        {
            Pause?.Invoke();
            answers.AddRange(_members[member].ForecastMany(batch, steps));
        }

        var forecasts = new QuantileForecast?[stale.Count];
        for (int place = 0, taken = 0; taken < asked.Count; place++)
        {
            if (stale[place] == asked[taken])
            {
                forecasts[place] = answers[taken++];
            }
        }

        return forecasts;
    }

    private QuantileForecast Silent(int member, QuantileForecast last)
        => last with { Method = _names[member], State = ForecastState.NotEnoughHistory };

    private SeriesForecast Conclude(SeriesView view, SeriesRecord record, QuantileForecast combined)
    {
        var acting = combined.State != ForecastState.Ok ? combined
            : ModelProblem is null ? combined with { Reason = _isLean ? null : record.Backtest.Explain() }
            : combined with { State = ForecastState.Fallback, Reason = ModelProblem };
        var (forecast, parts) = record.Adjustment?.Reapply(acting) ?? (acting, []);
        var answer = new SeriesForecast(view.Id, forecast, [])
        {
            HistoryCount = view.History.Count,
            LastStep = view.History.LastStep,
        };
        if (_isLean)
        {
            return answer;
        }

        record.Trail.Add(view.History.LastStep, forecast);
        return answer with
        {
            Losses = [.. _names.Select((name, candidate) => record.Backtest.LossOf(candidate, name))],
            Parts = parts,
            Members = record.Members(_names),
            Coverage = record.Backtest.Quantiles.Coverage(),
            Past = record.Trail.Until(view.History.LastStep),
        };
    }

    private void ForgetAbsent()
    {
        foreach (var (id, record) in _records)
        {
            if (_round - record.LastRound > AbsentRoundsMax)
            {
                _records.Remove(id);
            }
        }
    }
}
