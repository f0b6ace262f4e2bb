namespace ShardStore.Cli.Files;

/// <summary>Places the rows of a trace on evenly spaced steps. A step without a row is a gap.</summary>
internal static class TraceGrid
{
    /// <summary>This many rows may always be missing; a longer trace may lack as many as it has. More suggest a
    /// mistyped time, which could otherwise fill the memory.</summary>
    private const int MissingRowsFree = 1000;

    private const double ToleranceS = 1e-6;
    private const double HourSeconds = 3600;

    /// <param name="times">Of at least two rows, in seconds.</param>
    /// <param name="statedStepS">The step that the file states, if any.</param>
    /// <param name="lacksZone">Whether the times are dates without a time zone, which were read as UTC.</param>
    /// <param name="complain">Is given the index of a row that does not fit, and the reason.</param>
    /// <returns>The step, and the number of each row's step, from 0.</returns>
    public static (double StepS, int[] Places) Of(
        double[] times, double? statedStepS, bool lacksZone, Action<int, string> complain)
    {
        double[] distances = [.. times.Zip(times.Skip(1), (before, time) => time - before)];
        var stepS = statedStepS ?? StepOf(distances);
        // If no two rows are one step apart, the stated step is wrong; the rows between them are not missing.
        var mayLackRows = Array.Exists(distances, distance => StepsIn(distance, stepS) == 1);
        var missingMax = Math.Max(MissingRowsFree, times.Length);
        var places = new int[times.Length];
        for (var i = 1; i < times.Length; i++)
        {
            var (passed, steps) = (distances[i - 1], StepsIn(distances[i - 1], stepS));
            var misfit = $"is {passed} s after the previous line; the step is {stepS} s";
            var isClockChange = lacksZone && Math.Abs(Math.Abs(passed - stepS) - HourSeconds) < 1
                && MayChangeClocks(times[i - 1]);
            var advice = isClockChange
                ? "; if daylight saving time changed here, add a first line such as '# time_zone: Europe/Berlin'"
                : "";
            places[i] = places[i - 1] + 1;
            if (passed <= 0)
                complain(i, $"goes back in time from {times[i - 1]} to {times[i]}; times must increase{advice}");
            else if (steps is null || !mayLackRows || isClockChange)
                complain(i, misfit + advice);
            else if (places[i - 1] + steps - i > missingMax)
                complain(i, $"{misfit}, and at most {missingMax} rows may be missing");
            else
                places[i] = places[i - 1] + (int)steps;
        }
        return (stepS, places);
    }

    /// <summary>Replaces each NaN by the value before it, or at the start by the first value. Interpolating would
    /// let a forecast that is being evaluated see the future.</summary>
    public static double[] Filled(double[] values)
    {
        var last = Array.Find(values, double.IsFinite);
        return Array.ConvertAll(values, value => last = double.IsNaN(value) ? last : value);
    }

    /// <summary>The shortest distance, if the others are multiples of it and it is more than a stray row. Otherwise
    /// the most frequent distance, so that the errors name the rows that differ from it.</summary>
    private static double StepOf(double[] distances)
    {
        var groups = distances.Where(distance => distance > 0).GroupBy(distance => Math.Round(distance, 5))
            .Select(group => (Distance: group.First(), Count: group.Count())).OrderBy(group => group.Distance).ToList();
        if (groups.Count == 0)
            return 0;
        var (shortest, usual) = (groups[0], groups.MaxBy(group => group.Count));
        return 10 * shortest.Count >= usual.Count
            && groups.TrueForAll(group => StepsIn(group.Distance, shortest.Distance) is not null)
            ? shortest.Distance
            : usual.Distance;
    }

    /// <summary>Returns null if the distance is not a whole number of steps.</summary>
    private static double? StepsIn(double distance, double stepS) =>
        Math.Round(distance / stepS) is >= 1 and var steps && Math.Abs(distance - (steps * stepS)) <= steps * ToleranceS
            ? steps
            : null;

    /// <summary>Daylight saving time starts and ends in the night, around a weekend in spring or autumn.</summary>
    private static bool MayChangeClocks(double unixS) => DateTimeOffset.FromUnixTimeSeconds((long)unixS) is
    {
        Month: 3 or 4 or 9 or 10 or 11,
        DayOfWeek: >= DayOfWeek.Thursday or DayOfWeek.Sunday,
        Hour: <= 3 or 23,
    };
}
