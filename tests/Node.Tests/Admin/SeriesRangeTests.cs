using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Admin;

public sealed class SeriesRangeTests
{
    private const long Start = 1_800_000_000_000;
    private static readonly MeasureKey s_errors = new(SeriesKind.Node, 1, new LoadMeasure(LoadMetric.ErrorsPerSecond));

    [Fact]
    public void Fifteen_days_are_averaged_into_the_requested_points_and_end_now()
    {
        var loads = Recorded(seconds: 15 * 86_400, everySeconds: 300, second => second < 86_400 ? 10 : 1);
        var now = Start + (15 * 86_400_000L);

        var series = new SeriesRange(loads, now, 15 * 86_400, 180).Read(s_errors);

        Assert.Equal((7200, 180), (series.StepSeconds, series.Values.Length));
        Assert.InRange(series.StartUnixMs + (180 * 7_200_000L), now, now + 7_200_000);
        Assert.Equal((10, 1), (series.Values[0], series.Values[^2]));
    }

    [Fact]
    public void A_new_controller_fills_a_short_range_from_the_replicated_minutes()
    {
        var loads = Recorded(seconds: 600, everySeconds: 60, _ => 10);

        var series = new SeriesRange(loads, Start + 900_000, 900, 180).Read(s_errors);

        Assert.Equal(10, series.StepSeconds);
        Assert.All(series.Values[..59], value => Assert.Equal(10, value));
        Assert.All(series.Values[59..], value => Assert.True(float.IsNaN(value)));
    }

    [Fact]
    public void A_long_range_shows_the_minutes_since_the_last_complete_step()
    {
        var loads = Recorded(seconds: 120, everySeconds: 60, _ => 10);

        Assert.Equal(10, new SeriesRange(loads, Start + 120_000, 86_400, 288).Read(s_errors).Values[^1]);
    }

    /// <summary>The history as a node has it that was not the controller.</summary>
    private static LoadKeeper Recorded(int seconds, int everySeconds, Func<int, float> errorsAt)
    {
        var (controller, loads) = (new LoadRollups(300), new LoadKeeper(300));
        for (var second = 0; second < seconds; second += everySeconds)
        {
            controller.Add(new NodeUtilization(1, 1) { ErrorsPerSecond = errorsAt(second) }, Start + (second * 1000L));
            foreach (var batch in controller.TakeBatches(Start + ((second + everySeconds) * 1000L)))
                Assert.True(loads.TryMerge(batch, out _));
        }
        return loads;
    }
}
