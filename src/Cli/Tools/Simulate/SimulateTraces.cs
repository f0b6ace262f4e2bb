using ShardStore.Balancer.Simulation;
using ShardStore.Cli.Files;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>Reads traces as demand: a column is a shard, a point is a forecast step, or several where they are long.
/// </summary>
internal static class SimulateTraces
{
    /// <summary>Between these bounds a point is a forecast step of its own length. One that is shorter, has no clock or
    /// is longer than <see cref="PointSecondsMax"/> stands for the usual length. Unit: seconds.</summary>
    public const int StepSecondsMin = 60;
    public const int StepSecondsMax = 900;
    public const int StepSecondsUsual = 300;

    /// <summary>Points up to that length keep their pace: what is between them is a straight line of usual steps, with
    /// the jitter of generated loads. An hour that is played in five minutes changes twelve times faster than any
    /// balancer of it had to cope with. Unit: seconds.</summary>
    public const int PointSecondsMax = 3600;

    private const double Jitter = 0.03;

    private const double DaySeconds = 86_400;
    private const double HistoryShare = 0.6;
    private const int HistoryDaysMax = 14;
    private const int PointsMin = 100;

    /// <returns>The demand of every wide file by name, and what was left out, with reasons.</returns>
    /// <exception cref="SimulateException">There is none, or a file cannot be used.</exception>
    public static (IReadOnlyList<DemandTable> Traces, IReadOnlyList<string> LeftOut) Read(
        SimulateOptions options, Action<string> warn)
    {
        var paths = new TracePaths("trace", options.TracePath!, options.Only);
        var (traces, leftOut) = (new List<DemandTable>(), new List<string>());
        foreach (var file in paths.Taken)
        {
            var name = Path.GetFileNameWithoutExtension(file);
            var trace = Load(file).ReportGaps(warn);
            if (Refusal(trace, options) is { } reason)
                leftOut.Add($"{name}: {reason}");
            else
                traces.Add(Table(name, trace, options));
        }
        if (traces.Count > 0)
            return (traces, leftOut);
        throw new SimulateException(leftOut.Count > 0
            ? $"--trace {options.TracePath}: nothing to simulate; {string.Join("; ", leftOut.Take(3))}"
            : paths.WhyNone);
    }

    private static TraceFile Load(string path)
    {
        try
        {
            return TraceFile.Load(path);
        }
        catch (TraceFormatException e)
        {
            throw new SimulateException(e.Message, e);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new SimulateException(e.Message, e);
        }
    }

    private static string? Refusal(TraceFile trace, SimulateOptions options)
    {
        var points = trace.TimesS.Count;
        if (trace.Columns.Count == 1 && !options.SumsColumns)
            return "one column, which is one shard and leaves nothing to balance";
        if (points < PointsMin)
            return $"{points} points, at least {PointsMin} are needed";
        var first = (int)(HistoryShare * points);
        return trace.Values.All(column => column.AsSpan(first).IndexOfAnyExcept(0.0) < 0)
            ? "no demand in its scored part"
            : null;
    }

    private static DemandTable Table(string name, TraceFile trace, SimulateOptions options)
    {
        var own = trace.TimesS[1] - trace.TimesS[0];
        if (options.SumsColumns)
            trace = trace.Summed([[.. Enumerable.Range(0, trace.Columns.Count)]]);
        var parts = options.StepSeconds is null && own is > StepSecondsMax and <= PointSecondsMax
            ? (int)Math.Round(own / StepSecondsUsual) : 1;
        var (columns, count) = (trace.Values, trace.TimesS.Count);
        if (parts > 1)
        {
            (columns, own) = ([.. trace.Values.Select(column => Between(column, parts))], own / parts);
            count = columns[0].Length;
        }
        var step = options.StepSeconds ?? (own is >= StepSecondsMin and <= StepSecondsMax ? own : StepSecondsUsual);
        var split = (int)(HistoryShare * count);
        var scored = count - split;
        if (options.Days is { } days && (days * DaySeconds / step) + 1 < scored)
        {
            scored = (int)(days * DaySeconds / step) + 1;
            split = BusiestFrom(columns, split, scored);
        }

        var history = Math.Min(split, (int)(HistoryDaysMax * DaySeconds / step));
        var first = split - history;
        var points = columns
            .Select(column => Array.ConvertAll(column[first..(split + scored)], value => (float)value)).ToArray();
        var table = new DemandTable(name, points, history, step)
        {
            SeasonSteps = SeasonOf(trace, parts) ?? (int)Math.Clamp(Math.Round(DaySeconds / own), 1, int.MaxValue),
            // In points, so that the place in the season is right whatever a point stands for.
            FirstStep = (long)Math.Floor(trace.TimesS[0] / own) + first,
            Jitter = parts > 1 ? Jitter : 0,
            JitterSeed = 1,
        };
        return table.WithTicksOf(options.TickSeconds);
    }

    /// <summary>Where the part of that length begins that holds the highest demand: a cluster is built for that, and
    /// one built for an idle Sunday would be a tenth of it.</summary>
    private static int BusiestFrom(IReadOnlyList<double[]> columns, int from, int length)
    {
        var points = Enumerable.Range(from, columns[0].Length - from);
        var peak = points.MaxBy(point => columns.Sum(column => column[point]));
        var steps = length - 1;
        return Math.Min(from + ((peak - from) / steps * steps), columns[0].Length - length);
    }

    /// <summary>In steps, as the header says; one that never comes stays that.</summary>
    private static int? SeasonOf(TraceFile trace, int parts) =>
        trace.SeasonSteps is > 1 and var points ? points * parts : trace.SeasonSteps;

    /// <summary>The same column with that many steps from each point to the next, on a straight line.</summary>
    private static double[] Between(double[] column, int parts)
    {
        var steps = new double[((column.Length - 1) * parts) + 1];
        for (var i = 0; i < steps.Length; i++)
        {
            var (point, part) = (i / parts, (double)(i % parts) / parts);
            var next = column[Math.Min(point + 1, column.Length - 1)];
            steps[i] = column[point] + ((next - column[point]) * part);
        }
        return steps;
    }
}
