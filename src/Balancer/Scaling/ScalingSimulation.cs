using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer.Scaling;

/// <summary>The score of each <see cref="ScalingStrategy"/> in a cluster whose peak needs that many nodes.</summary>
public sealed record SizeScores(int MaxNodes, IReadOnlyList<ScalingScore> Results);

/// <summary>Forecasts a cluster's total demand, and replays it in clusters of several sizes. One size would not do,
/// because its result depends much on where the daily load falls between two whole numbers of nodes.</summary>
public static class ScalingSimulation
{
    private static readonly double[] s_sizeFactors = [2 / 3.0, 1, 4 / 3.0, 5 / 3.0, 2];

    /// <param name="total">One series, with some demand in its scored part.</param>
    /// <param name="policy">It must limit the number of nodes, which is one of the sizes.</param>
    /// <param name="leadSeconds">The time from the request for a node until it serves.</param>
    /// <param name="forecaster">A new one.</param>
    /// <param name="advanced">Called after each scored step. It may throw to stop the run.</param>
    public static SizeScores[] Run(
        DemandTable total, BalancingPolicy policy, double leadSeconds, DemandForecaster forecaster, Action advanced)
    {
        var rules = policy.Scaling;
        var forecasts = Forecasts(ScalingReplay.Fitted(total, rules.Ceiling), forecaster, advanced);
        return [.. s_sizeFactors.Select(factor => (int)Math.Round(factor * rules.Ceiling))
            .Select(size => Math.Clamp(size, rules.MinNodes, ScalingRules.NodesMax)).Distinct().Select(ScoresAt)];

        SizeScores ScoresAt(int size)
        {
            var sized = policy with { Scaling = rules with { MaxNodes = size } };
            var replay = new ScalingReplay(total, sized, leadSeconds);
            return new(size, replay.Compare(Array.ConvertAll(forecasts, each => each with
            {
                Values = Array.ConvertAll(each.Values, value => value * size / rules.Ceiling),
            })));
        }
    }

    private static QuantileForecast[] Forecasts(DemandTable demand, DemandForecaster forecaster, Action advanced)
    {
        var source = new ShardForecasts(demand, forecaster);
        double[] means = [.. Enumerable.Range(0, demand.Steps).Select(step => demand.StepMean(0, step))];
        double[] minutes =
            [.. Enumerable.Range(0, demand.Steps * demand.TicksPerStep).Select(tick => demand.Ops(0, tick))];
        var forecasts = new QuantileForecast[demand.ScoredSteps];
        for (var step = 0; step < forecasts.Length; step++)
        {
            var known = demand.HistorySteps + step;
            source.Forecast(known);
            var narrowed = DailyRange.Narrow(source.At(0)[0], means.AsSpan(..known), demand.SeasonSteps);
            forecasts[step] = ShortPeaks.Widen(narrowed, minutes.AsSpan(..(known * demand.TicksPerStep)));
            advanced();
        }
        return forecasts;
    }
}
