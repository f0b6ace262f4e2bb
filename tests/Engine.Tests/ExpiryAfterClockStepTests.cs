namespace ShardStore.Engine.Tests;

/// <summary>A leader whose clock was an hour ahead has left its mark in the log.</summary>
public sealed class ExpiryAfterClockStepTests
{
    private const long Hour = 3_600_000;
    private readonly Replicas _shard = new() { NowMs = 100 * Hour };

    [Fact]
    public void Keys_written_afterwards_end_when_they_should()
    {
        _shard.NowMs += Hour;
        _shard.Write("set before 1");
        _shard.NowMs -= Hour;
        _shard.Write("set lock mine px 3000");
        _shard.NowMs += 2_000;
        Assert.Equal("$4\r\nmine", _shard.Read("get lock"));
        _shard.NowMs += 1_500;
        Assert.Equal("$-1", _shard.Read("get lock"));
        Assert.Equal("+OK", _shard.Write("set lock yours nx px 3000")[0]);
        Assert.True(_shard.AreEqual);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public void No_key_expires_early_when_a_clock_that_was_behind_is_corrected(long stillBehindMs)
    {
        var monotonicMs = 0L;
        _shard.Leader.MonotonicMs = () => monotonicMs;
        _shard.Write("set lock mine px 3000");
        _shard.NowMs -= 50 * Hour;
        Assert.Equal(":3000", _shard.Read("pttl lock"));

        (_shard.NowMs, monotonicMs) = (_shard.NowMs + (50 * Hour) + 80 - stillBehindMs, 80);
        _shard.Write("set other 1");

        Assert.Equal(stillBehindMs == 0 ? ":2920" : ":2930", _shard.Read("pttl lock"));
    }

    [Fact]
    public void Time_never_runs_back_and_is_right_again_after_a_while()
    {
        _shard.NowMs += Hour;
        _shard.Write("set before 1");
        _shard.NowMs -= Hour;
        _shard.Write("set after 1");
        var last = _shard.Leader.ClockMs;
        for (var minute = 0; minute < 9 * 60; minute++)
        {
            _shard.NowMs += 60_000;
            _shard.Write("set after 1");
            Assert.True(_shard.Leader.ClockMs > last);
            last = _shard.Leader.ClockMs;
        }
        Assert.Equal(_shard.NowMs, last);
        Assert.Equal(0, _shard.Leader.AheadMs);
    }
}
