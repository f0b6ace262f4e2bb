using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Tests.Clocks;

public sealed class ClusterClockTests
{
    private const long Hour = 3_600_000;

    private readonly HandClock _machine = new();
    private readonly ClusterClock _clock;

    public ClusterClockTests() => _clock = new ClusterClock(_machine);

    [Theory]
    [InlineData(Hour)]
    [InlineData(-Hour)]
    [InlineData(400L * 24 * Hour)]
    public void A_clock_that_steps_alone_is_not_followed(long step)
    {
        Live(seconds: 5);
        _machine.WrongMs = step;
        Live(seconds: 300);
        Assert.Equal(_machine.TrueMs, _clock.WallMs);
        _machine.WrongMs = 0;
        Live(seconds: 5);
        Assert.Equal(_machine.TrueMs, _clock.WallMs);
    }

    [Theory]
    [InlineData(Hour)]
    [InlineData(-Hour)]
    public void A_step_of_all_clocks_counts_once_it_has_lasted(long step)
    {
        Live(seconds: 5);
        _machine.WrongMs = step;
        Live(seconds: ClusterClock.StepSeconds - 2, othersWrongMs: step);
        Assert.Equal(_machine.TrueMs, _clock.WallMs);
        Live(seconds: 4, othersWrongMs: step);
        Assert.Equal(_machine.WallMs, _clock.WallMs);
    }

    [Fact]
    public void A_small_correction_is_followed_at_once()
    {
        Live(seconds: 5);
        _machine.WrongMs = 900;
        Live(seconds: 1);
        Assert.Equal(_machine.WallMs, _clock.WallMs);
    }

    [Fact]
    public void A_thread_that_waits_between_its_two_clocks_takes_the_wait_for_no_step()
    {
        Live(seconds: 5);
        _machine.Pass(1_000);
        _machine.WaitMs = 60;
        // This call meets the wait.
        _ = _clock.WallMs;
        Assert.Equal(_machine.TrueMs, _clock.WallMs);
    }

    [Fact]
    public void A_process_that_starts_with_a_wrong_clock_takes_the_time_of_the_others()
    {
        _machine.WrongMs = -Hour;
        var late = new ClusterClock(_machine);
        late.Hear(2, new ClockReading(_machine.TrueMs, _machine.TrueMs));
        Assert.Equal(_machine.TrueMs, late.WallMs);
    }

    [Fact]
    public void A_node_without_others_follows_its_own_clock_and_waits_out_a_step()
    {
        _clock.HasOthers = false;
        Pass(seconds: 15);
        _machine.WrongMs = Hour;
        Pass(seconds: 30);
        Assert.Equal(_machine.TrueMs, _clock.WallMs);
        Pass(seconds: 40);
        Assert.Equal(_machine.WallMs, _clock.WallMs);
    }

    [Fact]
    public void A_node_that_was_alone_for_long_takes_the_time_of_the_first_it_hears()
    {
        _machine.WrongMs = Hour;
        var cut = new ClusterClock(_machine);
        _machine.Pass(30_000);
        Assert.True(cut.IsSettled);
        Assert.Equal(0, cut.Reading.SettledMs);
        cut.Hear(2, new ClockReading(_machine.TrueMs, _machine.TrueMs));
        Assert.Equal(_machine.TrueMs, cut.WallMs);
        Assert.Equal(_machine.TrueMs, cut.Reading.SettledMs);
    }

    [Fact]
    public void A_right_clock_does_not_take_over_how_long_the_word_of_others_was_on_its_way()
    {
        _clock.Hear(2, new ClockReading(_machine.TrueMs - 400, _machine.TrueMs - 400));
        Assert.Equal(_machine.TrueMs, _clock.WallMs);
    }

    [Fact]
    public void A_process_that_was_paused_at_its_start_does_not_adopt_the_time_of_a_delayed_report()
    {
        var delayed = new ClockReading(_machine.TrueMs, _machine.TrueMs);
        _machine.Pass(5_000);
        _clock.Hear(2, delayed);
        _clock.Hear(3, delayed);
        Assert.False(_clock.IsSettled);

        _clock.Hear(3, new ClockReading(_machine.TrueMs, _machine.TrueMs));
        Assert.Equal(_machine.TrueMs, _clock.Reading.SettledMs);
    }

    [Fact]
    public void A_clock_that_is_seconds_ahead_is_overruled_once_newer_reports_confirm_it()
    {
        _machine.WrongMs = 4_000;
        _machine.Pass(5_000);
        Live(seconds: 3);
        Assert.Equal(_machine.TrueMs, _clock.Reading.SettledMs);
    }

    [Fact]
    public void Of_two_clocks_that_disagree_neither_moves_the_time()
    {
        Live(seconds: 5);
        _machine.WrongMs = Hour;
        for (var second = 0; second < 200; second++)
        {
            _machine.Pass(1_000);
            _clock.Hear(2, new ClockReading(_machine.TrueMs, _machine.TrueMs));
            _ = _clock.WallMs;
        }
        Assert.Equal(_machine.TrueMs, _clock.WallMs);
    }

    private void Live(int seconds, long othersWrongMs = 0)
    {
        for (var second = 0; second < seconds; second++)
        {
            _machine.Pass(1_000);
            for (var node = 2; node <= 3; node++)
                _clock.Hear(node, new ClockReading(_machine.TrueMs + othersWrongMs, _machine.TrueMs));
            _ = _clock.WallMs;
        }
    }

    private void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _machine.Pass(1_000);
            _ = _clock.WallMs;
        }
    }
}
