using ShardStore.Client;
using ShardStore.Cluster.Tests.Import;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Standalone;

public sealed class DatabaseTests(StandaloneNodes nodes) : ImportTestBase(nodes), IClassFixture<StandaloneNodes>
{
    [ToolFact(RedisProcess.Path)]
    public async Task Commands_transactions_and_scripts_reply_as_in_Redis()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        using var redis = await StartRedisAsync();
        using var reference = await RespClient.ConnectAsync(redis.Port);

        foreach (var lines in new DatabaseWorkload(seed: 1).Lines(steps: 200).Chunk(12))
            Assert.Equal(reference.Pipeline(lines), client.Pipeline(lines));
    }

    [Fact]
    public async Task The_selection_changes_only_when_a_valid_SELECT_runs()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        Expect(client, """
            select 2 -> +OK
            watch a -> +OK
            set a 2 ex 1000 -> +OK
            select 1 -> +OK
            multi -> +OK
            select 2 -> +QUEUED
            exec -> nil
            get a -> nil
            multi -> +OK
            move a 16 -> +QUEUED
            select -1 -> +QUEUED
            mset b 1 c 1 -> +QUEUED
            exec -> [-ERR DB index is out of range: 16 is not between 0 and 15, -ERR DB index is out of range: -1…
            eval "return redis.pcall('copy', 'b', 'b', 'db', 16)" 1 b -> -ERR DB index is out of range
            swapdb 0 16 -> -ERR DB index is out of range: 16 is not between 0 and 15
            swapdb 0 x -> -ERR invalid second DB index
            """);

        Assert.Contains(" db=1 ", client.Call("client list db 1"));
        Assert.Contains("\ndb1:keys=2,expires=0,avg_ttl=0\r\ndb2:keys=1,expires=1,", client.Call("info keyspace"));
        Expect(client, "select 2 -> +OK\nrandomkey -> \"a\"\nreset -> +RESET\nrandomkey -> nil");
    }

    [Theory]
    [InlineData("move c 1")]
    [InlineData("swapdb 0 1")]
    public async Task A_client_waits_and_is_notified_in_its_own_database(string handOver)
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        var leader = await Nodes.LeaderOfAsync("c");
        using var near = await Nodes.Cluster.ConnectAsync(leader);
        using var observer = await Nodes.Cluster.ConnectAsync(leader);
        using var far = await Nodes.ConnectAwayFromAsync("c");
        using var farObserver = await Nodes.ConnectAwayFromAsync("c");
        foreach (var (waiter, neighbor) in new[] { (near, observer), (far, farObserver) })
        {
            Expect(waiter, "select 1 -> +OK");
            waiter.SendRaw("blpop c 0\r\n");
            await Waiting.UntilAsync(
                () => Statistic(neighbor, "blocked_clients") == 1, Waiting.EndTimeout, () => "nobody is blocked");
        }
        Expect(observer, """
            config set notify-keyspace-events Kl -> +OK
            subscribe __keyspace@1__:c -> ["subscribe", "__keyspace@1__:c", :1]
            """);

        client.Pipeline("set c text", "del c", "rpush c job job", handOver);

        Assert.All([near.Read(), far.Read()], reply => Assert.Equal("""["c", "job"]""", reply));
        Assert.EndsWith("\"lpop\"]", observer.Read());
    }

    [Fact]
    public async Task Swapped_databases_survive_a_split_a_merge_and_a_restore()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        string[] keys = [.. Enumerable.Range(0, 200).Select(i => $"k{i}")];
        client.Pipeline([.. keys.Select(key => $"set {key} first"), "select 15"]);
        client.Pipeline([.. keys.Select(key => $"hsetex {key} exat 9999999999 fields 1 f v"), "swapdb 0 15"]);
        var (parent, backup) = (await Nodes.ShardOfAsync("c"), Path.Combine(Folder, "backup"));

        await Nodes.Api.ReshardAsync(new("split", [parent.Id]));
        Expect(client, "swapdb 0 4 -> +OK");
        var children = (await Nodes.Api.ShardsAsync()).Where(
            shard => shard.FirstSlot >= parent.FirstSlot && shard.LastSlot <= parent.LastSlot);
        await Nodes.Api.ReshardAsync(new("merge", [.. children.OrderBy(each => each.FirstSlot).Select(s => s.Id)]));
        await Ctl.RunAsync(Nodes.Cluster.AdminPorts[0], "backup", "--to", backup);
        var refused = await InProcessCommand.RunAsync("ctl", "--admin", Admin, "restore", "--from", backup);
        Assert.Contains("this cluster contains keys", refused.Errors);
        Expect(client, "flushall -> +OK");
        await Ctl.RunAsync(Nodes.Cluster.AdminPorts[0], "restore", "--from", backup, "--verify");

        await using var sdk = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = Nodes.Cluster.Endpoints, Database = 15 });
        HashSet<string> scanned = [];
        await foreach (var key in sdk.ScanAsync())
            scanned.Add($"{key}");
        Assert.Equal(keys.Order(), scanned.Order());
        Assert.Equal("first", await sdk.GetStringAsync("k7"));
        Expect(client, "select 0 -> +OK\ndbsize -> :0\nselect 4 -> +OK");
        Assert.Equal(["[:9999999999]"], client.Pipeline(keys.Select(k => $"hexpiretime {k} fields 1 f")).Distinct());
    }

    [ToolFact(RedisProcess.Path, OutsidePrograms.RedisCli)]
    [Trait("Category", Categories.Processes)]
    public async Task All_databases_are_imported_followed_and_exported()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        using var redis = await StartRedisAsync("--databases", "20");
        using var source = await RespClient.ConnectAsync(redis.Port);
        var url = $"redis://127.0.0.1:{redis.Port}";
        source.Pipeline("set a 0", "select 16", "set a 16", "select 9", "rpush a 9", "mset b 9 c 9");
        await using (var following = NodeProcess.Start(Arguments(url, "--follow", "--skip-unsupported")))
        {
            Expect(client, "select 9 -> +OK");
            await UntilAsync("dbsize", ":3");
            source.Pipeline(
                "move a 1", "copy b b db 2", "select 0", "flushdb", "select 16", "flushdb", "select 9", "incr c");
            await UntilAsync("get c", "\"10\"");
            await following.KillAsync();
        }
        Assert.Contains("verified 4 keys", (await ImportAsync(url, "--verify", "--skip-unsupported")).Checked());

        await InProcessCommand.RunAsync("export", "--admin", Admin, "--to", Path.Combine(Folder, "export.rdb"));
        var port = $"{Nodes.Cluster.StandalonePorts[0]}";
        (await ToolProcess.RunAsync(OutsidePrograms.RedisCli, "-p", port, "--rdb", Path.Combine(Folder, "sync.rdb")))
            .Checked();
        foreach (var file in (string[])["export.rdb", "sync.rdb"])
        {
            using var loaded = await StartRedisAsync("--dbfilename", file);
            using var copy = await RespClient.ConnectAsync(loaded.Port);
            Assert.Equal(source.Call("debug digest"), copy.Call("debug digest"));
        }

        Task UntilAsync(string command, string reply) => Waiting.UntilAsync(
            () => client.Call(command) == reply, Waiting.EndTimeout, () => "the import does not follow");
    }
}
