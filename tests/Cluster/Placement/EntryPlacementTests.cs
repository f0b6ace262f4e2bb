using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Placement;

[Trait("Category", Categories.Slow)]
public sealed class EntryPlacementTests
{
    [Fact]
    public async Task Leaders_follow_one_standalone_port_and_spread_again_when_followers_serve_all_ports()
    {
        await using var scene = await PlacementScene.StartAsync(new()
        {
            Shards = 6,
            CapacityCores = 8,
            HasStandalonePorts = true,
            More = ["--forecast-step-seconds", "1"],
        });
        using var first = await scene.Cluster.ConnectStandaloneAsync(0);
        using var second = await scene.Cluster.ConnectStandaloneAsync(1);
        var keys = Enumerable.Range(0, 300).ToArray();
        StandaloneNodes.Expect(first, string.Join('\n', keys.Select(key => $"set k{key} {key} -> +OK")));
        var reads = string.Join('\n', keys.Select(key => $"get k{key} -> \"{key}\""));

        await UntilLeadersAsync("n2 n2 n2 n2 n2 n2", () => StandaloneNodes.Expect(second, reads));
        await UntilLeadersAsync("n1 n1 n2 n2 n3 n3", () =>
        {
            StandaloneNodes.Expect(first, reads);
            StandaloneNodes.Expect(second, reads);
        });

        Assert.InRange(StandaloneNodes.Statistic(first, "replica_reads"), keys.Length, long.MaxValue);

        Task UntilLeadersAsync(string expected, Action load)
        {
            var leaders = "";
            return Waiting.UntilAsync(async () =>
            {
                load();
                leaders = string.Join(' ', (await scene.Api.ShardsAsync()).Select(shard => shard.Leader).Order());
                return leaders == expected;
            }, PlacementScene.Patience, () => $"the leaders are {leaders} instead of {expected}");
        }
    }
}
