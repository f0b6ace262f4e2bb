using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Balancer.Scaling;
using ShardStore.Cli.Ctl;
using Spectre.Console;

namespace ShardStore.Cli.Tools.Simulate;

internal sealed record TraceScores(string Trace, double Hours, IReadOnlyList<ScalingScore> Results);

/// <summary>The result of `simulate scaling`.</summary>
internal sealed record ScalingReport(int LeadMinutes, int MinNodes, int MaxNodes, double Threshold)
{
    public required IReadOnlyList<TraceScores> Traces { get; init; }

    public IReadOnlyList<ScalingScore> Totals =>
    [
        .. Traces.SelectMany(trace => trace.Results).GroupBy(score => score.Strategy).Select(all => new ScalingScore(
            all.Key, all.Sum(score => score.NodeHours), all.Sum(score => score.OverloadedMinutes),
            all.Sum(score => score.SaturatedMinutes), all.Sum(score => score.NodesAdded))),
    ];

    public required IReadOnlyList<string> LeftOut { get; init; }

    public required IReadOnlyList<string> Notes { get; init; }

    public string ToJson() => JsonSerializer.Serialize(this, ScalingReportJson.Default.ScalingReport);

    public void Print(TextWriter output)
    {
        var screen = Screen.Open(output, output == Console.Out && !Console.IsOutputRedirected);
        foreach (var note in Notes.Concat(LeftOut.Select(reason => $"left out: {reason}")))
            screen.Say(note);
        screen.Say($"{MinNodes} to {MaxNodes} nodes with a lead time of {LeadMinutes} minutes. A cluster is overloaded "
            + $"above {Quantity.Share(Threshold)}, and saturated above 100 %.");
        var table = Screen.Table(
            "trace", "strategy", "node-hours>", "overloaded min>", "saturated min>", "nodes added>", "target>");
        foreach (var trace in Traces.Count > 1 ? Traces.Append(new TraceScores("total", 0, Totals)) : Traces)
        {
            foreach (var score in trace.Results)
            {
                string?[] cells =
                [
                    trace.Trace, score.Strategy.ToString().ToLowerInvariant(), Quantity.Number(score.NodeHours),
                    Quantity.Number(score.OverloadedMinutes), Quantity.Number(score.SaturatedMinutes),
                    Quantity.Number(score.NodesAdded), score.TargetUtilization is { } aim ? Quantity.Share(aim) : null,
                ];
                table.Row([.. cells.Select(cell => Screen.Text(cell))]);
            }
        }
        screen.Write(table);
    }
}

internal sealed class StrategyName() : JsonStringEnumConverter<ScalingStrategy>(JsonNamingPolicy.SnakeCaseLower);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Converters = [typeof(StrategyName)])]
[JsonSerializable(typeof(ScalingReport))]
internal sealed partial class ScalingReportJson : JsonSerializerContext;
