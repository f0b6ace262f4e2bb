using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Server;

public sealed class LiveSettingTests
{
    private const string Letters = "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
    private const string BadClass = "Invalid client class specified in buffer limit configuration.";
    private const string Limits = "normal 0 0 0 slave 268435456 67108864 60 pubsub 1048576 2097152 3";
    private const string Policies = "argument(s) must be one of the following: volatile-lru, volatile-lfu, "
        + "volatile-lrm, volatile-random, volatile-ttl, allkeys-lru, allkeys-lfu, allkeys-lrm, allkeys-random, "
        + "noeviction";
    private const string Failed = "-ERR CONFIG SET failed (possibly related to argument";

    [Fact]
    public async Task What_cannot_be_set_says_why()
    {
        await Script.RunAsync(
            $"""
            config set notify-keyspace-events KEA -> +OK
            config get notify-keyspace-events -> ["notify-keyspace-events", "AKE"]
            config set notify-keyspace-events Eg$lshzxetdn -> +OK
            config get notify-keyspace-events -> ["notify-keyspace-events", "AnE"]
            config set notify-keyspace-events Q -> {Failed} 'notify-keyspace-events') - {Letters}
            config set timeout abc -> {Failed} 'timeout') - argument couldn't be parsed into an integer
            config set timeout -1 -> {Failed} 'timeout') - argument must be between 0 and 2147483647 inclusive
            config set maxmemory 5x -> {Failed} 'maxmemory') - argument must be a memory value
            config set maxmemory 100mb timeout x -> {Failed} 'timeout') - argument couldn't be parsed into an integer
            config get maxmemory -> ["maxmemory", "0"]
            config set maxmemory 1 maxmemory 2 -> {Failed} 'maxmemory') - duplicate parameter
            config set databases 3 -> {Failed} 'databases') - can't set immutable config
            config set maxmemory-policy noeviction -> +OK
            config set maxmemory-policy lru -> {Failed} 'maxmemory-policy') - {Policies}
            config set maxmemory 1gb -> +OK
            config set maxmemory-policy ALLKEYS-LRU -> +OK
            config set client-output-buffer-limit "pubsub 1mb 2mb 3" -> +OK
            config get client-output-buffer-limit -> ["client-output-buffer-limit", "{Limits}"]
            config set client-output-buffer-limit "foo 1 2 3" -> {Failed} 'client-output-buffer-limit') - {BadClass}
            config set hz 10 -> +OK
            """);
    }

    [Fact]
    public void Only_parameters_that_have_an_effect_can_be_changed()
    {
        string[] values = ["7", "yes", "no", "Ex", "allkeys-lru", "normal 1 1 1", "slave 1 1 1", "debug", "writes"];
        var changeable = ConfigValues.Defaults().All
            .Where(pair => values.Any(
                value => value != pair.Value && ConfigValues.Defaults().Set([new(pair.Key, value)]) is null))
            .Select(pair => pair.Key).Except(DurabilityParameters.Rows(() => 0).Select(row => row.Name));
        Assert.Equal(
            [
                "acllog-max-len", "busy-reply-threshold", "commandlog-execution-slower-than",
                "commandlog-large-reply-max-len", "commandlog-large-request-max-len", "commandlog-reply-larger-than",
                "commandlog-request-larger-than", "commandlog-slow-execution-max-len",
                "latency-monitor-threshold", "lfu-decay-time",
                "lfu-log-factor", "lua-time-limit", "maxmemory", "maxmemory-policy", "maxmemory-samples",
                "notify-keyspace-events", "pipeline-order", "redis-version", "slowlog-log-slower-than",
                "slowlog-max-len", "split-transactions", "timeout",
            ], changeable);
    }

    [Fact]
    public async Task Used_memory_is_what_maxmemory_is_compared_with()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        var memory = cluster.Server.State.Live.Memory;
        Script.Run(client, "config set maxmemory 1000 -> +OK");
        memory.Report(loop: 0, storedBytes: 700);
        memory.Report(loop: 1, storedBytes: 301);
        Assert.True(memory.IsReached);
        Assert.Contains("used_memory:1001\r\n", client.Call("info memory"), StringComparison.Ordinal);
        memory.Report(loop: 0, storedBytes: 0);
        Assert.False(memory.IsReached);
        Assert.Matches("(?s)used_memory:301\r.*used_memory_peak:1001\r", client.Call("info memory"));
    }

    [Fact]
    public async Task Commands_that_are_always_refused_are_not_listed_but_rules_may_name_them()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        var listings = client.Call("command") + client.Call("command docs") + client.Call("command list");
        foreach (var name in new[] { "debug", "shutdown", "config|rewrite", "cluster|reset" })
        {
            Assert.DoesNotContain($"\"{name}\"", listings, StringComparison.Ordinal);
            Script.Run(client, $"command info {name} -> [nil]\nacl setuser u +@all -{name} -> +OK");
        }
    }

    [Fact]
    public async Task A_client_that_sends_nothing_is_closed_after_the_timeout()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var idle = await cluster.ConnectAsync();
        using var listener = await cluster.ConnectAsync();
        listener.Call("subscribe news");
        idle.Call("ping");
        Script.Run(client, "config set timeout 1 -> +OK");
        Assert.Equal("closed", idle.Read());
        Assert.Equal("closed", client.Read());
        using var later = await cluster.ConnectAsync();
        Script.Run(later, "publish news hi -> :1");
    }

    [Fact]
    public async Task Slow_commands_are_told_as_clients_have_met_them()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        Script.Run(client,
            """
            client setname me -> +OK
            config set slowlog-log-slower-than 0 latency-monitor-threshold 1 -> +OK
            slowlog reset -> +OK
            set k v -> +OK
            get k -> "v"
            config set slowlog-log-slower-than -1 -> +OK
            slowlog get -2 -> -ERR count should be greater than or equal to -1
            latency history nosuch -> []
            latency reset nosuch -> :0
            """);
        var log = client.Call("slowlog get -1");
        Assert.Matches("""\[:\d+, :\d+, :\d+, \["get", "k"\], "127.0.0.1:\d+", "me"\], """
            + """\[:\d+, :\d+, :\d+, \["set", "k", "v"\], "127.0.0.1:\d+", "me"\]""", log);
        Assert.Matches("""^\["set", \["calls", :1, "histogram_usec", \[(:\d+, :1)\]\]\]$""",
            client.Call("latency histogram set"));
        Script.Run(client, "slowlog reset -> +OK\nslowlog len -> :0\nslowlog get -> []");
    }

    [Fact]
    public async Task The_role_and_the_replicas_are_told()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        var (a, b) = (cluster.Map.Nodes[0].HexId, cluster.Map.Nodes[1].HexId);
        Script.Run(client,
            $"""
            role -> ["master", :3, [["127.0.0.1", "7002", "3"]]]
            cluster replicas {a} -> ["{b} 127.0.0.1:7002@7102 slave {a} 0 0 3 connected"]
            cluster slaves {b} -> []
            cluster replicas x -> -ERR Unknown node x
            """);
        cluster.Down.Add(2);
        Script.Run(client, "role -> [\"master\", :3, []]");
    }
}
