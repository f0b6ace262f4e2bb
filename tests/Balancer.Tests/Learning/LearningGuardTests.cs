using ShardStore.Balancer.Learning;
using Xunit;

namespace ShardStore.Balancer.Tests.Learning;

public class LearningGuardTests
{
    private const int DayIntervals = 96;

    [Fact]
    public void An_agent_that_costs_twice_as_much_is_suspended_after_an_hour() =>
        Assert.Equal(16, Run(default, 4, cost: 40, expected: 20).SuspendedIntervals);

    [Theory]
    [InlineData(20, 20)]
    [InlineData(15, 20)]
    [InlineData(0.2, 0.1)]
    public void An_agent_that_costs_no_more_stays(double cost, double expected) =>
        Assert.Equal(0, Run(default, 7 * DayIntervals, cost, expected).Falls);

    [Fact]
    public void An_agent_that_goes_on_costing_more_is_tried_less_and_less_often()
    {
        var guard = Run(default, 2 * DayIntervals, cost: 200, expected: 20);
        var falls = guard.Falls;
        Assert.InRange(falls, 2, 5);
        guard = Run(guard, 14 * DayIntervals, cost: 200, expected: 20);
        Assert.InRange(guard.Falls, falls + 1, falls + 5);
        Assert.True(guard.SuspendedIntervals > 0);
    }

    private static LearningGuard Run(LearningGuard guard, int intervals, double cost, double expected)
    {
        for (var i = 0; i < intervals; i++)
            guard = guard.SuspendedIntervals > 0 ? guard.AfterUntuned() : guard.AfterTuned(cost, expected);
        return guard;
    }
}
