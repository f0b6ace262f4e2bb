using ShardStore.Balancer.Forecasting;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Telemetry;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>Every shard has a daily mix and a daily size, which is the most expensive case. The request rates are
/// forecast without the neural network, so the ratio is higher than on a node.</summary>
[Collection(MeasuredAlone.Name)]
public sealed class LevelCostTests(ITestOutputHelper output)
{
    private const int Shards = 64;
    private const int Day = 288;
    private const int Rounds = 36;
    private const long StepMs = 300_000;

    private readonly LoadKeeper _loads = new((int)(StepMs / 1000));
    private readonly Random _random = TestSeed.NewRandom();
    private int _step;

    [SoakFact]
    public void Mixes_and_sizes_add_at_most_30_percent_to_a_round()
    {
        var (series, levels) = (new DemandSeries(_loads, Day), new LevelSeries(_loads));
        var forecaster = DemandForecaster.Standard(trained: null);
        while (_step < 4 * Day)
            RecordStep();
        var (rates, added) = (0.0, 0.0);
        for (var round = -Rounds; round < Rounds; round++)
        {
            RecordStep();
            var started = Environment.CpuUsage.TotalTime;
            var views = series.Read(Enumerable.Range(1, Shards));
            forecaster.Forecast(views, ForecastLevels.StepsMax);
            var between = Environment.CpuUsage.TotalTime;
            levels.Update(views);
            rates += round < 0 ? 0 : (between - started).TotalSeconds;
            added += round < 0 ? 0 : (Environment.CpuUsage.TotalTime - between).TotalSeconds;
        }

        const double perThousand = 1000.0 / (Shards * Rounds);
        output.WriteLine($"1,000 shards: rates {rates * perThousand:F3} s, mixes and sizes {added * perThousand:F3} s");
        Assert.InRange(added / rates, 0, 0.3);
    }

    private void RecordStep()
    {
        var (atMs, isJob) = (++_step * StepMs, _step % Day < Day / 4);
        for (var shard = 1; shard <= Shards; shard++)
        {
            var ops = 1000 + (300 * Math.Sin(2 * Math.PI * _step / Day)) + (50 * _random.NextDouble());
            Add(shard, LoadMetric.ReadsPerSecond, ops * (isJob ? 0.1 : 0.9));
            Add(shard, LoadMetric.WritesPerSecond, ops * (isJob ? 0.9 : 0.1));
            Add(shard, LoadMetric.BytesInPerSecond, ops * (isJob ? 4000 : 50));
            Add(shard, LoadMetric.BytesOutPerSecond, ops * 100);
            Add(shard, LoadMetric.StoredBytes, 1e9 + (1e7 * (_step % Day)));
        }
        _loads.TakeBatches(atMs + StepMs);

        void Add(int shard, LoadMetric metric, double value) =>
            _loads.Add(new SeriesKey(SeriesKind.Shard, shard, metric), atMs, value);
    }
}
