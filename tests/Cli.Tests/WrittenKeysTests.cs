using ShardStore.Cli.Export;

namespace ShardStore.Cli.Tests;

public sealed class WrittenKeysTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    [Fact]
    public void The_last_two_values_of_each_key_survive_growth_and_reopening()
    {
        KeyName[] keys = [.. Enumerable.Range(0, 5_000).Select(i => new KeyName((ulong)(i % 2), $"k{i / 2}"))];
        using (var written = new WrittenKeys(_path))
        {
            for (var i = 0U; i < keys.Length; i++)
                written.Record(keys[i], previous: i + 10_000, latest: i + 20_000);
            written.Remove(keys[7]);
        }

        using var reopened = new WrittenKeys(_path);

        for (var i = 0U; i < keys.Length; i++)
        {
            Assert.Equal((i != 7, i != 7, false), (reopened.Contains(keys[i], i + 10_000),
                reopened.Contains(keys[i], i + 20_000), reopened.Contains(keys[i], i + 20_001)));
        }
    }

    [Fact]
    public void Values_that_a_failover_may_bring_back_are_recognized()
    {
        using var written = new WrittenKeys(_path);
        var key = new KeyName(0, "k");
        for (var value = 10U; value < 20; value++)
            written.Record(key, value - 1, value);
        written.Remove(key);

        Assert.Equal(
            (true, true, false), (written.Contains(key, 10), written.Contains(key, 19), written.Contains(key, 20)));
        Assert.False(written.Contains(key with { Database = 1 }, 10));
    }

    public void Dispose() => File.Delete(_path);
}
