using System.Globalization;
using System.Text;
using ShardStore.Cli.Files;

namespace ShardStore.Scenarios.Balancing;

/// <summary>
/// Turns a trace of one series into many, like tenants in different time zones. Each column starts at another point of
/// the series, and wraps around after a whole number of seasons.
/// </summary>
internal static class ShiftedTrace
{
    public const int Columns = 64;

    public static TraceFile Widen(TraceFile trace)
    {
        if (trace.Values is not [var series])
            return trace;
        var points = series.Length - (series.Length % Math.Clamp(trace.SeasonSteps ?? 1, 1, series.Length));
        var text = new StringBuilder(trace.SeasonSteps is { } season ? $"# season_steps: {season}\n" : "");
        text.Append("timestamp").AppendJoin("", Enumerable.Range(0, Columns).Select(column => $",c{column}"));
        for (var point = 0; point < points; point++)
        {
            text.Append(CultureInfo.InvariantCulture, $"\n{trace.TimesS[point]}");
            for (var column = 0; column < Columns; column++)
                text.Append(CultureInfo.InvariantCulture, $",{series[(point + (column * points / Columns)) % points]}");
        }
        return TraceFile.Parse(new StringReader(text.ToString()), "shifted");
    }
}
