using ShardStore.Balancer;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>A shard's mix of requests and its size as the planner expects them, on the steps of its forecast.</summary>
internal static class LevelViews
{
    /// <summary>The distance of the quantiles 0.1 and 0.9 from the median.</summary>
    private const double RangeSigmas = 1.2816;

    /// <summary>A mix is read early in a step, because its second half already counts a rise in the next one.</summary>
    private const double EarlyInStep = 0.25;

    public static IReadOnlyList<LevelForecastView> Of(ControllerRound round, ForecastView demand)
    {
        if (round.Snapshot.Shards.FirstOrDefault(load => load.Id.Value == demand.Shard) is not { } shard)
            return [];
        var (levels, horizonSeconds) = (shard.Levels, 60 * round.Snapshot.Policy.Triggers.HorizonMinutes);
        return
        [
            OfMix("writeShare", levels.WriteShare, mix => mix.WriteShare, ceiling: 1),
            OfMix("bytesPerRequest", levels.Bytes, mix => mix.Bytes),
            OfMix("writtenBytesPerRequest", levels.WrittenBytes, mix => mix.WrittenBytes),
            View("sizeBytes", levels.Size, shard.SizeBytes,
                Steps(1).Select(at => (at, shard.SizeIn(at, horizonSeconds)))),
        ];

        IEnumerable<double> Steps(double part) => demand.Values.Select((_, step) =>
            Math.Max(0, ((demand.StartUnixMs - round.AtMs) / 1000.0) + ((step + part) * demand.StepSeconds)));

        LevelForecastView OfMix(
            string metric, LevelForecast forecast, Func<RequestMix, double> part, double ceiling = double.MaxValue)
        {
            var medians = Steps(EarlyInStep).Select(at => (at, part(levels.MixIn(at, shard.Mix))));
            var view = View(metric, forecast, part(shard.Mix), medians);
            return view with { High = [.. view.High.Select(high => Math.Min(high, ceiling))] };
        }

        LevelForecastView View(
            string metric, LevelForecast forecast, double current, IEnumerable<(double Seconds, double Median)> steps)
        {
            (double Median, double Width)[] rows =
            [
                .. steps.Select(at => (at.Median, RangeSigmas * forecast.Spread(at.Seconds / levels.StepSeconds))),
            ];
            return new LevelForecastView(metric, current, Words.Camel($"{forecast.Method}"), forecast.RelativeError)
            {
                Low = [.. rows.Select(row => Math.Max(0, row.Median - row.Width))],
                Median = [.. rows.Select(row => row.Median)],
                High = [.. rows.Select(row => row.Median + row.Width)],
            };
        }
    }
}
