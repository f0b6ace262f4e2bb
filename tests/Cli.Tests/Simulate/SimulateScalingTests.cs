using System.Text.Json;
using ShardStore.Cli.Tests.Evaluate;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Simulate;

[Trait("Category", Categories.Slow)]
public class SimulateScalingTests
{
    [Fact]
    public async Task Totals_add_up_each_strategy_over_traces_with_one_column_or_many()
    {
        using var folder = new TraceFolder().WithDays("many.csv", 9).WithDays("one.csv", 1);

        var run = await CliRun.OfAsync(
            ["simulate", "scaling", "--trace", folder.Path, "--step", "300", "--lead-minutes", "15", "--json"]);

        Assert.True(run.ExitCode == 0, run.Errors);
        var report = JsonElement.Parse(run.Output);
        var totals = report.GetProperty("totals").EnumerateArray().ToList();
        var traces = report.GetProperty("traces").EnumerateArray().Select(trace => trace.GetProperty("results"));
        Assert.Equal(2, traces.Count());
        Assert.Equal(
            ["static", "reactive", "predictive", "oracle", "stabilized"],
            totals.Select(row => $"{row.GetProperty("strategy")}"));
        foreach (var figure in new[] { "node_hours", "overloaded_minutes" })
        {
            Assert.All(totals, (row, at) => Assert.Equal(
                traces.Sum(results => results[at].GetProperty(figure).GetDouble()),
                row.GetProperty(figure).GetDouble(), precision: 6));
        }
        var sizes = report.GetProperty("sizes").EnumerateArray().ToList();
        Assert.Equal([8, 12, 16, 20, 24], sizes.Select(size => size.GetProperty("max_nodes").GetInt32()));
        Assert.Equal(
            1 - (Minutes(strategy: 2) / Minutes(strategy: 1)),
            report.GetProperty("reductions")[0].GetProperty("share").GetDouble(), precision: 6);

        double Minutes(int strategy) =>
            sizes.Sum(size => size.GetProperty("results")[strategy].GetProperty("overloaded_minutes").GetDouble());
    }

    [Theory]
    [InlineData("--trace . --lead-minutes 121", "--lead-minutes '121'")]
    [InlineData("--trace . --min-nodes 9 --max-nodes 4", "must be at most --max-nodes 4")]
    [InlineData("--trace /no/such", "does not exist")]
    public async Task Bad_usage_names_what_is_wrong(string options, string expected)
    {
        var run = await CliRun.OfAsync(["simulate", "scaling", .. options.Split(' ')]);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Errors);
    }
}
