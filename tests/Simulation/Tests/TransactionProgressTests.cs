using ShardStore.Engine;
using ShardStore.Node.Coordination.Transactions;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Counts the runs and the fetched bytes of requests across shards. The keys a and b are in different shards.
/// </summary>
public sealed class TransactionProgressTests
{
    private const int RunsMax = 12;

    private const string FollowChain =
        "local key, n = 'k0', 0 while key do key, n = redis.call('hget', 'a', key), n + 1 end return n";

    private readonly CalmCluster _calm = new(replicas: 1);
    private readonly ClientConnection _client;

    public TransactionProgressTests()
    {
        _calm.WaitUntil(() => _calm.Cluster.Nodes.All(node => node.Core!.Routing.Map.Level == CommandLevel.Current));
        _client = new ClientConnection(_calm.Cluster.Node(1), isStandalone: true);
    }

    private TransactionCoordinator Coordinator => _client.Node.Core!.Transactions;

    [Theory]
    [InlineData("return #redis.call('mget', unpack(KEYS))")]
    [InlineData("for _, key in ipairs(KEYS) do redis.call('persist', key) end return #KEYS")]
    [InlineData("for _, key in ipairs(redis.call('keys', 'k*')) do redis.call('del', key) end return #KEYS")]
    public void Keys_that_keep_expiring_do_not_restart_a_request_forever(string script)
    {
        string[] keys = [.. Enumerable.Range(0, 1000).Select(i => $"k{i}")];
        Call("EVAL", "for i = 0, 999 do redis.call('set', 'k' .. i, 1, 'px', 1000 + i) end", "0");
        _calm.WaitUntil(() => Call("EXISTS", "k0").Text == "0");
        var retries = Coordinator.RetryCount;

        Assert.Equal("1000", Call(["EVAL", script, "1000", .. keys]).Text);
        Assert.Equal((2, 1), (Coordinator.RetryCount - retries, Coordinator.LockCount));
    }

    [Theory]
    [InlineData("for i = 0, 499 do count = count + #redis.call('get', 'k' .. i):sub(1, 1) end")]
    [InlineData("for i = 0, 999 do if not redis.call('get', 'k' .. i) then break end count = count + 1 end")]
    [InlineData("for i = 0, 499 do count = count + #redis.call('hget', 'a', 'k' .. i):sub(1, 1) end")]
    [InlineData("local key = redis.call('get', 'k0') while key do key, count = redis.call('get', key), count + 1 end")]
    public void The_runs_of_a_script_do_not_grow_with_its_keys(string loop)
    {
        Call("EVAL", "for i = 0, 499 do redis.call('hset', 'a', 'k' .. i, string.rep('x', 100)) end", "1", "a");
        AddChain(500);
        var runs = Coordinator.RunCount;

        Assert.Equal("500", Call("EVAL", $"redis.call('get', 'b') local count = 0 {loop} return count", "0").Text);
        Assert.InRange(Coordinator.RunCount - runs, 1, RunsMax);
        Assert.Equal(0, Coordinator.WaitingRuns);
    }

    [Fact]
    public void A_run_that_waits_for_records_sees_no_mixture_of_two_states()
    {
        const string relink = "for i = 0, 299 do redis.call('hset', 'a', 'k' .. i, 'k' .. i + ARGV[1], 'p' .. i, "
            + "string.rep('x', 500)) end";
        Call("EVAL", relink, "1", "a", "1");
        RespReply? count = null;
        _client.Send(["EVAL", FollowChain, "2", "a", "b"], reply => count = reply);
        _calm.World.Events.RunUntil(_calm.World.NowMicros + 5_000_000, () => Coordinator.WaitingRuns > 0);
        new ClientConnection(_client.Node, isStandalone: true).Configure("EVAL", relink, "1", "a", "2");
        _calm.WaitUntil(() => count is not null);

        Assert.Contains(count!.Value.Text, (string[])["151", "301"]);
        Assert.Equal(0, Coordinator.WaitingRuns);
    }

    [Fact]
    public void A_command_fetches_only_the_pages_that_it_needs()
    {
        const int members = 2_000;
        const int memberBytes = 200;
        static string Member(int i) => $"{i}".PadRight(memberBytes);
        Call(["ZADD", "a", .. Enumerable.Range(0, members).SelectMany(i => new[] { $"{i * 7 % members}", Member(i) })]);
        Call(["SADD", "b", .. Enumerable.Range(0, 10).Select(i => Member(250 * i))]);
        foreach (var (line, expected) in new[]
        {
            ("ZINTERCARD 2 a b", "8"), ("ZDIFFSTORE {b}1 2 b a", "2"), ("ZINTERSTORE {b}1 2 a b", "8"),
            ("ZRANGESTORE {b}1 a 1000 1029", "30"),
        })
        {
            var bytes = Coordinator.FetchedBytes;
            Assert.Equal(expected, Call(line.Split(' ')).Text);
            Assert.InRange(Coordinator.FetchedBytes - bytes, 1, members * memberBytes / 8);
        }
    }

    private void AddChain(int length) =>
        Call(["MSET", .. Enumerable.Range(0, length).SelectMany(i => new[] { $"k{i}", $"k{i + 1}" })]);

    private RespReply Call(params string[] words)
    {
        RespReply? reply = null;
        _client.Send(words, answer => reply = answer);
        _calm.WaitUntil(() => reply is not null);
        Assert.False(reply!.Value.IsError, reply.ToString());
        return reply.Value;
    }
}
