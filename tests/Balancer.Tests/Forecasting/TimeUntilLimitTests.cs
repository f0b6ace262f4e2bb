using System.Globalization;
using ShardStore.Balancer.Forecasting;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Forecasting;

/// <summary>Compares the planner's time until a size reaches a limit with an extrapolation of the last minute. There
/// are nine limits, evenly spaced between the lowest and the highest size, and a forecast at every sample below each.
/// Times are capped at the horizon. An alarm is false if the limit is not reached within the horizon.</summary>
public sealed class TimeUntilLimitTests(ITestOutputHelper output)
{
    private const double HorizonSeconds = 3600;
    private const int DaySamples = 1440;
    private const int SamplesPerStep = 5;
    private const string FirstPod = "gentd26_pod_0e1eea_mem.csv";
    private const string SecondPod = "gentd26_pod_6ebc62_mem.csv";

    [Fact]
    public void Daily_queues_are_noticed_earlier_and_with_fewer_wrong_answers()
    {
        var (forecast, extrapolated) = (new Tally(), new Tally());
        for (var queue = 0; queue < 8; queue++)
            Score(Queue(new Random(queue)), 60, 2 * DaySamples, forecast, extrapolated);

        output.WriteLine($"forecast: {forecast}\nextrapolation: {extrapolated}");
        Assert.True(forecast.Error < 0.5 * extrapolated.Error && forecast.Wrong < 0.5 * extrapolated.Wrong);
    }

    [TraceTheory(FirstPod, SecondPod)]
    [InlineData(FirstPod)]
    [InlineData(SecondPod)]
    public void The_memory_of_real_servers_is_forecast_better_than_by_extrapolation(string file)
    {
        double[] sizes =
        [
            .. File.ReadLines(Path.Combine(TraceFiles.Folder, file)).Where(line => !line.StartsWith('#')).Skip(1)
                .Select(line => 1e10 * double.Parse(line.Split(',')[1], CultureInfo.InvariantCulture)),
        ];
        var (forecast, extrapolated) = (new Tally(), new Tally());

        Score(sizes, 57, 0, forecast, extrapolated);

        output.WriteLine($"forecast: {forecast}\nextrapolation: {extrapolated}");
        Assert.True(forecast.Error < extrapolated.Error && forecast.FalseAlarms < extrapolated.FalseAlarms);
    }

    /// <summary>Five days of minutes. The queue fills for 20 minutes to 6 hours, and later drains. From day to day, its
    /// start varies by ±10 minutes and its height by ±15%.</summary>
    private static double[] Queue(Random random)
    {
        var (start, filling) = (random.Next(60, 400), 20 * Math.Pow(18, random.NextDouble()));
        var (full, draining) = (random.Next(0, 240), random.Next(20, 300));
        var days = Enumerable.Range(0, 5)
            .Select(_ => (Start: start + random.Next(-10, 11), Height: 0.85 + (0.3 * random.NextDouble()))).ToArray();
        return
        [
            .. Enumerable.Range(0, days.Length * DaySamples).Select(minute =>
            {
                var (day, noise) = (days[minute / DaySamples], 0.004 * random.NextDouble());
                var since = (minute % DaySamples) - day.Start;
                var part = Math.Min(since / filling, 1 - ((since - filling - full) / draining));
                return 1e9 * (0.2 + (day.Height * Math.Clamp(part, 0, 1)) + noise);
            }),
        ];
    }

    private static void Score(double[] sizes, double sampleSeconds, int first, Tally forecast, Tally extrapolated)
    {
        var (low, high, ahead) = (sizes.Min(), sizes.Max(), (int)(HorizonSeconds / sampleSeconds));
        var forecaster = new ShardLevelForecaster(SamplesPerStep * sampleSeconds, DaySamples / SamplesPerStep);
        var (growth, levels) = (new RecentGrowth((long)sizes[0], 0), ShardLevels.None);
        for (var now = 1; now + ahead < sizes.Length; now++)
        {
            growth = growth.Next((long)sizes[now], (long)(1000 * now * sampleSeconds));
            if (now % SamplesPerStep == 0)
            {
                forecaster.Add([], [(float)sizes[(now - SamplesPerStep)..(now + 1)].Average()]);
                levels = forecaster.Forecast(ForecastLevels.StepsMax);
            }
            if (now < first)
                continue;
            var shard = new ShardLoad { Id = new(1), Replicas = [], Leader = NodeId.None } with
            {
                SizeBytes = (long)sizes[now],
                GrowthBytesPerSecond = growth.BytesPerSecond,
                GrowthSeconds = growth.Seconds,
                Levels = levels with { AgeSeconds = now % SamplesPerStep * sampleSeconds },
            };
            double[] expected =
                [.. Enumerable.Range(0, ahead + 1).Select(at => shard.SizeIn(at * sampleSeconds, HorizonSeconds))];
            for (var tenth = 1; tenth < 10; tenth++)
            {
                var limit = double.Lerp(low, high, tenth / 10.0);
                if (sizes[now] >= limit)
                    continue;
                var actual = Until(at => sizes[now + at] >= limit);
                forecast.Add(Until(at => expected[at] >= limit), actual);
                extrapolated.Add(
                    Until(at => sizes[now] + (growth.BytesPerSecond * at * sampleSeconds) >= limit), actual);
            }
        }

        double? Until(Func<int, bool> isReached)
        {
            for (var at = 1; at <= ahead; at++)
            {
                if (isReached(at))
                    return at * sampleSeconds;
            }
            return null;
        }
    }

    private sealed class Tally
    {
        private int _forecasts;
        private int _reached;
        private int _missed;
        private double _seconds;

        public int FalseAlarms { get; private set; }

        public int Wrong => FalseAlarms + _missed;

        public double Error => _seconds / _forecasts;

        public void Add(double? predicted, double? actual)
        {
            _forecasts++;
            _seconds += Math.Abs((predicted ?? HorizonSeconds) - (actual ?? HorizonSeconds));
            _reached += actual is null ? 0 : 1;
            _missed += actual is not null && predicted is null ? 1 : 0;
            FalseAlarms += actual is null && predicted is not null ? 1 : 0;
        }

        public override string ToString() => FormattableString.Invariant(
            $"mean error {Error:0.0} s, {FalseAlarms} false alarms in {_forecasts}, {_missed} of {_reached} missed");
    }
}
