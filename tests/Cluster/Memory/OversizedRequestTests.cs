using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Memory.SmallHeapNodes;

namespace ShardStore.Cluster.Tests.Memory;

[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class OversizedRequestTests
{
    private const int Jobs = 160;

    [Fact]
    public async Task Excess_is_refused_without_loss_and_large_messages_reach_all_nodes()
    {
        await using var cluster = await StartAsync();
        using (var client = await ConnectAsync(cluster))
        {
            DrainBacklog(client);
            await ReadFromManyClientsAsync(cluster, client);
            await WriteToAllShardsAtOnceAsync(cluster);
            await PublishAsync(cluster, client);
        }
        for (var node = 0; node < cluster.Count; node++)
        {
            using var client = await cluster.ConnectAsync(node);
            await Waiting.UntilAsync(
                () => StandaloneNodes.Statistic(client, "reply_bytes") < 64 << 10, LiveCluster.ReadyTimeout,
                () => client.Call("info clients"));
        }
        await CrashAndRestartAsync(cluster);
        await ExpectEqualReplicasAsync(cluster, "{q}");
    }

    private static void DrainBacklog(RespClient client)
    {
        Fill(client, "rpush {q}", Jobs);
        Assert.StartsWith(TooLarge, client.Call("lpop {q} 1000000"));
        Assert.StartsWith(TooLarge, client.Call("blmpop 0 1 {q} left count 1000000"));
        Assert.StartsWith(TooLarge, client.Call("shardstore.once 1 1 1 rpop {q} 1000000"));
        Assert.StartsWith(TooLarge, client.Call(
            "eval \"redis.call('lpop', KEYS[1]) redis.pcall('lpop', KEYS[1], 1000000)\" 1 {q}"));
        Assert.StartsWith(TooLarge, client.Pipeline("rename {q} {q}2", "lpop {q}2 1000000", "rename {q}2 {q}")[1]);
        Assert.StartsWith("-EXECABORT", client.Pipeline("multi", "lrange {q} 0 -1", "del {q}", "exec")[^1]);
        Assert.StartsWith("-EXECABORT", client.Pipeline(["multi", .. Enumerable.Repeat("lpop {q}", Jobs), "exec"])[^1]);
        Assert.Equal($":{Jobs}", client.Call("llen {q}"));
        var jobs = client.Pipeline(Enumerable.Repeat("lpop {q}", Jobs));
        Assert.Equal(
            Enumerable.Range(0, Jobs).Select(job => $"\"{job}"), jobs.Select(job => Shorten(job).TrimEnd('v')));
    }

    private static async Task ReadFromManyClientsAsync(LiveCluster cluster, RespClient writer)
    {
        const int clients = 18;
        for (var i = 0; i < clients; i++)
            Fill(writer, $"sadd set{i}", count: 1, bytes: 1000);
        var readers = await Task.WhenAll(Enumerable.Range(0, clients).Select(i => ConnectAsync(cluster, i % 3)));
        for (var i = 0; i < clients; i++)
            readers[i].SendRaw($"srandmember set{i} -1000000000\r\n");
        Fill(writer, "set other", count: 20, bytes: 100_000);
        foreach (var reader in readers)
        {
            using (reader)
                Assert.Matches("^-(ERR the reply exceeds 12. MiB|SHARDSTORE.OVERLOADED the 256 MiB)", reader.Read());
        }
    }

    private static async Task WriteToAllShardsAtOnceAsync(LiveCluster cluster)
    {
        var writers = await Task.WhenAll(Enumerable.Range(0, 12).Select(i => ConnectAsync(cluster, i % 3)));
        for (var i = 0; i < writers.Length; i++)
            writers[i].SendRaw($"setrange wide{i} {WriteBytesMax - 1} x\r\n");
        foreach (var writer in writers)
        {
            using (writer)
                Assert.Equal($":{WriteBytesMax}", writer.Read());
        }
        var value = new byte[29 * MiB];
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async i =>
        {
            using var writer = await ConnectAsync(cluster);
            var reply = await Task.Factory.StartNew(
                () => writer.Call("set"u8.ToArray(), [(byte)i], value), CancellationToken.None,
                TaskCreationOptions.LongRunning, TaskScheduler.Default);
            Assert.Equal("+OK", reply);
        }));
    }

    private static async Task PublishAsync(LiveCluster cluster, RespClient publisher)
    {
        var message = new string('m', 29 * MiB);
        using var local = await cluster.ConnectAsync(0);
        using var remote = await cluster.ConnectAsync(1);
        foreach (var subscriber in new[] { local, remote })
            subscriber.Pipeline("subscribe news", "ssubscribe news");
        await Waiting.UntilAsync(
            () => publisher.Call("pubsub shardnumsub news") == "[\"news\", :2]", TimeSpan.FromSeconds(10),
            () => "the other node's subscriber is not counted");
        Expect(Call(publisher, ["publish", "news", message]), ":2", "message");
        Expect(Call(publisher, ["spublish", "news", message]), ":2", "smessage");
        message = message[..(2 * MiB)];
        const string script = "return redis.call('publish', 'news', ARGV[1])";
        Expect(Call(publisher, ["eval", script, "0", message]), ":2", "message");
        publisher.Call("multi");
        Call(publisher, ["setex", "result", "60", message]);
        Call(publisher, ["publish", "news", message]);
        Expect(publisher.Call("exec"), "[+OK, :2]", "message");

        void Expect(string reply, string expected, string kind)
        {
            Assert.Equal(expected, reply);
            foreach (var subscriber in new[] { local, remote })
                Assert.True(subscriber.Read() == $"[\"{kind}\", \"news\", \"{message}\"]");
        }
    }
}
