using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Integrations;

namespace ShardStore.Node.Tests.Surroundings;

/// <summary>What a load balancer is told, and why so much.</summary>
public sealed class AgentAnswerTests
{
    [Theory]
    [InlineData(0.1, new[] { 0.2, 0.79 }, 100)]
    [InlineData(0.1, new[] { 0.2, 1.2 }, 66)]
    [InlineData(1.6, new[] { 0.2, 0.2 }, 50)]
    [InlineData(0.1, new[] { 0.2, 0.2, 0.2, 9 }, 100)]
    [InlineData(0.1, new[] { 1000.0 }, 1)]
    public void The_weight_is_the_part_of_the_load_that_fits_under_the_threshold(
        double current, double[] median, int percent) =>
        Assert.Equal(percent, AgentWeight.PercentOf(Outlook(current, median, stepSeconds: 300)));

    [Theory]
    [InlineData(0.1, 80)]
    [InlineData(0.75, 73)]
    [InlineData(0.3, 33)]
    public void Where_forwarding_is_the_cause_it_must_shrink_by_the_whole_excess(double entry, int percent) =>
        Assert.Equal(percent, AgentWeight.PercentOf(Outlook(0.1, [0.2, 1], 300) with { Entry = [0.05, entry] }));

    [Fact]
    public void Of_long_steps_the_first_counts() =>
        Assert.Equal(80, AgentWeight.PercentOf(Outlook(0.1, [1, 2], stepSeconds: 3600)));

    [Fact]
    public void An_answer_is_one_line_without_an_administrative_state()
    {
        Assert.Equal("up 66%\n", new AgentAnswer(null, 66).Line);
        Assert.Equal("down #two lines\n", new AgentAnswer("two\nlines").Line);
    }

    private static NodeForecastView Outlook(double current, double[] median, double stepSeconds) => new()
    {
        Node = "n1",
        Metric = "cpuShare",
        StepSeconds = stepSeconds,
        StartUnixMs = 0,
        Current = current,
        Threshold = 0.8,
        Median = median,
        High = median,
        HighLevel = 0.9,
        OverloadProbability = 0,
        PeakUnixMs = 0,
        Parts = [],
        BackgroundShare = 0,
        UntrustedShare = 0,
    };
}
