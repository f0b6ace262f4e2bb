using System.Text;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>Commands whose effect must cover all nodes or shards at once.</summary>
[Collection(nameof(StandaloneNodes))]
public sealed class WholeClusterTests(StandaloneNodes nodes)
{
    private const int Jobs = 20;

    [ToolTheory(RedisProcess.Path)]
    [InlineData("sync")]
    [InlineData("save")]
    [InlineData("bgsave")]
    public async Task An_rdb_file_has_each_key_once_although_keys_are_renamed_meanwhile(string command)
    {
        using var client = await nodes.ConnectToEmptyAsync();
        using var renamer = await nodes.Cluster.ConnectStandaloneAsync(1);
        client.Pipeline(Enumerable.Range(0, 3_000).Select(i => $"set filler{i} {i}"));
        client.Pipeline(Enumerable.Range(0, Jobs).Select(i => $"set todo{i} <job{i}>"));
        var path = Path.Combine(command == "sync" ? nodes.Cluster.Folder : nodes.Cluster.DirOf(0), "dump.rdb");
        File.Delete(path);

        var saving = Task.Run(() => SaveAsync(client, command, path));
        for (var (from, to) = ("todo", "done"); !saving.IsCompleted; (from, to) = (to, from))
            Assert.All(renamer.Pipeline(Enumerable.Range(0, Jobs).Select(i => $"rename {from}{i} {to}{i}")), IsOk);
        await saving;

        var file = await File.ReadAllTextAsync(path, Encoding.Latin1);
        Assert.All(Enumerable.Range(0, Jobs), i => Assert.Equal(2, file.Split($"<job{i}>").Length));
        using var redis = await RedisProcess.StartAsync("--dir", Path.GetDirectoryName(path)!);
        using var loaded = await RespClient.ConnectAsync(redis.Port);
        Assert.Equal($":{3_000 + Jobs}", loaded.Call("dbsize"));
        File.Delete(path);
    }

    [Fact]
    public async Task A_background_save_has_the_writes_before_it_and_none_after_it()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        var path = Path.Combine(nodes.Cluster.DirOf(0), "dump.rdb");

        client.Pipeline("mset a <before> b <before>", "bgsave", "set a <after>");
        await WaitForSaveAsync(client);

        var file = await File.ReadAllTextAsync(path, Encoding.Latin1);
        Assert.Equal((3, 1), (file.Split("<before>").Length, file.Split("<after>").Length));
        File.Delete(path);
    }

    [Fact]
    public async Task A_save_that_cannot_write_its_file_fails()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        var obstacle = Directory.CreateDirectory(Path.Combine(nodes.Cluster.DirOf(0), "dump.rdb"));

        var replies = client.Pipeline("save", "info persistence");
        obstacle.Delete();

        Assert.StartsWith("-ERR failed to write dump.rdb", replies[0]);
        Assert.Contains("rdb_last_bgsave_status:err", replies[1]);
    }

    [Fact]
    public async Task A_pause_holds_a_blocked_client_whose_entry_becomes_idle()
    {
        using var admin = await nodes.ConnectToEmptyAsync();
        using var consumer = await nodes.Cluster.ConnectStandaloneAsync(1);
        admin.Pipeline("xadd s 1 f v", "xgroup create s g 0", "xreadgroup group g first streams s >");
        consumer.SendRaw("xreadgroup group g second block 0 claim 300 streams s >\r\n");
        await Waiting.LastAsync(TimeSpan.FromMilliseconds(100));
        IsOk(admin.Call("client pause 600000 write"));
        try
        {
            var pending = admin.Call("xpending s g");
            await Waiting.LastAsync(TimeSpan.FromMilliseconds(700));

            Assert.Equal(["+OK", pending], admin.Pipeline("client pause 600000 write", "xpending s g"));
        }
        finally
        {
            IsOk(admin.Call("client unpause"));
        }
        Assert.Contains("1-0", consumer.Read());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_pause_holds_the_writes_of_other_nodes_and_expiry(bool isStandalone)
    {
        var leader = await nodes.LeaderOfAsync("p");
        using var other = await nodes.ConnectAwayFromAsync("p");
        using var admin =
            await (isStandalone ? nodes.Cluster.ConnectStandaloneAsync(leader) : nodes.Cluster.ConnectAsync(leader));
        Expect(other, "flushall -> +OK\nset p before -> +OK");
        Assert.All(admin.Pipeline("set {p}brief 1 px 200", "client pause 600000 write"), IsOk);
        try
        {
            var count = admin.Call("dbsize");
            other.SendRaw("set p during\r\n");
            await Waiting.LastAsync(TimeSpan.FromMilliseconds(500));

            Assert.Equal(["+OK", "\"before\"", count], admin.Pipeline("client pause 600000 write", "get p", "dbsize"));
        }
        finally
        {
            IsOk(admin.Call("client unpause"));
        }
        IsOk(other.Read());
    }

    [Fact]
    public async Task A_pop_across_shards_does_not_revive_a_key_that_was_deleted_across_shards()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        using var consumer = await nodes.Cluster.ConnectStandaloneAsync(1);
        // The reply is too large for the socket, so it is put back when the consumer leaves.
        client.Call("rpush"u8.ToArray(), "a"u8.ToArray(), new byte[15 << 20]);
        consumer.SendRaw("blpop b a 0\r\n");
        await Waiting.UntilAsync(
            () => Task.FromResult(client.Call("exists a") == ":0"), LiveCluster.ReadyTimeout, () => "no pop");
        Expect(client, "del a b -> :0");

        consumer.Dispose();
        await Waiting.LastAsync(TimeSpan.FromMilliseconds(500));

        Expect(client, "exists a -> :0");
    }

    [Fact]
    public async Task Subscribers_are_disconnected_if_another_node_is_killed_but_not_if_it_stops()
    {
        using var subscriber = await nodes.Cluster.ConnectStandaloneAsync(0);
        subscriber.Call("subscribe news");

        await nodes.Cluster.StopAsync(3);
        nodes.Cluster.Start(3);
        await nodes.Cluster.WaitReadyAsync();
        using var publisher = await nodes.Cluster.ConnectStandaloneAsync(3);
        await Waiting.LastAsync(TimeSpan.FromMilliseconds(300));
        publisher.Call("publish news 1");
        Assert.Equal("""["message", "news", "1"]""", subscriber.Read());

        await nodes.WithoutAsync(3, () => Task.CompletedTask);
        Assert.Equal("closed", subscriber.Read());
    }

    private static void IsOk(string reply) => Assert.Equal("+OK", reply);

    private static async Task WaitForSaveAsync(RespClient client)
    {
        await Waiting.UntilAsync(
            () => Task.FromResult(client.Call("info persistence").Contains("rdb_bgsave_in_progress:0")),
            LiveCluster.ReadyTimeout, () => "the save did not end");
        Assert.Contains("rdb_last_bgsave_status:ok", client.Call("info persistence"));
    }

    private async Task SaveAsync(RespClient client, string command, string path)
    {
        var port = $"{nodes.Cluster.StandalonePorts[0]}";
        if (command == "sync")
        {
            (await ToolProcess.RunAsync(OutsidePrograms.RedisCli, "-p", port, "--rdb", path)).Checked();
            return;
        }
        Assert.Equal(command == "save" ? "+OK" : "+Background saving started", client.Call(command));
        await WaitForSaveAsync(client);
        Assert.Equal($"[\"dir\", \"{Path.GetDirectoryName(path)}\"]", client.Call("config get dir"));
        Assert.Equal("""["dbfilename", "dump.rdb"]""", client.Call("config get dbfilename"));
    }
}
