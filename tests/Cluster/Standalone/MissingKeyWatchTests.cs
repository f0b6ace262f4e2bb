using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests.Nodes;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>The keys with the tag {b} are in the first half of the slots, and those with {a} in the second.</summary>
public sealed class MissingKeyWatchTests
{
    [Fact]
    public async Task A_key_that_came_and_went_is_noticed_after_a_split_a_merge_a_move_and_a_restart()
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 2, Replicas = 1, Shards = 2, Loops = 1, HasStandalonePorts = true });
        using var api = new AdminApi(cluster.AdminPorts);
        var shard = await api.ShardOfAsync("{b}");
        var home = shard.Leader![1] - '1';

        await AssertExactAsync(cluster, home, () => Task.CompletedTask);
        await AssertExactAsync(cluster, home, () => api.ReshardAsync(new("split", [shard.Id]) { Force = true }));
        await AssertExactAsync(cluster, home, async () => await api.ReshardAsync(new ReshardRequest("merge",
            [.. (await api.ShardsAsync()).Where(each => each.LastSlot <= shard.LastSlot)
                .OrderBy(each => each.FirstSlot).Select(each => each.Id)])));
        await AssertExactAsync(cluster, home, async () =>
        {
            var moved = await api.ShardOfAsync("{b}");
            var move = new Move(api, await api.MigrateAsync(moved.Id, $"n{home + 1}", $"n{2 - home}"));
            await move.WaitEndAsync();
            Assert.Null(move.View.Problem);
        });
        await AssertExactAsync(cluster, home, async () =>
        {
            await cluster.RestartAsync(1 - home);
            await cluster.WaitReadyAsync();
        });
    }

    /// <summary>Each transaction is within one shard or across two, and watches a key that is touched or is not.
    /// </summary>
    private static async Task AssertExactAsync(LiveCluster cluster, int node, Func<Task> change)
    {
        (string Watch, string Result, string Expected)[] cases =
        [
            ("{b}touched", "{b}result", "nil"), ("{b}untouched", "{b}result", "[+OK]"),
            ("{b}touched", "{a}result", "nil"), ("{b}untouched", "{a}result", "[+OK]"),
            ("{a}untouched {b}touched", "{a}result", "nil"), ("{a}untouched {b}untouched", "{a}result", "[+OK]"),
        ];
        var clients = await Task.WhenAll(cases.Select(_ => cluster.ConnectStandaloneAsync(node)));
        try
        {
            using var writer = await cluster.ConnectStandaloneAsync(node);
            Expect(writer, "mset {a}untouched 1 {b}untouched 1 -> +OK\ndel {a}untouched {b}untouched -> :2");
            foreach (var (client, each) in clients.Zip(cases))
                Expect(client, $"watch {each.Watch} -> +OK");
            Expect(writer, "set {b}touched 1 -> +OK\ndel {b}touched -> :1");
            await change();
            foreach (var (client, each) in clients.Zip(cases))
                Expect(client, $"multi -> +OK\nset {each.Result} 1 -> +QUEUED\nexec -> {each.Expected}");
        }
        finally
        {
            Array.ForEach(clients, client => client.Dispose());
        }
    }
}
