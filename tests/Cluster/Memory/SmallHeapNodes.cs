using System.Text;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Memory;

/// <summary>Three nodes with a heap of 1 GiB each, and the limits that follow from that.</summary>
internal static class SmallHeapNodes
{
    public const int MiB = 1 << 20;
    public const int WriteBytesMax = 64 * MiB;
    public const string TooLarge = "-ERR the command needs more than 64 MiB";

    /// <summary>Elections are slow, because the three nodes share the processors while they copy large values.
    /// </summary>
    public static Task<LiveCluster> StartAsync() => LiveCluster.StartAsync(new()
    {
        Shards = 6,
        MemoryMb = 128,
        OnDisk = true,
        HasStandalonePorts = true,
        More = ["--election-ms", "4000"],
        Wrapper = ["env", "DOTNET_GCHeapHardLimit=0x40000000"],
    });

    /// <summary>Connects to a standalone port, which repeats a write until its outcome is known.</summary>
    public static async Task<RespClient> ConnectAsync(LiveCluster cluster, int node = 0)
    {
        var client = await cluster.ConnectStandaloneAsync(node);
        client.Socket.ReceiveTimeout = client.Socket.SendTimeout = 120_000;
        return client;
    }

    public static string Call(RespClient client, IEnumerable<string> words) =>
        client.Call([.. words.Select(Encoding.Latin1.GetBytes)]);

    public static string Shorten(string reply) => reply[..Math.Min(reply.Length, 200)];

    /// <summary>Adds distinct elements of one size with a command that takes them last.</summary>
    public static void Fill(RespClient client, string command, int count, int bytes = MiB)
    {
        for (var i = 0; i < count; i++)
            Assert.NotEqual('-', Call(client, [.. command.Split(' '), $"{i}".PadRight(bytes, 'v')])[0]);
    }

    /// <summary>Every node replays its log. A node that has exited by itself fails the test when it is killed.
    /// </summary>
    public static async Task CrashAndRestartAsync(LiveCluster cluster)
    {
        Assert.DoesNotContain("OutOfMemory", cluster.Errors(), StringComparison.Ordinal);
        for (var node = 0; node < cluster.Count; node++)
            await cluster.KillAsync(node);
        for (var node = 0; node < cluster.Count; node++)
            cluster.Start(node);
        await cluster.WaitReadyAsync();
    }

    /// <summary>Waits until every replica has applied all writes to the key's shard, with the same result.</summary>
    public static async Task ExpectEqualReplicasAsync(LiveCluster cluster, string key)
    {
        string[] hashes = [];
        await Waiting.UntilAsync(
            async () =>
            {
                hashes = await Task.WhenAll(Enumerable.Range(0, cluster.Count).Select(async node =>
                {
                    using var client = await cluster.ConnectAsync(node);
                    return client.Pipeline("readonly", $"shardstore.hash {key}")[1];
                }));
                return hashes.All(hash => hash[0] == '[' && hash == hashes[0]);
            },
            LiveCluster.ReadyTimeout, () => $"{string.Join(' ', hashes)}\n{cluster.Errors()}");
    }
}
