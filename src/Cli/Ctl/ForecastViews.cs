using System.Globalization;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>Draws what is coming: time runs down, the error band lies across, and above it what was said before of the
/// last hours beside what came.</summary>
internal static class ForecastViews
{
    /// <summary>Past steps drawn: enough to judge by, and the future still fits on a screen.</summary>
    private const int PastRowsMax = 16;

    /// <summary>Moves of a node that are listed, the newest.</summary>
    private const int MovesMax = 8;

    /// <summary>Rows of a node's forecast, whose steps may be as short as 15 s.</summary>
    private const int NodeRowsMax = 24;

    public static void DrawShard(AdminClient client, string json, IAnsiConsole screen)
    {
        var forecast = client.Parse(json, AdminJson.Default.ForecastView);
        screen.Say($"shard {forecast.Shard}, {Terms.Of(forecast.Metric)}, model {forecast.Method}, "
            + Terms.Of(forecast.State)
            + (forecast.Reason is { } reason ? $": {reason}" : "") + $"; {forecast.HistorySteps} steps of history");
        var past = forecast.Past.Skip(Math.Max(0, forecast.Past.Count - PastRowsMax)).ToList();
        var top = forecast.Values.SelectMany(row => row)
            .Concat(past.SelectMany(row => new[] { row.High, row.Came ?? 0 })).DefaultIfEmpty(0).Max();
        string[] levels = [.. forecast.Levels.Select(level => Level(level) + ">")];
        var table = Table(["time", .. levels, "actual>", ""]);
        foreach (var row in past)
            table.Row(PastRow(row, forecast.Levels, top));
        if (past.Count > 0)
            table.Row([Text("now")]);
        for (var step = 0; step < forecast.Values.Count; step++)
        {
            var unixMs = forecast.StartUnixMs + (long)(step * forecast.StepSeconds * 1000);
            var values = forecast.Values[step];
            table.Row([
                Text(Quantity.Time(unixMs)), .. values.Select(value => Text(Quantity.Number(value))), Text(""),
                Band(values, forecast.Levels, top).Draw()]);
        }
        screen.Write(table);
        screen.Say(BandRow.Legend);
        foreach (var part in forecast.Parts)
            screen.Say(PartOf(forecast, part));
        WriteRecord(forecast, screen);
        RangeViews.DrawLevels(forecast, screen);
    }

    public static void DrawNode(AdminClient client, string json, IAnsiConsole screen)
    {
        var forecast = client.Parse(json, AdminJson.Default.NodeForecastView);
        if (forecast.SampleAgeMs is { } ageMs && ageMs > UtilizationView.CurrentAgeMsMax)
        {
            screen.Say($"{forecast.Node} has not reported its load for {Quantity.Seconds(ageMs / 1000.0)}, so it "
                + "has no current forecast. See `shardstore ctl status`.");
            return;
        }
        foreach (var line in Summary(forecast))
            screen.Say(line);
        var past = PastOf(forecast);
        var top = forecast.High.Append(forecast.Threshold).Append(forecast.Current)
            .Concat(past.Select(row => row.Came)).Max();
        string[] came = past.Count > 0 ? ["actual>"] : [];
        var table = Table(["time", Level(0.5) + ">", Level(forecast.HighLevel) + ">", .. came, ""]);
        foreach (var row in past)
        {
            table.Row(
                Text(Quantity.Time(row.UnixMs)), Text(""), Text(""),
                Text(Quantity.Share(row.Came), row.Came > forecast.Threshold ? "red" : ""),
                new BandRow(top).Mark(forecast.Threshold, '╎').Mark(row.Came, '●').Draw());
        }
        if (past.Count > 0)
            table.Row([Text("now")]);
        var width = Math.Max(1, (forecast.Median.Count + NodeRowsMax - 1) / NodeRowsMax);
        for (var step = 0; step < forecast.Median.Count; step += width)
        {
            var (middle, high) = (HighestOf(forecast.Median, step, width), HighestOf(forecast.High, step, width));
            var unixMs = forecast.StartUnixMs + (long)(step * forecast.StepSeconds * 1000);
            var low = forecast.Low.Skip(step).Take(width).Append(middle).Min();
            var band = new BandRow(top).Fill(low, high, '▒').Mark(forecast.Threshold, '╎').Mark(middle, '┃');
            table.Row([
                Text(Quantity.Time(unixMs)), Text(Quantity.Share(middle)),
                Text(Quantity.Share(high), high > forecast.Threshold ? "red" : ""), .. came.Select(_ => Text("")),
                band.Draw()]);
        }
        screen.Write(table);
        screen.Say(BandRow.Legend);
        if (width > 1)
            screen.Say($"each row shows the maximum of {width} steps of {Quantity.Seconds(forecast.StepSeconds)}");
        foreach (var move in forecast.Moves.TakeLast(MovesMax))
            screen.Say(MoveOf(move));
        WriteParts(forecast, screen);
        RangeViews.DrawResources(forecast, screen);
    }

    /// <summary>What was measured, in as many rows as a shard has of the past: of each the highest.</summary>
    private static List<(long UnixMs, double Came)> PastOf(NodeForecastView forecast)
    {
        if (forecast.Past is not { Values.Count: > 0 } past)
            return [];
        var width = (past.Values.Count + PastRowsMax - 1) / PastRowsMax;
        return
        [
            .. past.Values.Select((came, step) => (Came: came, Row: step / width))
                .Where(step => step.Came is not null).GroupBy(step => step.Row)
                .Select(row => (
                    past.StartUnixMs + (row.Key * width * past.StepSeconds * 1000L),
                    row.Max(step => step.Came!.Value))),
        ];
    }

    private static string MoveOf(NodeMoveView move)
    {
        var what = move.Kind switch
        {
            "leaderTransfer" => $"leadership of shard {move.Shard} from {move.From} to {move.To}",
            "addReplica" => $"new replica of shard {move.Shard} on {move.To}",
            "removeReplica" => $"removal of shard {move.Shard} from {move.From}",
            _ => $"shard {move.Shard} from {move.From} to {move.To}",
        };
        return $"{Quantity.Time(move.UnixMs)}: {what}, {move.State}";
    }

    private static IEnumerable<string> Summary(NodeForecastView forecast)
    {
        var lasting = Quantity.Share(forecast.Current);
        var measured = forecast.Measured is { } share ? Quantity.Share(share) : lasting;
        yield return $"node {forecast.Node}, {Terms.Of(forecast.Metric)}, now {measured}, limit "
            + Quantity.Share(forecast.Threshold);
        if (measured != lasting)
        {
            yield return $"the planner assumes {lasting}: the median of the last few seconds, adjusted for moves in "
                + "progress";
        }
        if (forecast.Current > forecast.Threshold)
        {
            yield return "over the limit";
            yield break;
        }
        var seconds = forecast.Median.Count * forecast.StepSeconds;
        var (soon, even) = (forecast.BreachUnixMsAct, forecast.BreachUnixMsP50);
        yield return $"probability of exceeding the limit at any time within {Quantity.Seconds(seconds)}: "
            + Words.Chance(forecast.OverloadProbability)
            + (soon is not null && soon != even ? $"; reaches the alert probability by {Quantity.Time(soon)}" : "")
            + (even is not null ? $"; reaches 50 % by {Quantity.Time(even)}" : "")
            + (forecast.Peak is { } peak ? $"; likely peak {Quantity.Share(peak)}" : "");
    }

    private static double HighestOf(IReadOnlyList<double> steps, int first, int count) =>
        steps.Skip(first).Take(count).Max();

    private static Cell[] PastRow(PastForecastView row, IReadOnlyList<double> levels, double top)
    {
        var cells = levels.Select(level => Text(level switch
        {
            0.1 => Quantity.Number(row.Low),
            0.5 => Quantity.Number(row.Median),
            0.9 => Quantity.Number(row.High),
            _ => "",
        }));
        var band = new BandRow(top).Fill(row.Low, row.High, '▒').Mark(row.Median, '┃').Mark(row.Came, '●');
        var came = row.Came is { } value ? Quantity.Number(value) : "-";
        return [Text(Quantity.Time(row.StartUnixMs)), .. cells, Text(came), band.Draw()];
    }

    private static BandRow Band(IReadOnlyList<double> values, IReadOnlyList<double> levels, double top)
    {
        var band = new BandRow(top);
        if (values.Count == 0)
            return band;
        var (low, high) = (At(0.1, values[0]), At(0.9, values[^1]));
        return band.Fill(high, values[^1], '░').Fill(low, high, '▒').Mark(At(0.5, values[values.Count / 2]), '┃');

        double At(double level, double otherwise)
        {
            for (var i = 0; i < levels.Count; i++)
            {
                if (levels[i] == level)
                    return values[i];
            }
            return otherwise;
        }
    }

    /// <summary>Where the part changes the forecast, and by how much at most.</summary>
    private static string PartOf(ForecastView forecast, ForecastPartView part)
    {
        var steps = Enumerable.Range(0, part.Multipliers.Count).Where(step => part.Multipliers[step] != 1).ToList();
        var farthest = steps.Select(step => part.Multipliers[step]).MaxBy(factor => Math.Abs(Math.Log(factor)));
        string At(int step) => Quantity.Time(forecast.StartUnixMs + (long)(step * forecast.StepSeconds * 1000));
        return steps.Count == 0
            ? $"profile: {part.Kind} {part.Name}"
            : $"profile: {part.Kind} {part.Name}, times {Quantity.Number(farthest)} from {At(steps[0])} to "
                + At(steps[^1] + 1);
    }

    private static void WriteRecord(ForecastView forecast, IAnsiConsole screen)
    {
        if (forecast.Members.Count > 0)
        {
            var members = forecast.Members.OrderByDescending(member => member.Middle)
                .Select(member => $"{member.Method} {Quantity.Share(member.Short)} {Quantity.Share(member.Middle)} "
                    + Quantity.Share(member.Long));
            screen.Say($"ensemble weights for steps 1–4, 5–12 and 13–30: {string.Join(", ", members)}");
        }
        if (forecast.Coverage.Any(level => level.Share is not null))
        {
            screen.Say("observed coverage: " + string.Join(", ", forecast.Coverage
                .Where(level => level.Share is not null)
                .Select(level => $"{Level(level.Level)} {Quantity.Share(level.Share!.Value)}"))
                + $" in {Quantity.Number(forecast.Coverage.Max(level => level.Compared))} comparisons");
        }
        foreach (var score in forecast.Scores)
        {
            screen.Say(
                $"backtest {score.Method}: loss {Quantity.Number(score.Loss)} over {score.Windows} windows"
                + (score.BeatsBaseline ? ", beats the baselines" : ""));
        }
    }

    private static void WriteParts(NodeForecastView forecast, IAnsiConsole screen)
    {
        const int partsMax = 8;
        var parts = forecast.Parts.Take(partsMax)
            .Select(part => $"shard {part.Shard}{(part.Leads ? " (leads)" : "")} {Percent(part.Share)}").ToList();
        if (forecast.Parts.Count > partsMax)
        {
            var rest = forecast.Parts.Skip(partsMax).Sum(part => part.Share);
            parts.Add($"{forecast.Parts.Count - partsMax} more shards {Percent(rest)}");
        }
        parts.Add($"overhead {Percent(forecast.BackgroundShare)}");
        screen.Say($"at its peak, {Quantity.Time(forecast.PeakUnixMs)}: {string.Join(", ", parts)}");
        if (forecast.UntrustedShare > 0)
        {
            screen.Say(
                $"{Quantity.Share(forecast.UntrustedShare)} of that comes from shards with too little history for a "
                + "reliable forecast");
        }
    }

    private static string Percent(double share) =>
        (share * 100).ToString("0.#", CultureInfo.InvariantCulture) + " %";

    private static string Level(double level) => "P" + (level * 100).ToString("0.#", CultureInfo.InvariantCulture);
}
