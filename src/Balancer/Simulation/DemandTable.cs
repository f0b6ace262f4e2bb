namespace ShardStore.Balancer.Simulation;

/// <summary>
/// What clients ask of every shard, for all of the simulated time: points at a forecast step's distance, straight lines
/// between them, and what jitters within a step. The same for every strategy: clients do not mind where shards lie.
/// </summary>
public sealed class DemandTable
{
    /// <summary>A tick's length where a forecast step is a multiple of it. Unit: seconds.</summary>
    private const double TickSecondsAim = 60;

    private const double DaySeconds = 86_400;

    private readonly float[][] _points;

    // Applied as a point is read: a second copy of a hundred thousand shards' fortnight would take gigabytes.
    private readonly double _factor;

    /// <param name="name">Of the trace or scenario.</param>
    /// <param name="points">Ops/s at the start of every step, one array a shard; the last point ends the last
    /// step.</param>
    /// <param name="historySteps">Steps that are history: the simulation is scored from there on.</param>
    /// <param name="stepSeconds">Of a forecast step.</param>
    public DemandTable(string name, float[][] points, int historySteps, double stepSeconds)
        : this(name, points, historySteps, stepSeconds, 1)
    {
    }

    private DemandTable(string name, float[][] points, int historySteps, double stepSeconds, double factor)
    {
        ArgumentOutOfRangeException.ThrowIfZero(points.Length);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(stepSeconds);
        ArgumentOutOfRangeException.ThrowIfLessThan(historySteps, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(historySteps, points[0].Length - 1);
        (Name, _points, HistorySteps, StepSeconds, _factor) = (name, points, historySteps, stepSeconds, factor);
        TicksPerStep = Math.Max(1, (int)Math.Round(stepSeconds / TickSecondsAim));
        SeasonSteps = (int)Math.Round(DaySeconds / stepSeconds);
    }

    public string Name { get; }

    public int Shards => _points.Length;

    public double StepSeconds { get; }

    /// <summary>Steps after which the demand is expected to repeat itself; 1 or less: never.</summary>
    public int SeasonSteps { get; init; }

    public int HistorySteps { get; }

    public int Steps => _points[0].Length - 1;

    public int ScoredSteps => Steps - HistorySteps;

    /// <summary>Grid position of the first step: steps since Unix time 0.</summary>
    public long FirstStep { get; init; }

    public int TicksPerStep { get; private init; }

    public double TickSeconds => StepSeconds / TicksPerStep;

    /// <summary>Deviation of a tick's demand from the line, as a share of it.</summary>
    public double Jitter { get; init; }

    public ulong JitterSeed { get; init; }

    /// <summary>What operators know of the shards' demand, by shard; empty: nothing.</summary>
    public IReadOnlyList<KnownUsage?> Known { get; init; } = [];

    /// <summary>Null if every shard keeps its mix of requests and its size.</summary>
    public ShardChanges? Changes { get; init; }

    /// <summary>The same demand in ticks of another length.</summary>
    /// <param name="seconds">About so long; a step is a whole number of ticks.</param>
    public DemandTable WithTicksOf(double seconds) =>
        Copy(_factor, Math.Max(1, (int)Math.Round(StepSeconds / seconds)), Changes);

    /// <summary>The same demand, all of it times a factor.</summary>
    public DemandTable Scaled(double factor) => Copy(_factor * factor, TicksPerStep, Changes);

    public DemandTable With(ShardChanges? changes) => Copy(_factor, TicksPerStep, changes);

    /// <summary>The same demand, times a factor for the start of each step.</summary>
    internal DemandTable Times(Func<int, double> factorAt) => Copy(_factor, TicksPerStep, Changes, Array.ConvertAll(
        _points, row => row.Select((point, step) => (float)(point * factorAt(step))).ToArray()));

    /// <summary>Demand at the start of a step, on the line. Unit: ops/s.</summary>
    internal double Point(int shard, int step) => Scale(_points[shard][step]);

    /// <summary>Mean demand in a tick. Unit: ops/s. Ticks count from the first step's start; the demand of the last
    /// one goes on for ever.</summary>
    public double Ops(int shard, int tick)
    {
        var step = tick / TicksPerStep;
        if (step >= Steps)
        {
            (step, tick) = (Steps - 1, (Steps * TicksPerStep) - 1);
        }

        var row = _points[shard];
        var part = ((tick % TicksPerStep) + 0.5) / TicksPerStep;
        var (from, to) = (Scale(row[step]), Scale(row[step + 1]));
        var ops = from + ((to - from) * part);
        return Jitter == 0
            ? ops
            : ops * Math.Max(0, 1 + (Jitter * SeededDraw.Normal(SeededDraw.Mix(JitterSeed, shard, tick))));
    }

    /// <summary>Mean demand in a step, as its roll-up has it.</summary>
    public double StepMean(int shard, int step)
    {
        var sum = 0.0;
        for (var tick = step * TicksPerStep; tick < (step + 1) * TicksPerStep; tick++)
        {
            sum += Ops(shard, tick);
        }

        return sum / TicksPerStep;
    }

    /// <summary>Mean over all scored steps.</summary>
    public double ScoredMean(int shard)
    {
        var sum = 0.0;
        for (var step = HistorySteps; step < Steps; step++)
        {
            sum += 0.5 * (Scale(_points[shard][step]) + Scale(_points[shard][step + 1]));
        }

        return sum / ScoredSteps;
    }

    /// <summary>Sum of all shards' demand, each times its weight: the mean over the scored points, and the largest.
    /// </summary>
    public (double Mean, double Max) ScoredSums(double[] weights)
    {
        var (sum, max) = (0.0, 0.0);
        for (var point = HistorySteps; point <= Steps; point++)
        {
            var all = 0.0;
            for (var shard = 0; shard < weights.Length; shard++)
            {
                all += weights[shard] * Scale(_points[shard][point]);
            }

            (sum, max) = (sum + all, Math.Max(max, all));
        }

        return (sum / (ScoredSteps + 1), max);
    }

    private DemandTable Copy(double factor, int ticksPerStep, ShardChanges? changes, float[][]? points = null) => new(
        Name, points ?? _points, HistorySteps, StepSeconds, factor)
    {
        SeasonSteps = SeasonSteps,
        FirstStep = FirstStep,
        TicksPerStep = ticksPerStep,
        Jitter = Jitter,
        JitterSeed = JitterSeed,
        Known = Known,
        Changes = changes,
    };

    private float Scale(float point) => (float)(point * _factor);

    /// <summary>Unix milliseconds at the start of a tick.</summary>
    public long TickMs(int tick) => (long)(((FirstStep * StepSeconds) + (tick * TickSeconds)) * 1000);
}
