using ShardStore.Cli.Files;
using ShardStore.Cli.Tests.Evaluate;

namespace ShardStore.Cli.Tests.Files;

/// <summary>Monitoring systems leave out what they did not measure.</summary>
public sealed class TraceGapTests
{
    [Theory]
    [InlineData("")]
    [InlineData("NaN")]
    [InlineData("null")]
    [InlineData("\"N/A\"")]
    [InlineData("#N/A")]
    [InlineData("undefined")]
    [InlineData("-")]
    public void A_cell_without_a_measurement_repeats_the_value_before_it(string cell)
    {
        var trace = Parse($"timestamp,a,b\n0,1,{cell}\n60,{cell},20\n120,3,30\n180,{cell},40\n");
        Assert.Equal([1, 1, 3, 3], trace.Values[0]);
        Assert.Equal([20, 20, 30, 40], trace.Values[1]);
        Assert.Equal([1, double.NaN, 3, double.NaN], trace.Measured[0]);
        Assert.Equal("trace t.csv has 3 gaps in 8 values, the first at line 2", trace.Gaps);
    }

    [Theory]
    [InlineData("0,1\n180,2\n240,3\n360,4\n")]
    [InlineData("360,4\n240,3\n180,2\n0,1\n")]
    [InlineData("1970-01-01 00:00,1\n1970-01-01 00:03,2\n1970-01-01 00:04,3\n1970-01-01 00:06,4\n")]
    public void Missing_rows_are_gaps_even_after_the_first_row(string rows)
    {
        var trace = Parse("timestamp,a\n" + rows);
        Assert.Equal([0, 60, 120, 180, 240, 300, 360], trace.TimesS);
        Assert.Equal([1, 1, 1, 2, 3, 3, 4], trace.Values[0]);
        Assert.StartsWith("trace t.csv has 3 gaps in 7 values", trace.Gaps);
    }

    [Fact]
    public void A_missing_hour_is_a_gap_when_no_clocks_change()
    {
        var trace = Parse("time,a\n2026-01-05 01:00,1\n2026-01-05 02:00,2\n2026-01-05 04:00,3\n");
        Assert.Equal([1, 2, 2, 3], trace.Values[0]);
        Assert.StartsWith("trace t.csv has 1 gap in", trace.Gaps);
    }

    [Theory]
    [InlineData("01/05/2026 22:00,1\n01/05/2026 23:00,2\n01/06/2026 01:00,3\n")]
    [InlineData("05/01/2026 22:00,1\n05/01/2026 23:00,2\n06/01/2026 01:00,3\n")]
    public void A_gap_does_not_swap_day_and_month(string rows)
    {
        var trace = Parse("time,a\n" + rows);
        Assert.Equal(new DateTimeOffset(2026, 1, 5, 22, 0, 0, TimeSpan.Zero).ToUnixTimeSeconds(), trace.TimesS[0]);
        Assert.Equal([1, 2, 2, 3], trace.Values[0]);
    }

    [Theory]
    [InlineData("05/01/2026 00:00,1\n05/01/2026 00:05,2\n05/01/2026 00:15,3\n", "may be 5 January or 1 May")]
    [InlineData("0,1\n60,1\n6000000000,1\n", "line 4 is 5999999940 s after the previous line; the step is 60 s, and at "
        + "most 1000 rows may be missing")]
    public void What_may_be_more_than_a_gap_is_refused(string rows, string cause) =>
        Assert.Contains(cause, Assert.Throws<TraceFormatException>(() => Parse("time,a\n" + rows)).Message);

    [Fact]
    public void One_stray_row_does_not_halve_the_step()
    {
        var rows = Enumerable.Range(0, 50).Select(i => 60 * i).Append(90).Order().Select(time => $"{time},1\n");
        var refusal = Assert.Throws<TraceFormatException>(() => Parse("time,a\n" + string.Concat(rows)));
        Assert.Contains("line 4 is 30 s after the previous line; the step is 60 s", refusal.Message);
    }

    [Theory]
    [InlineData("forecast evaluate --models naive --json --data")]
    [InlineData("simulate --balancer off --days 1 --json --trace")]
    public async Task A_command_uses_the_trace_and_says_how_many_gaps_it_has(string command)
    {
        var rows = Enumerable.Range(0, 200).Where(i => i != 50).Select(i => $"{300 * i},{(i == 9 ? "" : i)},{i % 7}\n");
        using var folder = new TraceFolder().With("t.csv", "timestamp,a,b\n" + string.Concat(rows));
        var run = await CliRun.OfAsync([.. command.Split(' '), folder.Path]);
        Assert.Equal(
            (0, "shardstore: trace t.csv has 3 gaps in 400 values, the first at line 11; each is filled with the value "
                + "before it\n"),
            (run.ExitCode, run.Errors));
    }

    private static TraceFile Parse(string text) => TraceFile.Parse(new StringReader(text), "t.csv");
}
