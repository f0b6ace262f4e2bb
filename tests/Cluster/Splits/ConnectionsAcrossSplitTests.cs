using System.Text;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Splits;

/// <summary>What a connection has begun continues when its shard is replaced. The node has two event loops, and is
/// alone so that no redirect hides a fault. Each test has a shard of its own.</summary>
public sealed class ConnectionsAcrossSplitTests(ConnectionsAcrossSplitTests.OneNode node)
    : IClassFixture<ConnectionsAcrossSplitTests.OneNode>
{
    private const int Shards = 8;
    private const int ShardSlots = HashSlot.Count / Shards;
    private readonly int _firstSlot = node.TakeShard() * ShardSlots;

    private int Cut => _firstSlot + (ShardSlots / 2);
    private string Low => KeysFrom(_firstSlot, ShardSlots / 2).First();
    private string High => KeysFrom(Cut, ShardSlots / 2).First();

    [Fact]
    public async Task A_scan_misses_no_key()
    {
        using var client = await node.Cluster.ConnectAsync();
        var missing = KeysFrom(_firstSlot, ShardSlots).Take(400).Select(key => $"scanned{{{key}}}").ToHashSet();
        Assert.All(missing, key => Assert.Equal("+OK", client.Call($"SET {key} v")));
        var cursor = "0";

        ScanUntil(left: 350);
        await SplitAsync();
        ScanUntil(left: 100);
        await MergeAsync();
        ScanUntil(left: 0);

        void ScanUntil(int left)
        {
            while (missing.Count > left)
            {
                var words = client.Call($"SCAN {cursor} COUNT 10").Split('"');
                cursor = words[1];
                missing.ExceptWith(words);
                Assert.True(cursor != "0" || missing.Count == 0, $"the scan missed {missing.Count} keys");
            }
        }
    }

    [Fact]
    public async Task A_watch_fails_its_transaction_only_if_the_key_was_written()
    {
        using var untouched = await node.Cluster.ConnectAsync();
        using var touched = await node.Cluster.ConnectAsync();
        using var writer = await node.Cluster.ConnectAsync();
        foreach (var reshard in new[] { SplitAsync, MergeAsync })
        {
            foreach (var (client, key) in new[] { (untouched, Low), (touched, High) })
            {
                string[] lines = [$"SET {key} 1", $"WATCH {key}", "MULTI", $"INCR {key}"];
                Assert.Equal(["+OK", "+OK", "+OK", "+QUEUED"], lines.Select(line => client.Call(line)).ToArray());
            }
            await reshard();
            Assert.Equal("+OK", writer.Call($"SET {High} 1"));
            Assert.Equal(("[:2]", "nil"), (untouched.Call("EXEC"), touched.Call("EXEC")));
        }
    }

    [Fact]
    public async Task A_pipeline_of_commands_and_transactions_keeps_its_order()
    {
        const int Depth = 50;
        using var client = await node.Cluster.ConnectAsync();
        var round = $"INCR {Low}\r\nGET {Low}\r\nMULTI\r\nINCR {High}\r\nGET {High}\r\nEXEC\r\n";
        var resharding = Task.Run(async () =>
        {
            await SplitAsync();
            await MergeAsync();
        });

        client.SendRaw(string.Concat(Enumerable.Repeat(round, Depth)));
        for (var n = 1; !resharding.IsCompleted; n++)
        {
            client.SendRaw(round);
            string[] expected = [$":{n}", $"\"{n}\"", "+OK", "+QUEUED", "+QUEUED", $"[:{n}, \"{n}\"]"];
            Assert.Equal(expected, expected.Select(_ => client.Read()).ToArray());
        }
        await resharding;
    }

    [Fact]
    public async Task Subscribers_keep_getting_messages_and_key_events_and_the_copy_causes_none()
    {
        using var subscriber = await node.Cluster.ConnectAsync();
        using var client = await node.Cluster.ConnectAsync();
        Assert.Equal("+OK", client.Call("CONFIG SET notify-keyspace-events KA"));
        Assert.Equal("+OK", client.Call($"SET {High} 0"));
        subscriber.Call($"SSUBSCRIBE {High}");
        subscriber.Call($"SUBSCRIBE __keyspace@0__:{High}");
        foreach (var reshard in new[] { SplitAsync, MergeAsync })
        {
            await reshard();
            Assert.Equal(":1", client.Call($"SPUBLISH {High} hello"));
            Assert.Equal($"[\"smessage\", \"{High}\", \"hello\"]", subscriber.Read());
            client.Call($"INCR {High}");
            Assert.Equal($"[\"message\", \"__keyspace@0__:{High}\", \"incrby\"]", subscriber.Read());
        }
    }

    [Fact]
    public async Task A_cut_between_the_keys_of_a_command_needs_force_and_a_merge_joins_them_again()
    {
        using var client = await node.Cluster.ConnectAsync();
        var split = new ReshardRequest("split", [await ShardOfAsync(Cut)]);
        Assert.Equal("+OK", client.Call($"MSET {Low} 1 {High} 2"));
        Assert.Contains($"slot {Cut}: in the last 15 days", await node.Api.TryReshardAsync(split));

        client.Call("MULTI");
        Assert.Equal(("+QUEUED", "+QUEUED"), (client.Call($"DEL {Low}"), client.Call($"DEL {High}")));
        await node.Api.ReshardAsync(split with { Force = true });
        Assert.StartsWith("-CROSSSLOT", client.Call("EXEC"));
        Assert.StartsWith("-CROSSSLOT", client.Call($"MGET {Low} {High}"));

        await MergeAsync();
        Assert.Equal("[\"1\", \"2\"]", client.Call($"MGET {Low} {High}"));
    }

    private static IEnumerable<string> KeysFrom(int firstSlot, int slots) =>
        Enumerable.Range(0, int.MaxValue).Select(number => $"k{number}")
            .Where(key => (uint)(HashSlot.Of(Encoding.ASCII.GetBytes(key)) - firstSlot) < slots);

    private async Task SplitAsync() =>
        await node.Api.ReshardAsync(new("split", [await ShardOfAsync(Cut)]));

    private async Task MergeAsync() =>
        await node.Api.ReshardAsync(new("merge", [await ShardOfAsync(Cut - 1), await ShardOfAsync(Cut)]));

    private async Task<int> ShardOfAsync(int slot) =>
        (await node.Api.ShardsAsync()).Single(shard => shard.FirstSlot <= slot && slot <= shard.LastSlot).Id;

    public sealed class OneNode : IAsyncLifetime
    {
        private int _taken;

        internal LiveCluster Cluster { get; private set; } = null!;
        internal AdminApi Api { get; private set; } = null!;

        public int TakeShard() => _taken++;

        public async ValueTask InitializeAsync()
        {
            Cluster = await LiveCluster.StartAsync(new ClusterShape { Nodes = 1, Replicas = 1, Shards = Shards });
            Api = new AdminApi(Cluster.AdminPorts);
        }

        public async ValueTask DisposeAsync()
        {
            Api.Dispose();
            await Cluster.DisposeAsync();
        }
    }
}
