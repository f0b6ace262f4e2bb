using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Balancer.Scaling;
using ShardStore.Balancer.Simulation;
using ShardStore.Cli.Ctl;
using Spectre.Console;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary><paramref name="Results"/> are those of the size that was asked for.</summary>
internal sealed record TraceScores(
    string Trace, double Hours, IReadOnlyList<ScalingScore> Results, IReadOnlyList<SizeScores> Sizes)
{
    public static TraceScores Of(DemandTable demand, int maxNodes, SizeScores[] sizes) => new(
        demand.Name, demand.ScoredSteps * demand.StepSeconds / 3600,
        sizes.Single(size => size.MaxNodes == maxNodes).Results, sizes);
}

/// <summary>The share of a reactive rule's overloaded minutes that predictive scaling avoids: in all sizes together,
/// and in the worst and the best one.</summary>
internal sealed record Reduction(ScalingStrategy Against, double Share, double Lowest, double Highest);

/// <summary>The result of `simulate scaling`.</summary>
internal sealed record ScalingReport(int LeadMinutes, int MinNodes, int MaxNodes, double Threshold)
{
    public required IReadOnlyList<TraceScores> Traces { get; init; }

    public IReadOnlyList<ScalingScore> Totals => Sum(Traces.SelectMany(trace => trace.Results));

    public IReadOnlyList<SizeScores> Sizes =>
    [
        .. Traces.SelectMany(trace => trace.Sizes).GroupBy(size => size.MaxNodes)
            .Select(all => new SizeScores(all.Key, Sum(all.SelectMany(size => size.Results)))),
    ];

    /// <summary>It leaves out a rule that was never overloaded.</summary>
    public IReadOnlyList<Reduction> Reductions =>
        [.. new[] { ScalingStrategy.Reactive, ScalingStrategy.Stabilized }.Select(Against).OfType<Reduction>()];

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
        foreach (var trace in Traces.Count > 1 ? Traces.Append(new TraceScores("total", 0, Totals, [])) : Traces)
        {
            foreach (var score in trace.Results)
            {
                string?[] cells =
                [
                    trace.Trace, NameOf(score.Strategy), Quantity.Number(score.NodeHours),
                    Quantity.Number(score.OverloadedMinutes), Quantity.Number(score.SaturatedMinutes),
                    Quantity.Number(score.NodesAdded), score.TargetUtilization is { } aim ? Quantity.Share(aim) : null,
                ];
                table.Row([.. cells.Select(cell => Screen.Text(cell))]);
            }
        }
        screen.Write(table);
        foreach (var (against, share, lowest, highest) in Reductions)
        {
            screen.Say($"With peaks of {Sizes[0].MaxNodes} to {Sizes[^1].MaxNodes} nodes, predictive scaling avoids "
                + $"{Quantity.Share(share)} of the overloaded minutes of the {NameOf(against)} rule at the same cost "
                + $"({Quantity.Share(lowest)} to {Quantity.Share(highest)}, depending on the size).");
        }
    }

    private static string NameOf(ScalingStrategy strategy) => strategy.ToString().ToLowerInvariant();

    private static ScalingScore[] Sum(IEnumerable<ScalingScore> scores) =>
    [
        .. scores.GroupBy(score => score.Strategy).Select(all => new ScalingScore(
            all.Key, all.Sum(score => score.NodeHours), all.Sum(score => score.OverloadedMinutes),
            all.Sum(score => score.SaturatedMinutes), all.Sum(score => score.NodesAdded))),
    ];

    private Reduction? Against(ScalingStrategy rule)
    {
        var minutes = Sizes.Select(size => (Own: Of(size, ScalingStrategy.Predictive), Other: Of(size, rule)))
            .ToArray();
        double[] shares = [.. minutes.Where(size => size.Other > 0).Select(size => 1 - (size.Own / size.Other))];
        return shares is [] ? null : new Reduction(
            rule, 1 - (minutes.Sum(size => size.Own) / minutes.Sum(size => size.Other)), shares.Min(), shares.Max());

        static double Of(SizeScores size, ScalingStrategy strategy) =>
            size.Results.Single(score => score.Strategy == strategy).OverloadedMinutes;
    }
}

internal sealed class StrategyName() : JsonStringEnumConverter<ScalingStrategy>(JsonNamingPolicy.SnakeCaseLower);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Converters = [typeof(StrategyName)])]
[JsonSerializable(typeof(ScalingReport))]
internal sealed partial class ScalingReportJson : JsonSerializerContext;
