using ShardStore.Tests;
using ShardStore.Tests.Redis;
using static ShardStore.Node.Tests.Eviction.CacheNodes;

namespace ShardStore.Node.Tests.Eviction;

[Trait("Category", Categories.Slow)]
public sealed class MemoryLimitTests
{
    private const int LimitBytes = 4_400_000;
    private static readonly string s_value = new('v', 1000);

    [Fact]
    public async Task A_collection_that_is_replaced_again_and_again_evicts_nothing_even_after_a_restart()
    {
        await using var nodes = await StartAsync(count: 1, shards: 1);
        using (var client = await ConnectAsync(nodes.All[0]))
        {
            Assert.Equal("+OK", client.Call($"config set maxmemory {LimitBytes} maxmemory-policy allkeys-lru"));
            Write(client, 1_200, i => $"set page:{i} {s_value}");
            Write(client, 1_000, i => $"hset catalog {i} {s_value}");
            Assert.All(client.Pipeline(Enumerable.Repeat("copy catalog copy replace", 40)),
                reply => Assert.Equal(":1", reply));
            Assert.Equal((":1202", 0), (client.Call("dbsize"), Statistic(client, "evicted_keys")));
        }
        await nodes.RestartAsync();

        using var again = await ConnectAsync(nodes.All[0]);
        await UsedAsync(again, used => used is > 3_200_000 and < 3_800_000);
        Assert.Equal([":1", ":1202"], again.Pipeline("copy catalog copy replace", "dbsize"));
    }

    [Fact]
    public async Task Keys_are_evicted_only_above_the_limit_and_only_down_to_it()
    {
        await using var nodes = await StartAsync(count: 1, shards: 4);
        using var client = await ConnectAsync(nodes.All[0]);
        Write(client, 4_000, i => $"set kept:{i} {s_value}");
        Write(client, 200, i => $"set lock:{i} {s_value} ex 3600");
        await UsedAsync(client, used => used > 4_200_000);
        Assert.Equal("+OK", client.Call($"config set maxmemory {LimitBytes} maxmemory-policy volatile-lru"));
        await TicksAsync(nodes, 25);
        Assert.Equal(":4200", client.Call("dbsize"));

        Write(client, 300, i => $"set late:{i} {s_value} ex 3600");
        await UsedAsync(client, used => Statistic(client, "evicted_keys") > 0 && used <= LimitBytes);
        await TicksAsync(nodes, 10);

        Assert.InRange(Statistic(client, "used_memory"), 0.97 * LimitBytes, LimitBytes);
    }

    private static void Write(RespClient client, int count, Func<int, string> command)
    {
        foreach (var chunk in Enumerable.Range(0, count).Chunk(100))
            Assert.DoesNotContain(client.Pipeline(chunk.Select(command)), reply => reply[0] == '-');
    }

    private static Task UsedAsync(RespClient client, Predicate<long> isExpected) => Waiting.UntilAsync(
        () => isExpected(Statistic(client, "used_memory")), Deadline, () => client.Call("info memory"));

    /// <summary>Gives eviction that many opportunities.</summary>
    private static Task TicksAsync(CacheNodes nodes, int count)
    {
        var (host, done) = (nodes.All[0].Core.Hosts.First,
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        host.Post(() => host.Ticked += _ =>
        {
            if (--count == 0)
                done.SetResult();
        });
        return done.Task.WaitAsync(Deadline);
    }
}
