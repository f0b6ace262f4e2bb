using ShardStore.Node.Shards.Serving;

namespace ShardStore.Node.Tests.Replication;

public sealed class ScriptClockTests
{
    private long _nowMicros;

    [Fact]
    public void Only_the_first_long_pause_of_a_batch_is_left_out()
    {
        var clock = new ScriptClock(() => _nowMicros);
        clock.Restart();

        Assert.Equal([300, 300, 600, 35_600], new[] { 300, 35_000, 300, 35_000 }.Select(ReadAfter));
        Assert.Equal(35_000, clock.PausedMicros);

        clock.Restart();
        Assert.Equal(70_600, ReadAfter(35_000));

        long ReadAfter(int micros)
        {
            _nowMicros += micros;
            return clock.Read();
        }
    }
}
