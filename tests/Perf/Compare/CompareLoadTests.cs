using ShardStore.Cli.Tools.Bench;
using ShardStore.Scenarios.Running;
using Xunit;

namespace ShardStore.Perf.Tests.Compare;

/// <summary>When requests are due, and how the nodes' seconds are counted.</summary>
public sealed class CompareLoadTests
{
    [Fact]
    public void Requests_are_due_as_often_as_the_rate_says()
    {
        var times = Times(_ => 20, 10, 0);
        Assert.Equal(199, times.Count);
        Assert.Equal(0.05, times[0], 6);
        Assert.All(times.Zip(times.Skip(1)), pair => Assert.Equal(0.05, pair.Second - pair.First, 6));
    }

    [Fact]
    public void The_rate_may_change_and_lanes_take_turns()
    {
        // The integral of 4 t over ten seconds is 200.
        Assert.InRange(Times(second => 4 * second, 10, 0).Count, 197, 201);
        Assert.Equal(0.025, Times(_ => 20, 10, 0.5)[0], 6);
    }

    [Fact]
    public void A_lane_without_requests_is_there_when_they_come()
    {
        Assert.Empty(Times(_ => 0, 10, 0));
        var times = Times(second => second < 5 ? 1e-6 : 100, 6, 0);
        Assert.InRange(times[0], 5, 5.07);
        Assert.InRange(times.Count, 93, 101);
    }

    [Fact]
    public void Seconds_over_a_share_are_counted_by_the_middle_of_three()
    {
        var use = new NodeUse([]);
        use.Add(1, 100, [0.5, 0.99, 0.5, 0.99, 0.99, 0.99, null, null, null, 0.5]);
        use.Add(2, 100, [0.8, 0.8, 0.8, 0.8, 0.8, 0.8, 0.8, 0.8, 0.8, 0.8]);
        var range = new SecondRange(100, 110);
        // One second alone does not count; 102 has two full neighbours; 106 has only what is before it.
        Assert.Equal(5, use.Over(0.95, 2, range));
        Assert.Equal(15, use.Over(0.75, 2, range));
    }

    [Fact]
    public void A_second_is_full_when_the_kernel_held_the_node_back_in_nearly_all_of_its_periods()
    {
        var held = new HeldSeconds(() => []);
        // Fifty periods of 20 ms a second; the clock is read a little late each time, and once misses a second.
        held.Add(1, 100_010, 101_020, 50);
        held.Add(1, 101_020, 102_010, 20);
        held.Add(1, 102_010, 104_030, 101);
        held.Add(2, 100_010, 101_020, 45);
        Assert.Equal(1, held.At(1, 100)!.Value, 0.02);
        Assert.Equal(0.4, held.At(1, 101)!.Value, 0.02);
        Assert.Equal(1, held.At(1, 103)!.Value, 0.02);
        Assert.Null(held.At(1, 104));
        Assert.Equal(4, held.Full(2, new SecondRange(100, 110)));
    }

    private static List<double> Times(Func<double, double> rateAt, double endS, double phase)
    {
        var times = new RequestTimes(rateAt, endS, 1 - phase);
        var found = new List<double>();
        for (var at = times.Next(); at < endS - 1e-9; at = times.Next())
            found.Add(at);
        return found;
    }
}
