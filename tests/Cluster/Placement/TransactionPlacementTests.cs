using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Placement;

[Trait("Category", Categories.Slow)]
public sealed class TransactionPlacementTests
{
    /// <summary>The keys f and b are in the slots 3168 and 3300 of one shard, and k is in slot 7629 of another.
    /// </summary>
    [Fact]
    public async Task Transactions_are_measured_bring_leaders_together_and_allow_a_split()
    {
        await using var scene = await PlacementScene.StartAsync(
            new() { Shards = 6, HasStandalonePorts = true, More = ["--forecast-step-seconds", "1"] });
        using var client = await scene.Cluster.ConnectStandaloneAsync();
        // With a single entry node, the leaders would gather there anyway.
        using var second = await scene.Cluster.ConnectStandaloneAsync(1);
        var used = await UsedShardsAsync();
        var lines = string.Join('\n', Enumerable.Repeat("mset f 1 b 1 k 1 -> +OK", 100));

        await Waiting.UntilAsync(async () =>
        {
            StandaloneNodes.Expect(client, "mset f 1 b 1 -> +OK");
            StandaloneNodes.Expect(client, lines);
            StandaloneNodes.Expect(second, lines);
            used = await UsedShardsAsync();
            return used[0].Leader == used[1].Leader
                && used.All(shard => shard is { MigrationId: null, Demand: { WritesPerSecond: > 0, CpuCores: > 0 } });
        }, PlacementScene.Patience, () => $"the shards are {used[0]} and {used[1]}");

        await scene.Api.ReshardAsync(new("split", [used[0].Id], Cuts: [3200]));
        StandaloneNodes.Expect(client, "del f b k -> :3");

        async Task<ShardView[]> UsedShardsAsync() =>
            [.. (await scene.Api.ShardsAsync()).Where(shard => shard is { LastSlot: >= 3168, FirstSlot: <= 7629 })];
    }
}
