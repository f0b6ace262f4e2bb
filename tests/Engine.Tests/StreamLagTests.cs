namespace ShardStore.Engine.Tests;

/// <summary>The counts are those of Redis 8.8.</summary>
public sealed class StreamLagTests
{
    private const string ReadAll = "xreadgroup group g c noack streams s >";

    private readonly Replicas _shard = new();

    public StreamLagTests()
    {
        _shard.Write("xgroup create s g 0 mkstream");
        Add(10);
        _shard.Write(ReadAll);
        Add(1000);
    }

    [Fact]
    public void The_lag_returns_to_zero_after_unread_entries_were_trimmed()
    {
        AssertPosition(read: ":10", lag: ":100");
        _shard.Write("xreadgroup group g c count 1 streams s >");
        AssertPosition(read: ":911", lag: ":99");
        _shard.Write(ReadAll);
        AssertPosition(read: ":1010", lag: ":0");
        Add(5);
        AssertPosition(read: ":1010", lag: ":5");
        _shard.Write("xtrim s maxlen 0");
        AssertPosition(read: ":1010", lag: ":0");
    }

    [Fact]
    public void A_count_that_release_12_left_too_low_is_corrected_at_the_last_entry()
    {
        _shard.WriteAt(CommandLevel.Release12, ReadAll);
        AssertPosition(read: ":110", lag: ":900");
        Add(5);
        _shard.Write(ReadAll);
        AssertPosition(read: ":1015", lag: ":0");
    }

    [Fact]
    public void A_read_in_an_entry_of_release_12_has_the_reply_of_that_release()
    {
        Assert.EndsWith(":1000", _shard.WriteAt(CommandLevel.Release12, "xinfo groups s"));
        AssertPosition(read: ":10", lag: ":100");
    }

    private void Add(int count) => _shard.Write([.. Enumerable.Repeat("xadd s maxlen 100 * f v", count)]);

    private void AssertPosition(string read, string lag)
    {
        Assert.EndsWith($"entries-read\r\n{read}\r\n$3\r\nlag\r\n{lag}", _shard.Read("xinfo groups s"));
        Assert.True(_shard.AreEqual);
    }
}
