using System.Text;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Commands;

public sealed class DumpTests
{
    private static readonly string[] Values =
    [
        "", "b", "0", "-1", "127", "-129", "32768", "-2147483648", "2147483648", "01", "1.5", new('x', 19),
        new('x', 63), string.Concat(Enumerable.Range(0, 5000).Select(i => $"{i * 7919 % 1000:x} ")),
        new('y', 20_000), "\0\u00ff\r\n" + new string('z', 300),
    ];

    [ToolFact(RedisProcess.Path)]
    public async Task Redis_restores_what_we_dump_and_we_what_it_dumps()
    {
        using var redis = await RedisProcess.StartAsync();
        await using var cluster = LocalCluster.Start();
        using var theirs = await RespClient.ConnectAsync(redis.Port);
        using var ours = await cluster.ConnectAsync();
        foreach (var value in Values)
        {
            Set(theirs, value);
            Set(ours, value);
            var (theirDump, ourDump) = (Call(theirs, "dump", "k"), Call(ours, "dump", "k"));
            // Longer ones are packed there.
            if (value.Length <= 20)
                Assert.Equal(theirDump, ourDump);
            Assert.Equal("+OK", Call(theirs, "restore", "copy", "0", ourDump, "replace"));
            Assert.Equal("+OK", Call(ours, "restore", "copy", "0", theirDump, "replace"));
            Assert.Equal(value, Call(theirs, "get", "copy"));
            Assert.Equal(value, Call(ours, "get", "copy"));
        }
        Safety.Check(cluster.Local!.ReplicasAreEqual(), "the replicas differ");
    }

    [Fact]
    public async Task Times_conditions_and_damage_are_as_in_redis()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        Script.Run(client, "set k v -> +OK\ndump none -> nil");
        var dump = Call(client, "dump", "k");
        Assert.Equal("-BUSYKEY Target key name already exists.", Call(client, "restore", "k", "0", dump));
        Assert.Equal("+OK", Call(client, "restore", "k", "4102444800000", dump, "replace", "absttl", "freq", "3"));
        Assert.Equal(":4102444800000", Call(client, "pexpiretime", "k"));
        Assert.Equal("+OK", Call(client, "restore", "k", "1", dump, "replace", "absttl", "idletime", "3"));
        Assert.Equal(":0", Call(client, "exists", "k"));
        Assert.Equal("+OK", Call(client, "restore", "k", "100000", dump));
        Assert.Matches("^:(9[0-9]|100)$", Call(client, "ttl", "k"));
        Assert.Equal("-ERR Invalid TTL value, must be >= 0", Call(client, "restore", "a", "-1", dump));
        Assert.Equal("-ERR syntax error", Call(client, "restore", "a", "0", dump, "foo"));
        Assert.Equal("-ERR DUMP payload version or checksum are wrong", Call(client, "restore", "a", "0", dump + "x"));
        Assert.Equal("-ERR DUMP payload version or checksum are wrong", Call(client, "restore", "a", "0", ""));
        Safety.Check(cluster.Local!.ReplicasAreEqual(), "the replicas differ");
    }

    private static void Set(RespClient client, string value) => Assert.Equal("+OK", Call(client, "set", "k", value));

    private static string Call(RespClient client, params string[] words)
    {
        var reply = client.Call([.. words.Select(Encoding.Latin1.GetBytes)]);
        return reply.StartsWith('"') ? reply[1..^1] : reply;
    }
}
