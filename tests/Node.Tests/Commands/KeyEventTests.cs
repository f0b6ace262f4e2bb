using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Commands;

public sealed class KeyEventTests
{
    [ToolFact(RedisProcess.Path)]
    public async Task Random_commands_tell_the_events_of_a_real_redis()
    {
        var seed = TestSeed.Value;
        using var redis = await RedisProcess.StartAsync();
        await using var cluster = LocalCluster.Start();
        using var theirs = await Listener.ConnectAsync(redis.Port);
        using var ours = await Listener.ConnectAsync(cluster.Port);
        var script = new RedisScriptGenerator(new Random(seed));
        for (var i = 0; i < 1_500; i++)
        {
            var line = script.Next();
            var expected = theirs.Call(line);
            var got = ours.Call(line);
            Assert.True(expected == got, $"seed {seed}, command {i}: {line}\n  redis {expected}\n  ours  {got}");
        }
    }

    [Fact]
    public async Task A_key_that_expires_is_told_once_it_is_gone()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var listener = await cluster.ConnectAsync();
        Script.Run(client, "config set notify-keyspace-events Ex -> +OK");
        Script.Run(listener, "psubscribe __keyevent@0__:expired -> [\"psubscribe\", \"__keyevent@0__:expired\", :1]");
        // One is deleted, the other written again before that.
        Script.Run(client, "set a 1 px 1 -> +OK\nset b 1 px 1 -> +OK");
        Assert.True(SpinWait.SpinUntil(() => client.Call("exists a b") == ":0", TimeSpan.FromSeconds(20)));
        Script.Run(client, "set b 2 nx -> +OK");
        Assert.Equal(1, cluster.Local!.Expire());
        foreach (var key in (string[])["b", "a"])
        {
            Assert.Equal($"[\"pmessage\", \"__keyevent@0__:expired\", \"__keyevent@0__:expired\", \"{key}\"]",
                listener.Read());
        }
    }

    [Fact]
    public async Task Reads_of_missing_keys_are_told_to_those_who_ask()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var listener = await cluster.ConnectAsync();
        Script.Run(client, "config set notify-keyspace-events Em -> +OK\nset b 1 -> +OK");
        listener.Call("subscribe __keyevent@0__:keymiss");
        Script.Run(client, "get b -> \"1\"\nmget a b c -> [nil, \"1\", nil]");
        Assert.Equal("[\"message\", \"__keyevent@0__:keymiss\", \"a\"]", listener.Read());
        Assert.Equal("[\"message\", \"__keyevent@0__:keymiss\", \"c\"]", listener.Read());
    }

    /// <summary>Shows a command as its events.</summary>
    private sealed class Listener : IDisposable
    {
        private readonly RespClient _caller;
        private readonly RespClient _listener;
        private readonly RespClient _marker;

        private Listener(RespClient caller, RespClient listener, RespClient marker) =>
            (_caller, _listener, _marker) = (caller, listener, marker);

        public static async Task<Listener> ConnectAsync(int port)
        {
            var caller = await RespClient.ConnectAsync(port);
            var listener = await RespClient.ConnectAsync(port);
            Assert.Equal("+OK", caller.Call("config set notify-keyspace-events KEAn"));
            Assert.StartsWith("[\"psubscribe\"", listener.Call("psubscribe *"));
            return new Listener(caller, listener, await RespClient.ConnectAsync(port));
        }

        public string Call(string line)
        {
            _caller.Call(line);
            // Not on the same connection, which may be in a transaction.
            _marker.Call("publish end 1");
            var events = new List<string>();
            for (var next = ""; !next.Contains("\"end\"", StringComparison.Ordinal); events.Add(next))
                next = _listener.Read();
            return string.Join('\n', events);
        }

        public void Dispose()
        {
            _caller.Dispose();
            _listener.Dispose();
            _marker.Dispose();
        }
    }
}
