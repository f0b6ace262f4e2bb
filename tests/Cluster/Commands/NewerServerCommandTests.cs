using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Commands;

/// <summary>The commands of Redis 8 and Valkey 9 that depend on the server and not only on one shard.</summary>
[Collection(nameof(StandaloneNodes))]
public sealed class NewerServerCommandTests(StandaloneNodes nodes)
{
    [Fact]
    public async Task Clusterscan_follows_its_cursor_through_all_nodes()
    {
        using var filler = await nodes.ConnectToEmptyAsync();
        var keys = Enumerable.Range(0, 300).Select(i => $"key{i}").Order().ToArray();
        filler.Pipeline(keys.Select(key => $"set {key} 1").Append("json.set {a}doc $ 1"));

        Assert.Equal(keys, (await ScanAsync("match key* count 20")).Order());
        Assert.Equal(["{a}doc"], await ScanAsync("slot 15495"));
        Assert.Equal(["{a}doc"], await ScanAsync("type ReJSON-RL count 100"));
    }

    [ToolFact(RedisProcess.Path)]
    public async Task Redis_loads_the_file_that_redis_cli_fetches()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        client.Pipeline(Enumerable.Range(0, 3000).Select(i => $"setrange key{i} 2000 {i}"));
        client.Pipeline("rpush list a b", "expireat list 9999999999", "xadd s 1 f v", "xgroup create s g 0",
            "xnack s g fail ids 1 1 force");
        var (folder, port) = (nodes.Cluster.Folder, $"{nodes.Cluster.StandalonePorts[0]}");

        (await ToolProcess.RunAsync(OutsidePrograms.RedisCli, "-p", port, "--rdb", Path.Combine(folder, "dump.rdb")))
            .Checked();

        using var redis = await RedisProcess.StartAsync("--dir", folder);
        using var loaded = await RespClient.ConnectAsync(redis.Port);
        Expect(loaded, """
            dbsize -> :3002
            getrange key2999 2000 -1 -> "2999"
            expiretime list -> :9999999999
            xpending s g -> [:1, "1-0", "1-0", [["", "1"]]]
            """);
        Expect(client, "sync -> -ERR ShardStore does not replicate…");
    }

    [Fact]
    public async Task A_blocked_reader_claims_an_entry_when_it_becomes_idle()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        client.Pipeline("xadd s 1 f v", "xgroup create s g 0", "xreadgroup group g first streams s >");
        Expect(client, """
            xreadgroup group g second block 0 claim 300 streams s > -> [["s", [["1-0", ["f", "v"], :…, :1]]]]
            """);
    }

    [Fact]
    public async Task Large_replies_are_logged_and_missing_types_are_named()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        client.Pipeline("commandlog reset large-reply", "setrange k 2000000 x", "get k", "strlen k");
        Assert.Contains(""":2000013, ["get", "k"]""", client.Call("commandlog get -1 large-reply"));
        Expect(client, """
            commandlog len large-reply -> :1
            waitaof 1 1 0 -> [:1, :1]
            module list -> [["name", "ReJSON"…
            ts.add k * 1 -> -ERR unknown command 'ts.add': ShardStore does not support time series
            """);
    }

    private async Task<List<string>> ScanAsync(string options)
    {
        var (port, cursor, keys) = (nodes.Cluster.Ports[0], "0", new List<string>());
        do
        {
            using var client = await RespClient.ConnectAsync(port);
            var reply = client.Call($"clusterscan {cursor} {options}");
            var strings = reply.Split('"').Where((_, i) => i % 2 == 1).ToArray();
            (port, cursor) = strings is [] ? (int.Parse(reply.Split(':')[^1]), cursor) : (port, strings[0]);
            keys.AddRange(strings.Skip(1));
        }
        while (cursor != "0");
        return keys;
    }
}
