using ShardStore.Tests;
using static ShardStore.Node.Tests.Eviction.CacheNodes;

namespace ShardStore.Node.Tests.Eviction;

[Trait("Category", Categories.Slow)]
public sealed class FreedRoomTests
{
    private const int LimitBytes = 100_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Every_shard_accepts_writes_as_soon_as_a_deletion_has_been_acknowledged(int nodeCount)
    {
        await using var nodes = await StartAsync(nodeCount, shards: 2);
        using var client = await ConnectAsync(nodes.All[0]);
        var push = "rpush {b}queue" + string.Concat(Enumerable.Repeat(" " + new string('v', 500), 110));
        Assert.Equal("+OK", client.Call($"config set maxmemory {LimitBytes}"));
        string[] deletions =
        [
            "del {b}queue", "unlink {b}queue {a}other", "ltrim {b}queue 0 0", "pexpire {b}queue -1", "flushdb",
            "flushall", "eval \"return redis.call('del', KEYS[1])\" 1 {b}queue",
        ];
        foreach (var deletion in deletions)
        {
            await Waiting.UntilAsync(
                () => client.Call(push).StartsWith("-OOM", StringComparison.Ordinal)
                    && client.Call("set {a}key 1").StartsWith("-OOM", StringComparison.Ordinal),
                Deadline, () => client.Call("info memory"));
            Assert.NotEqual('-', client.Call(deletion)[0]);
            Assert.Equal(
                (deletion, "+OK", "+OK"), (deletion, client.Call("set {a}key 1"), client.Call("set {b}key 1")));
        }
    }
}
