using System.Net.Sockets;
using System.Text;
using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Memory;

/// <summary>Without budgets, these connections would keep several gigabytes.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class GreedyClientTests
{
    private const int Connections = 2000;
    private const int ConnectionsPerCheck = 50;

    private static readonly string s_long = new('x', 60_000);

    /// <summary>Each way gets a client, a hash tag of its own, and a size between 1 and 16.</summary>
    private static readonly Action<RespClient, string, int>[] s_ways =
    [
        (client, tag, size) => Repeat(client, size * 2, _ => $"set {tag} {s_long}", first: "multi"),
        (client, tag, size) => Repeat(client, size, i => $"watch {tag}{i}{s_long}"),
        (client, tag, size) => Repeat(client, 1, _ => $"watch {Keys(tag, size * 100)}"),
        (client, tag, size) => Repeat(client, size, i => $"subscribe {tag}{i}{s_long}"),
        (client, tag, size) => Repeat(client, size, i => $"psubscribe {tag}{i}{s_long}"),
        (client, tag, size) => Repeat(client, size / 4, i => $"client tracking on bcast prefix {tag}{i}{s_long}"),
        (client, tag, size) => Repeat(client, size / 2, i => $"get {tag}{i}{s_long}", first: "client tracking on"),
        (client, tag, size) => Send(client, $"blpop {Keys(tag, size * 100)} 0"),
        (client, tag, size) => Send(client, $"blpop {string.Join(' ', Enumerable.Repeat(tag + s_long, size))} 0"),
        (client, tag, size) => Repeat(client, 1, _ => $"eval return#{{'{tag}'{Times(",{1,2}", size * 500)}}} 0"),
        (client, _, _) => Repeat(client, 2, i => $"client setinfo lib-{(i == 0 ? "name" : "ver")} {s_long}",
            first: $"client setname {s_long}"),
        (client, _, size) => client.SendRaw(Times(size % 2 == 0 ? "get large\r\n" : "get small\r\n", size * 20)),
        (client, _, size) => client.SendRaw(
            $"*2\r\n$4\r\necho\r\n${size * 200_000}\r\n{Times(s_long, size < 6 ? 3 : 1)}"),
        (client, _, _) => client.Call("subscribe news"),
        (client, _, _) => client.Pipeline(Enumerable.Repeat("exists small", 1000)),
    ];

    [Fact]
    public async Task A_node_keeps_serving_while_its_other_clients_keep_as_much_as_they_can()
    {
        var random = TestSeed.NewRandom();
        await using var cluster = await LiveCluster.StartAsync(new()
        {
            Nodes = 1,
            Replicas = 1,
            Shards = 6,
            MemoryMb = 128,
            OnDisk = true,
            HasStandalonePorts = true,
            More = ["--clients-mb", "128"],
            Wrapper = ["env", "DOTNET_GCHeapHardLimit=0x40000000"],
        });
        using var modest = await SmallHeapNodes.ConnectAsync(cluster);
        modest.Pipeline("setrange large 200000 x", "setrange small 4000 x");
        var greedy = new List<RespClient>();
        try
        {
            while (greedy.Count < Connections)
            {
                greedy.Add(await (random.Next(2) == 0 ? cluster.ConnectAsync() : cluster.ConnectStandaloneAsync()));
                Keep(greedy[^1], $"{{{greedy.Count}}}", random);
                if (greedy.Count % ConnectionsPerCheck == 0)
                    ExpectService(modest, greedy.Count / ConnectionsPerCheck);
            }
        }
        finally
        {
            greedy.ForEach(client => client.Dispose());
        }
        string[] budgets = ["clients_state_bytes", "clients_buffer_bytes", "clients_bytes", "reply_bytes"];
        using var observer = await SmallHeapNodes.ConnectAsync(cluster);
        await Waiting.UntilAsync(
            () => budgets.All(name => StandaloneNodes.Statistic(observer, name) is >= 0 and < 32 << 10),
            LiveCluster.ReadyTimeout, () => observer.Call("info clients"));
        Assert.DoesNotContain("OutOfMemory", cluster.Errors(), StringComparison.Ordinal);
    }

    private static void Keep(RespClient client, string tag, Random random)
    {
        var (way, size) = (s_ways[random.Next(s_ways.Length)], random.Next(1, 17));
        // Unread replies must stay on the node, and not in the kernel.
        client.Socket.ReceiveBufferSize = 64 << 10;
        client.Socket.ReceiveTimeout = client.Socket.SendTimeout = 120_000;
        try
        {
            way(client, tag, size);
        }
        catch (Exception closed) when (
            (closed as SocketException ?? closed.InnerException as SocketException)
                is { SocketErrorCode: not SocketError.TimedOut } || closed is EndOfStreamException)
        {
            client.Dispose();
        }
    }

    private static void ExpectService(RespClient client, int round)
    {
        Assert.Equal(
            ["+OK", "+OK", "+OK", "+QUEUED", "+QUEUED", $"[:{round}, :60000]"],
            client.Pipeline($"set value {s_long}", "watch rounds", "multi", "incr rounds", "strlen value", "exec"));
        Assert.Equal($":{round}", client.Call($"eval \"return {round}\" 0"));
        Assert.StartsWith(":", client.Call($"publish news {s_long[..(round % 2 == 0 ? 16_000 : 60_000)]}"));
    }

    /// <summary>Stops at the first refusal, which must be a clear one.</summary>
    private static void Repeat(RespClient client, int count, Func<int, string> command, string first = "ping")
    {
        foreach (var line in Enumerable.Range(0, count).Select(command).Prepend(first))
        {
            Send(client, line);
            var reply = client.Read();
            if (reply[0] != '-' && reply != "closed")
                continue;
            Assert.Matches("^(closed|-SHARDSTORE.OVERLOADED)", reply);
            return;
        }
    }

    private static void Send(RespClient client, string line)
    {
        var (text, request) = (Encoding.ASCII.GetBytes(line), new RespWriter(2 * line.Length));
        request.WriteArrayHeader(text.AsSpan().Count((byte)' ') + 1);
        foreach (var word in text.AsSpan().Split((byte)' '))
            request.WriteBulk(text.AsSpan(word));
        client.SendRaw(request.Written);
    }

    private static string Keys(string tag, int count) =>
        string.Join(' ', Enumerable.Range(0, count).Select(key => $"{tag}{key}"));

    private static string Times(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
}
