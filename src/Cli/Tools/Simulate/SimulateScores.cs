using ShardStore.Balancer.Simulation;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>The figures of one trace under one strategy: medians over the seeds, or their sums over all traces.
/// </summary>
internal sealed record StrategyScores(string Trace, SimulatedStrategy Strategy, IReadOnlyList<double> Figures)
{
    /// <summary>What the line of sums is called.</summary>
    public const string AllTraces = "all";

    public double BreachSeconds => Figures[0];

    /// <summary>One for each trace and strategy, in the order of the runs.</summary>
    public static IReadOnlyList<StrategyScores> Medians(IEnumerable<NamedResult> results) =>
    [
        .. results.GroupBy(named => (named.Trace, named.Result.Strategy)).Select(group => new StrategyScores(
            group.Key.Trace, group.Key.Strategy,
            [.. SimulateFigure.All.Select(figure => Median(group.Select(named => figure.Of(named.Result.Score))))])),
    ];

    /// <summary>One for each strategy: the sum of the medians, or their median where a sum means nothing.</summary>
    public static IReadOnlyList<StrategyScores> Totals(IReadOnlyList<StrategyScores> medians) =>
    [
        .. medians.GroupBy(scores => scores.Strategy).Select(group => new StrategyScores(
            AllTraces, group.Key, [.. SimulateFigure.All.Select((figure, i) => figure.Adds
                ? group.Sum(scores => scores.Figures[i])
                : Median(group.Select(scores => scores.Figures[i])))])),
    ];

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        var middle = sorted.Length / 2;
        return sorted.Length % 2 == 1 ? sorted[middle] : 0.5 * (sorted[middle - 1] + sorted[middle]);
    }
}
