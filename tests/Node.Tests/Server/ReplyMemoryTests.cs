using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Tests.Commands;
using ShardStore.Resp;

namespace ShardStore.Node.Tests.Server;

public sealed class ReplyMemoryTests
{
    private const string TooLarge = "-ERR the reply exceeds 1 MiB";
    private static readonly string s_padding = new('v', 20_000);

    [Theory]
    [InlineData(256L << 20, 128, 32)]
    [InlineData(1L << 30, 256, 64)]
    [InlineData((1L << 30) - (2 << 20), 255, 64)]
    [InlineData(64L << 30, 16_384, 512)]
    public void The_limits_follow_the_heap(long heapBytes, long repliesMb, int writeMb)
    {
        var limits = new HeapLimits(heapBytes);
        Assert.Equal((repliesMb, writeMb), (limits.Replies.BytesMax >> 20, limits.WriteBytesMax >> 20));
    }

    [Fact]
    public async Task Every_kind_of_oversized_read_is_refused_and_its_memory_is_returned()
    {
        var budget = new ReplyBudget(2 << 20);
        await using var node = LocalCluster.Start(limits: new ServerLimits { Replies = budget });
        using var client = await node.ConnectAsync();
        client.Pipeline(Enumerable.Range(1, 100).Select(i => i + s_padding).SelectMany(value => new[]
        {
            $"rpush q {value}", $"sadd s {value}", $"zadd z 1 {value}", $"hset h {value} 1", $"xadd x * f {value}",
            $"append k {value}", $"set {value} 1",
        }));
        string[] reads =
        [
            "get k", "mget k k", "getrange k 0 -1", "dump k", "dump q", "lrange q 0 -1", "sort_ro q alpha limit 0 1",
            "smembers s", "sunion s s", "srandmember s -1000000000", "zrange z 0 -1", "zunion 1 z", "hgetall h",
            "hrandfield h -1000000000", "hscan h 0 count 1000", "xrange x - +", "xread block 0 streams x 0",
            "xinfo stream x full count 0", "georadius_ro z 0 0 30000 km", "keys *",
        ];
        Assert.All(reads, read => Assert.StartsWith(TooLarge, client.Call(read)));
        Assert.StartsWith(TooLarge, client.Call("echo"u8.ToArray(), new byte[2 << 20]));
        var replies = client.Pipeline("multi", "llen q", "lrange q 0 -1", "scard s", "exec");
        Assert.Matches($@"^\[:100, {TooLarge}.*, :100\]$", replies[^1]);
        Assert.StartsWith("[\"1v", client.Call("lrange q 0 9"));
        Assert.Equal("+PONG", client.Call("ping"));
        Assert.Equal(0, budget.Bytes);
    }

    [Fact]
    public async Task Large_replies_reuse_a_buffer_once_it_has_been_sent()
    {
        var allocations = 0;
        var budget = new ReplyBudget(80 << 20)
        {
            Allocate = size =>
            {
                Interlocked.Increment(ref allocations);
                return new byte[size];
            },
        };
        await using var node = LocalCluster.Start(limits: new ServerLimits { Replies = budget });
        using var client = await node.ConnectAsync();
        string[] values = [.. "abcd".Select((letter, i) => new string(letter, 60_000 - (i * 5_000)))];
        client.Pipeline(values.Select((value, i) => $"set k{i} {value}"));
        var reads = Enumerable.Range(0, 200).Select(i => $"get k{i % values.Length}").ToArray();
        var expected = Enumerable.Range(0, 200).Select(i => $"\"{values[i % values.Length]}\"").ToArray();

        allocations = 0;
        Assert.Equal(expected, reads.Select(read => client.Call(read)));
        Assert.InRange(allocations, 1, 10);
        Assert.Equal(expected, client.Pipeline(reads));
    }

    [Fact]
    public async Task Unsent_replies_count_until_their_client_leaves()
    {
        var budget = new ReplyBudget(80 << 20);
        await using var node = LocalCluster.Start(limits: new ServerLimits { Replies = budget });
        using var client = await node.ConnectAsync();
        client.Call($"setrange k {35 << 20} x");
        using (var slow = await node.ConnectAsync())
        {
            slow.SendRaw("get k\r\n");
            await UntilAsync(() => budget.Bytes > 0);
            Assert.StartsWith("-SHARDSTORE.OVERLOADED the 80 MiB", client.Call("get k"));
            Assert.Equal(100_002, client.Call("getrange k 1 100000").Length);
        }
        await UntilAsync(() => budget.Bytes == 0);
    }

    [Fact]
    public async Task A_request_above_the_limit_is_skipped_and_aborts_its_transaction()
    {
        await using var node = LocalCluster.Start();
        using var client = await node.ConnectAsync();
        client.Call("multi");
        Assert.Matches(
            @"^-ERR command of 419430\d\d bytes exceeds the limit",
            client.Call("set"u8.ToArray(), "k"u8.ToArray(), new byte[40 << 20]));
        Assert.StartsWith("-EXECABORT", client.Call("exec"));
    }

    [Fact]
    public async Task Large_requests_take_turns_and_small_ones_do_not_wait()
    {
        await using var node = LocalCluster.Start(limits: new ServerLimits { AllHeldBytesMax = 64 << 20 });
        var clients = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => node.ConnectAsync()));
        var turns = node.Server.State.Memory.LargeRequests;
        var part = new byte[LargeRequests.LargeBytes];
        foreach (var client in clients[..3])
        {
            client.SendRaw($"*3\r\n$3\r\nset\r\n$1\r\nk\r\n${part.Length + 1}\r\n");
            client.SendRaw(part);
        }
        await UntilAsync(() => turns.AnyWaits);
        Assert.Equal("+OK", clients[3].Call("set small 1"));
        Array.ForEach(clients[..3], client => client.SendRaw("v\r\n"));
        Assert.All(clients[..3], client => Assert.Equal("+OK", client.Read()));
        Assert.False(turns.AnyWaits);
        Array.ForEach(clients, client => client.Dispose());
    }

    private static async Task UntilAsync(Func<bool> holds)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!holds())
            await Task.Delay(10, deadline.Token);
    }
}
