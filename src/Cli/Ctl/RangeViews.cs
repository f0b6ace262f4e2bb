using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>Shows the forecasts of a node's other resources, or of a shard's mix and size, side by side. Each has its
/// range and its past accuracy.</summary>
internal static class RangeViews
{
    private const int RowsMax = 6;

    public static void DrawResources(NodeForecastView forecast, IAnsiConsole screen)
    {
        var resources = forecast.Resources ?? [];
        if (forecast.Accuracy is { } accuracy)
            screen.Say($"CPU: {Describe(accuracy)}");
        foreach (var other in resources)
        {
            screen.Say($"{Terms.Of(other.Resource)}: now {Quantity.Share(other.Current)}, "
                + $"peak {Quantity.Share(other.Peak)}, limit {Quantity.Share(other.Threshold)}"
                + (other.BreachUnixMsP50 is { } breachMs ? $", expected to exceed it by {Quantity.Time(breachMs)}" : "")
                + (other.Accuracy is { } known ? $"; {Describe(known)}" : ""));
        }
        Draw(screen, forecast.StartUnixMs, forecast.StepSeconds,
            [.. resources.Select(each => new Column(each.Resource, each.Low, each.Median, each.High, Quantity.Share))]);
    }

    public static void DrawLevels(ForecastView forecast, IAnsiConsole screen)
    {
        var levels = forecast.MixAndSize ?? [];
        foreach (var level in levels)
        {
            screen.Say($"{Terms.Of(level.Metric)}: now {FormatOf(level)(level.Current)}; " + (level.Method == "present"
                ? "no method beats the present value in the backtest"
                : $"method {Terms.Of(level.Method)}, with {Quantity.Share(level.RelativeError)} of the present value's "
                    + "error in the backtest"));
        }
        Draw(screen, forecast.StartUnixMs, forecast.StepSeconds,
            [.. levels.Select(each => new Column(each.Metric, each.Low, each.Median, each.High, FormatOf(each)))]);
    }

    private static Func<double, string> FormatOf(LevelForecastView level) =>
        level.Metric == "writeShare" ? Quantity.Share : Quantity.Bytes;

    private static string Describe(ForecastAccuracyView accuracy) =>
        $"forecasts {Quantity.Seconds(accuracy.LeadSeconds)} ahead were off by {Quantity.Number(100 * accuracy.Error)} "
        + $"percentage points (the present value by {Quantity.Number(100 * accuracy.PresentError)}), and the range "
        + $"held in {Quantity.Share(accuracy.Coverage)} of {accuracy.Comparisons} comparisons";

    private static void Draw(IAnsiConsole screen, long startMs, double stepSeconds, Column[] columns)
    {
        if (columns is not [{ Median.Count: > 0 and var steps }, ..])
            return;
        var table = Table(["from", .. columns.Select(column => Terms.InTable(screen, column.Name) + ">")]);
        var width = (steps + RowsMax - 1) / RowsMax;
        foreach (var row in Enumerable.Range(0, steps).Chunk(width))
        {
            table.Row([
                Text(Quantity.Time(startMs + (long)(1000 * row[0] * stepSeconds))),
                .. columns.Select(column => Text(column.Highest(row)))]);
        }
        screen.Write(table);
        screen.Say("each row shows its highest median, with the likely range in parentheses");
    }

    private sealed record Column(
        string Name, IReadOnlyList<double> Low, IReadOnlyList<double> Median, IReadOnlyList<double> High,
        Func<double, string> Format)
    {
        public string Highest(int[] steps)
        {
            var step = steps.MaxBy(at => Median[at]);
            var (low, median, high) = (Format(Low[step]), Format(Median[step]), Format(High[step]));
            return low == high ? median : $"{median} ({low} to {high})";
        }
    }
}
