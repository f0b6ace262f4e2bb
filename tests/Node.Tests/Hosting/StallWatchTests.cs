using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Clocks;

namespace ShardStore.Node.Tests.Hosting;

public sealed class StallWatchTests
{
    private readonly HandClock _clock = new();
    private readonly List<string> _said = [];
    private readonly List<string> _recorded = [];
    private readonly StallWatch _watch;
    private long _busySince;

    public StallWatchTests() =>
        _watch = new StallWatch(
            _clock, [() => new(EventTypes.EventLoopStalled, "applying", _busySince)], _said.Add,
            stall => _recorded.Add(EventText.Stall(stall)));

    [Fact]
    public void A_long_turn_is_told_while_it_lasts_and_recorded_when_it_is_over()
    {
        _busySince = _clock.MonotonicMicros;
        Pass(seconds: 20);
        Assert.Equal(["an event loop iteration (applying) has taken 2.0 s so far"], _said);
        Assert.Empty(_recorded);
        _busySince = 0;
        Pass(seconds: 1);
        Assert.Equal(["an event loop iteration (applying) took 20.5 s"], _recorded);
        Pass(seconds: 60);
        Assert.Single(_recorded);
    }

    [Fact]
    public void Many_short_turns_are_nothing()
    {
        for (var turn = 0; turn < 100; turn++)
        {
            _busySince = _clock.MonotonicMicros;
            Pass(seconds: 1);
        }
        Assert.Empty(_said);
        Assert.Empty(_recorded);
    }

    [Fact]
    public void Slow_requests_in_a_row_are_one_stall()
    {
        foreach (var seconds in new[] { 3, 18, 5 })
        {
            _watch.NoteRequests(seconds * 1_000_000);
            Pass(seconds: 1);
        }
        Assert.Empty(_recorded);
        Pass(seconds: 5);
        Assert.Equal(["requests took up to 18.0 s"], _recorded);
    }

    [Fact]
    public void A_process_that_was_stopped_says_so()
    {
        Pass(seconds: 1);
        _clock.Pass(20_000);
        _watch.Look();
        Assert.Equal(["the process was paused or starved of CPU for 20.0 s"], _recorded);
    }

    private void Pass(int seconds)
    {
        for (var half = 0; half < 2 * seconds; half++)
        {
            _clock.Pass(500);
            _watch.Look();
        }
    }
}
