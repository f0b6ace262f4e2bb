using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>An export gets past large keys, failovers and moves.</summary>
[Collection(nameof(ChangeCollection))]
[Trait("Category", Categories.Processes)]
public sealed class ExportProgressTests(StandaloneNodes nodes) : ExportScene(nodes)
{
    [ToolFact(RedisProcess.Path)]
    public async Task Large_keys_of_every_type_are_copied_in_pieces_and_replaced()
    {
        using var redis = await RedisProcess.StartAsync(
            "--proto-max-bulk-len", "16mb", "--client-query-buffer-limit", "4mb");
        using var target = await RespClient.ConnectAsync(redis.Port);
        var (filler, keys) = (new string('v', 60_000), (string[])["list", "set", "zset", "hash", "stream", "bits"]);
        for (var i = 1; i <= 150; i++)
        {
            Plain.Pipeline($"rpush list {i}{filler}", $"sadd set {i}{filler}", $"zadd zset {i}.1 {i}{filler}",
                $"hset hash f{i} {filler}", $"xadd stream {i}-0 f {filler}");
        }
        Plain.Pipeline("zadd zset -inf lowest", "setbit bits 100000000 1", "setbit bits 7 1",
            "pexpireat list 9999999999000", "xgroup create stream g 0", "xreadgroup group g c count 2 streams stream >",
            "xdel stream 1-0");
        await using var export = await FollowAsync(redis.Port);

        Plain.Pipeline("lset list 0 first", "set set small", "del zset", "setbit bits 7 0");
        Assert.Equal(0, await export.StopAsync());
        var output = (await ExportAsync(redis.Port, "--verify")).Checked();

        Assert.Contains("verified 5 keys", output);
        string[] reads =
        [
            "dbsize", "lindex list 0", "llen list", "pexpiretime list", "get set", "hlen hash", "xlen stream",
            "xpending stream g", "strlen bits", "bitpos bits 1", $"exists {string.Join(' ', keys)}",
        ];
        Assert.Equal(Plain.Pipeline(reads), target.Pipeline(reads));
        target.Call("hset hash f75 other");
        (await ExportAsync(redis.Port, "--verify")).AssertRefused(1, "1 of 5 keys differ", "'hash'");
    }

    [ToolFact(RedisProcess.Path)]
    public async Task A_copy_that_has_failed_is_resumed_and_writes_no_key_twice()
    {
        using var redis = await RedisProcess.StartAsync("--maxmemory", "2mb");
        using var target = await RespClient.ConnectAsync(redis.Port);
        Plain.Pipeline(Enumerable.Range(0, 3_000).Select(i => $"set k{i} {new string('v', 600)}"));
        (await ExportAsync(redis.Port)).AssertRefused(1, "OOM");
        Assert.NotEqual(":0", target.Call("dbsize"));
        target.Call("config set maxmemory 0");

        Assert.Contains("resuming the copy", (await ExportAsync(redis.Port, "--verify")).Checked());

        Assert.Contains("cmdstat_restore:calls=3000,", target.Call("info commandstats"));
    }

    [ToolFact(RedisProcess.Path)]
    public async Task An_export_waits_for_a_demoted_target_and_repairs_what_its_successor_lacks()
    {
        using var redis = await RedisProcess.StartAsync("--repl-diskless-sync-delay", "0");
        using var other = await RedisProcess.StartAsync("--dir", Folder, "--replicaof", "127.0.0.1", $"{redis.Port}");
        using var target = await RespClient.ConnectAsync(redis.Port);
        using var successor = await RespClient.ConnectAsync(other.Port);
        Plain.Call("mset changed old deleted old");
        await using var export = await FollowAsync(redis.Port);
        await PassMarkAsync(export, successor);
        successor.Call("replicaof no one");
        Plain.Call("set changed new");
        await UntilAsync(export, () => target.Call("get changed") == "\"new\"");

        target.Call($"replicaof 127.0.0.1 {Ports.Free(1)[0]}");
        Plain.Call("del deleted");
        await UntilAsync(export, () => export.Output.Contains("trying again"));
        Assert.Equal(0, await export.StopAsync());

        using var unrelated = await RedisProcess.StartAsync();
        (await ExportAsync(unrelated.Port)).AssertRefused(1, "belongs to an export");
        await using var resumed = await FollowAsync(other.Port);
        await UntilAsync(resumed, () => successor.Pipeline("get changed", "exists deleted") is ["\"new\"", ":0"]);

        successor.Call($"replicaof 127.0.0.1 {Ports.Free(1)[0]}");
        await UntilAsync(resumed, () => resumed.Output.Contains("trying again"));
        successor.Call("replicaof no one");
        await PassMarkAsync(resumed, successor);
    }

    [ToolFact(RedisProcess.Path)]
    public async Task An_export_follows_the_redirects_of_a_slot_that_is_moving()
    {
        using var from = await StartClusterNodeAsync("from", Ports.Free(1)[0]);
        var bus = Ports.Free(1)[0];
        using var to = await StartClusterNodeAsync("to", bus);
        using var one = await RespClient.ConnectAsync(from.Port);
        using var two = await RespClient.ConnectAsync(to.Port);
        one.Pipeline("cluster addslotsrange 0 16383", $"cluster meet 127.0.0.1 {to.Port} {bus}");
        await Waiting.UntilAsync(
            () => Array.TrueForAll([one, two], node => node.Call("cluster info").Contains("state:ok")), Patience,
            () => one.Call("cluster nodes"));
        var (slot, fromId, toId) = (HashSlot.Of("a"u8), one.Call("cluster myid"), two.Call("cluster myid"));
        await using var export = await FollowAsync(from.Port);

        Assert.Equal("+OK", two.Call($"cluster setslot {slot} importing {fromId}"));
        Assert.Equal("+OK", one.Call($"cluster setslot {slot} migrating {toId}"));
        Plain.Call("set a asked");
        await UntilAsync(export, () => two.Pipeline("asking", "get a")[1] == "\"asked\"");
        Array.ForEach([two, one], node => node.Call($"cluster setslot {slot} node {toId}"));
        Plain.Call("set a moved");
        await UntilAsync(export, () => two.Call("get a") == "\"moved\"");

        Assert.DoesNotContain("trying again", export.Output);
    }

    [ToolFact(RedisProcess.Path)]
    public async Task An_export_finds_the_replica_that_replaces_the_only_master_of_a_cluster()
    {
        var bus = Ports.Free(1)[0];
        using var replica = await StartClusterNodeAsync("replica", bus);
        using var successor = await RespClient.ConnectAsync(replica.Port);
        await using var export = await FollowUntilTheMasterDiesAsync();

        Assert.Equal("+OK", successor.Call("cluster failover takeover"));

        await PassMarkAsync(export, successor);

        async Task<InProcessCommand> FollowUntilTheMasterDiesAsync()
        {
            using var master = await StartClusterNodeAsync("master", Ports.Free(1)[0]);
            using var first = await RespClient.ConnectAsync(master.Port);
            first.Pipeline("config set repl-diskless-sync-delay 0 repl-ping-replica-period 1",
                "cluster addslotsrange 0 16383", $"cluster meet 127.0.0.1 {replica.Port} {bus}");
            var replicate = $"cluster replicate {first.Call("cluster myid")}";
            await Waiting.UntilAsync(() => successor.Call(replicate) == "+OK", Patience, () => "no replica");
            await Waiting.UntilAsync(
                () => first.Call("cluster slots").Contains($":{replica.Port},"), Patience, () => "it is not listed");
            await Waiting.UntilAsync(
                () => first.Call("cluster info").Contains("cluster_state:ok"), Patience, () => "it is down");
            return await FollowAsync(master.Port);
        }
    }

    [ToolFact(RedisProcess.Path)]
    public async Task A_backlog_of_changes_to_one_key_is_copied_once_and_a_bitmap_is_sent_compressed()
    {
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        await using (var export = await FollowAsync(redis.Port))
            Assert.Equal(0, await export.StopAsync());
        Plain.Call("setbit bits 40000000 1");
        for (var i = 0; i < 25; i++)
            Plain.Pipeline(Enumerable.Repeat("incr count", 1_000));
        await RelayedAsync();
        target.Call("config resetstat");

        (await ExportAsync(redis.Port)).Checked();

        Assert.Contains("cmdstat_type:calls=2,", target.Call("info commandstats"));
        Assert.InRange(StandaloneNodes.Statistic(target, "total_net_input_bytes"), 1, 100_000);
        Assert.Equal(["\"25000\"", ":40000000"], target.Pipeline("get count", "bitpos bits 1"));
    }

    [ToolFact(RedisProcess.Path)]
    public async Task An_export_continues_without_the_node_through_which_it_was_started()
    {
        using var redis = await RedisProcess.StartAsync();
        using var target = await RespClient.ConnectAsync(redis.Port);
        using var source = await Nodes.Cluster.ConnectStandaloneAsync(1);
        await using var export = await FollowAsync(redis.Port);
        await PassMarkAsync(export, target);

        await Nodes.WithoutAsync(0, async () =>
        {
            await PassMarkAsync(export, target, source);
            Assert.Equal("+OK", source.Call("flushall"));
            await UntilAsync(export, () => target.Call("dbsize") == ":0");
        });
    }

    private Task<RedisProcess> StartClusterNodeAsync(string name, int busPort) => RedisProcess.StartAsync(
        "--dir", Directory.CreateDirectory(Path.Combine(Folder, name)).FullName, "--cluster-enabled", "yes",
        "--cluster-port", $"{busPort}");
}
