using System.Text;
using ShardStore.Client;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Disks;

/// <summary>Clients come upon a damaged record before any scrub does: here there is none.</summary>
[Trait("Category", Categories.Slow)]
public sealed class MetDamageTests(ITestOutputHelper output)
{
    private const int Shards = 2;
    private const int FollowerShard = 1;
    private const int LeaderShard = 2;

    /// <summary>More than a node keeps in memory, so that the first record is read from the disk.</summary>
    private const int Values = 900;
    private const int ValueBytes = 20_000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly Figures _figures = new(output);

    [Fact]
    public async Task A_write_that_meets_damage_succeeds_and_the_damaged_copies_are_replaced()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape with { Nodes = 3, Replicas = 3 });
        using var api = new AdminApi(cluster.AdminPorts);
        await using var client = await ConnectAsync(cluster);
        var ofFollower = await FillAsync(client, FollowerShard);
        var ofLeader = await FillAsync(client, LeaderShard);
        var first = await api.ShardAsync(FollowerShard);
        var follower = first.Replicas.Select(replica => replica.Node).First(node => node != first.Leader);
        var leader = (await api.ShardAsync(LeaderShard)).Leader!;
        await FlipAsync(cluster, follower, FollowerShard, ofFollower);
        await FlipAsync(cluster, leader, LeaderShard, ofLeader);
        foreach (var key in new[] { ofFollower, ofLeader })
            (await client.SetAsync(key, "new"u8.ToArray())).EnsureDone();
        var events = await WaitEventsAsync(
            api, [("repair", $"{follower}: shard {FollowerShard}:"), ("repair", $"{leader}: shard {LeaderShard}:")]);
        foreach (var key in new[] { ofFollower, ofLeader })
            Safety.Equal("new"u8.ToArray(), (await client.GetAsync(key))?.Span.ToArray(), "the value written");
        Assert.All(Enumerable.Range(0, cluster.Count), node => Assert.False(cluster[node].HasExited));
        Assert.NotEqual(leader, (await api.ShardAsync(LeaderShard)).Leader);
        _figures.Write("damage met by a write: " + string.Join(" | ", events.Select(happened => happened.Text)));
    }

    [Fact]
    public async Task Of_an_only_copy_the_damaged_record_is_refused_and_the_others_are_served()
    {
        await using var cluster = await LiveCluster.StartAsync(Shape with { Nodes = 1, Replicas = 1 });
        using var api = new AdminApi(cluster.AdminPorts);
        await using var client = await ConnectAsync(cluster);
        var key = await FillAsync(client, FollowerShard);
        await FlipAsync(cluster, "n1", FollowerShard, key);
        var refused = await Assert.ThrowsAsync<ClientException>(async () => await client.GetAsync(key));
        Assert.Contains("SHARDSTORE.DAMAGED", refused.Message, StringComparison.Ordinal);
        foreach (var other in CheckedLoad.KeysOf(FollowerShard - 1, Shards, "bulk-", Values).Skip(1))
            Assert.Equal(ValueBytes, (await client.GetAsync(other))!.Value.Span.Length);
        await WaitEventsAsync(api, [("damage", $"n1: shard {FollowerShard} has no other replica")]);
        await Waiting.UntilAsync(
            async () => (await api.AlertsAsync()).Any(alert => alert.Kind == "damage" && alert.Node == "n1"),
            Patience, () => "no alert");
        Assert.False(cluster[0].HasExited);
    }

    private static ClusterShape Shape { get; } = new()
    {
        Shards = Shards,
        MemoryMb = 16,
        CheckpointMb = 1,
        OnDisk = true,
        More = ["--scrub-mb-per-second", "0"],
    };

    private static Task<ShardStoreClient> ConnectAsync(LiveCluster cluster) => ShardStoreClient.ConnectAsync(
        new ClientOptions { Endpoints = cluster.Endpoints, Deadline = Patience });

    /// <summary>Returns the key of the shard's first record. The values are random, because a segment that can be
    /// compressed is replaced by another file at any time.</summary>
    private static async Task<string> FillAsync(ShardStoreClient client, int shard)
    {
        var keys = CheckedLoad.KeysOf(shard - 1, Shards, "bulk-", Values).ToArray();
        var value = new byte[ValueBytes];
        new Random(shard).NextBytes(value);
        (await client.SetAsync(keys[0], value)).EnsureDone();
        await Parallel.ForEachAsync(
            keys[1..], new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (key, stop) =>
                (await client.SetAsync(key, value, cancellationToken: stop)).EnsureDone());
        return keys[0];
    }

    /// <summary>Flips a bit of a key's value where the store's log holds it.</summary>
    private static async Task FlipAsync(LiveCluster cluster, string node, int shard, string key)
    {
        var shards = Path.Combine(cluster.DirOf(node[1] - '1'), "shards");
        var store = Directory.GetDirectories(shards, $"g{shard:d5}-*").Single();
        var (log, at) = ("", -1);
        // A follower may be far behind the majority.
        await Waiting.UntilAsync(
            () => Directory.GetFiles(store, "log.00000000", SearchOption.AllDirectories) is [var first]
                && (at = Find(log = first, key)) > 0,
            Patience, () => $"{key} is not at the beginning of the log in {store}");
        FileDamage.FlipBit(log, at + 1000, bit: 3);
    }

    private static int Find(string log, string key)
    {
        using var file = File.OpenHandle(log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var head = new byte[64 << 10];
        var isWritten = RandomAccess.Read(file, head, 0) == head.Length;
        return !isWritten ? -1 : head.AsSpan().IndexOf(Encoding.ASCII.GetBytes(key));
    }

    private static async Task<EventView[]> WaitEventsAsync(AdminApi api, (string Kind, string Text)[] wanted)
    {
        EventView[] events = [];
        await Waiting.UntilAsync(
            async () =>
            {
                events = await api.EventsAsync();
                return wanted.All(want => events.Any(happened => happened.Kind == want.Kind
                    && happened.Text.StartsWith(want.Text, StringComparison.Ordinal)));
            },
            Patience, () => $"waiting for {string.Join(", ", wanted)}; events: "
                + string.Join("\n", events.Select(happened => happened.Text)));
        return [.. events.Where(happened => happened.Kind is "damage" or "repair")];
    }
}
