using ShardStore.Tests;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Standalone;

[Collection(nameof(StandaloneNodes))]
[Trait("Category", Categories.Slow)]
public sealed class EvictionTests(StandaloneNodes nodes) : IAsyncLifetime
{
    private const int LimitBytes = 1 << 20;
    private static readonly string s_value = new('v', 1000);
    private RespClient _client = null!;

    /// <summary>A node that has not applied the flush yet would ask for evictions before there is a cold key.
    /// </summary>
    public async ValueTask InitializeAsync()
    {
        _client = await nodes.ConnectToEmptyAsync();
        await UntilWithinLimitAsync(LimitBytes * 3 / 4);
    }

    public ValueTask DisposeAsync()
    {
        using (_client)
            Expect(_client, "config set maxmemory 0 maxmemory-policy noeviction -> +OK");
        return ValueTask.CompletedTask;
    }

    /// <summary>The protected keys share a shard, which must not lose them just because it is large.</summary>
    [Theory]
    [InlineData("allkeys-lru", "", "get {0}")]
    [InlineData("allkeys-lfu", "", "get {0}")]
    [InlineData("allkeys-lrm", "", "setrange {0} 0 v")]
    [InlineData("volatile-random", "", "ping")]
    [InlineData("volatile-ttl", "ex 900000", "ping")]
    public async Task The_policy_keeps_the_limit_and_the_keys_that_it_protects(string policy, string ttl, string use)
    {
        Expect(_client, $"config set maxmemory {LimitBytes} maxmemory-policy {policy} -> +OK");
        string[] kept = [.. Enumerable.Range(0, 100).Select(i => $"{{hot}}{i}")];
        _client.Pipeline(kept.Select(key => $"set {key} {s_value} {ttl}"));
        foreach (var batch in Enumerable.Range(0, 3000).Chunk(50))
        {
            _client.Pipeline(kept.Select(key => string.Format(null, use, key)));
            var replies = _client.Pipeline(batch.Select(i => $"set cold{i} {s_value} ex 1000"));
            Assert.All(replies, reply => Assert.Equal("+OK", reply));
        }

        Expect(_client, $"exists {string.Join(' ', kept)} -> :100");
        await UntilWithinLimitAsync();
        Assert.InRange(int.Parse(_client.Call("dbsize")[1..]), 700, 1600);
    }

    [Theory]
    [InlineData("json.set {0} $ [{1}]", "json.get hot $[0]", "\"[1234567890]\"")]
    [InlineData("bf.insert {0} capacity 8000 items {2}", "bf.exists hot 1", ":1")]
    public void Documents_and_filters_are_evicted_unless_they_are_used(string write, string read, string reply)
    {
        var numbers = string.Join(',', Enumerable.Repeat(1234567890, 1000));
        var items = string.Join(' ', Enumerable.Range(1, 100));
        Expect(_client, $"config set maxmemory {LimitBytes / 2} maxmemory-policy allkeys-lru -> +OK");
        foreach (var key in Enumerable.Range(0, 200).Select(i => i == 0 ? "hot" : $"cold{i}"))
        {
            Assert.DoesNotMatch("^-", _client.Call(string.Format(null, write, key, numbers, items)));
            Assert.Equal(reply, _client.Call(read));
        }

        Assert.InRange(int.Parse(_client.Call("dbsize")[1..]), 10, 150);
    }

    [Fact]
    public async Task Keys_of_other_databases_make_room()
    {
        Expect(_client, $"config set maxmemory {LimitBytes} maxmemory-policy volatile-lru -> +OK\nselect 7 -> +OK");
        foreach (var batch in Enumerable.Range(0, 2500).Chunk(50))
            Assert.Equal(["+OK"], _client.Pipeline(batch.Select(i => $"set cold{i} {s_value} ex 1000")).Distinct());

        await UntilWithinLimitAsync();
        Assert.InRange(int.Parse(_client.Call("dbsize")[1..]), 700, 1600);
    }

    [Fact]
    public async Task The_settings_survive_a_restart_and_writes_fail_if_nothing_may_be_evicted()
    {
        _client.Pipeline(Enumerable.Range(0, 100).Select(i => $"set k{i} {s_value}"));
        Expect(_client, "config set maxmemory 10kb maxmemory-policy volatile-lru -> +OK");
        await nodes.WithoutAsync(3, () => Task.CompletedTask);

        using var restarted = await nodes.Cluster.ConnectStandaloneAsync(3);
        Expect(restarted, """
            config get maxmemory maxmemory-policy -> ["maxmemory", "10240", "maxmemory-policy", "volatile-lru"]
            set k0 1 -> -OOM command not allowed when used memory > 'maxmemory'.
            del k0 -> :1
            dbsize -> :99
            """);
    }

    /// <summary>Writes can exceed the limit until eviction has caught up.</summary>
    private async Task UntilWithinLimitAsync(int bytes = LimitBytes)
    {
        for (var node = 0; node < nodes.Cluster.Count; node++)
        {
            using var other = await nodes.Cluster.ConnectAsync(node);
            await Waiting.UntilAsync(
                () => Statistic(other, "used_memory") <= bytes, Waiting.EndTimeout, () => other.Call("info"));
        }
    }
}
