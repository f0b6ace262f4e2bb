using ShardStore.Cli.Tools.Demo;

namespace ShardStore.Cli.Tests.Demo;

public sealed class CalibrationTrialTests
{
    private static readonly CalibrationTrial Steady = new(0.1, 0.2);

    [Fact]
    public void Trials_agree_only_if_both_are_usable_and_close()
    {
        Assert.True(Steady.Agrees(new CalibrationTrial(0.11, 0.22), 0.1));
        Assert.False(Steady.Agrees(new CalibrationTrial(0.1, 0.3), 0.25));
        Assert.False(Steady.Agrees(Steady with { IsLate = true }, 0.25));
        Assert.False(Steady.Agrees(new CalibrationTrial(double.NaN, 0.2), 0.25));
    }

    [Theory]
    [InlineData(0.1, 0.2, true, "requests waited longer than a second")]
    [InlineData(0.2, 0.15, false, "the hot node used 0.200 cores at low demand and only 0.150 at peak demand")]
    [InlineData(0.2, 0.4, false, "the same load used 0.100–0.200 cores, and then 0.200–0.400")]
    public void The_reason_names_what_was_measured(double atStart, double atPeak, bool isLate, string reason) =>
        Assert.Equal(reason, CalibrationTrial.Problem([Steady, new(atStart, atPeak, isLate)], TimeSpan.Zero));
}
