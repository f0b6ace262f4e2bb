using System.Net;
using ShardStore.Tests.Load;

namespace ShardStore.Cluster.Tests.Standalone;

[Collection(nameof(StandaloneNodes))]
public sealed class SerializabilityTests(StandaloneNodes nodes)
{
    [Fact]
    public async Task Transactions_are_strictly_serializable_across_a_kill_a_split_and_a_merge()
    {
        using var reader = await nodes.ConnectToEmptyAsync();
        using var load = new TransactionLoad();
        var endpoints = nodes.Cluster.StandalonePorts.Select(port => new IPEndPoint(IPAddress.Loopback, port))
            .ToArray();
        load.Start([.. endpoints, .. endpoints[..2]]);
        await load.ProgressAsync();
        var key = reader.Call("keys list-*").Split('"')[1];
        var shard = await nodes.ShardOfAsync(key);
        await nodes.Api.ReshardAsync(new("split", [shard.Id]));
        var halves = (await nodes.Api.ShardsAsync())
            .Where(half => half.FirstSlot == shard.FirstSlot || half.LastSlot == shard.LastSlot);
        await nodes.Api.ReshardAsync(new("merge", [.. halves.Select(half => half.Id)]));
        await nodes.WithoutAsync(await nodes.LeaderOfAsync(key), async () =>
        {
            await load.ProgressAsync();
            await load.StopAsync();
        });
        await load.CheckAsync(endpoints[0]);
    }
}
