using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Placement;

/// <summary>Replicas follow the nodes and the replica count without an operator moving any.</summary>
[Trait("Category", Categories.Slow)]
public sealed class GrowthTests(ITestOutputHelper output)
{
    private readonly Figures _figures = new(output);

    [LongFact]
    public async Task Three_nodes_grow_to_six_and_five_replicas_and_shrink_back_without_a_failed_call()
    {
        await using var scene = await PlacementScene.StartAsync(new ClusterShape { Shards = 12 });
        await scene.StartLoadAsync();
        var joined = Enumerable.Range(4, 3).Select(number => scene.Join($"n{number}")).ToArray();
        var grown = await scene.UntilEvenAsync(6);
        await scene.CtlAsync("replicas", "5");
        var raised = await scene.UntilEvenAsync(6, replicas: 5);
        await scene.UntilVotersAsync(5);
        Assert.EndsWith("All 12 shards have that many.", (await scene.CtlAsync("replicas", "3", "--watch")).Trim());
        foreach (var node in joined)
            await scene.Api.DrainAsync(node.Name);
        var shrunk = await scene.UntilEvenAsync(3);
        foreach (var node in joined)
        {
            node.Process.ExpectExit();
            await scene.CtlAsync("remove", node.Name);
        }
        await scene.UntilNodesAsync(nodes => nodes.Length == 3);
        _figures.Write($"even on 6 nodes after {grown.TotalSeconds:0} s, 5 replicas after {raised.TotalSeconds:0} s, "
            + $"back on 3 after {shrunk.TotalSeconds:0} s: {await scene.EndLoadAsync()}");
    }

    [LongFact]
    public async Task One_node_with_three_replicas_gets_them_when_it_grows_and_can_shrink_to_one_again()
    {
        await using var scene = await PlacementScene.StartAsync(new ClusterShape { Nodes = 1, Shards = 6 });
        await scene.StartLoadAsync();
        // The first node records the count shortly after it has begun to serve.
        var count = "";
        await Waiting.UntilAsync(
            async () => (count = await scene.CtlAsync("replicas"))
                .StartsWith("The replica count is 3, limited to 1 by", StringComparison.Ordinal),
            PlacementScene.Patience, () => count);
        var joined = new[] { scene.Join("n2"), scene.Join("n3") };
        await scene.UntilEvenAsync(3);
        await scene.CtlAsync("replicas", "1");
        foreach (var node in joined)
        {
            await scene.CtlAsync("drain", node.Name, "--watch");
            node.Process.ExpectExit();
            await scene.CtlAsync("remove", node.Name);
        }
        // The last node still decides on the metadata alone.
        Assert.StartsWith("The replica count is 2,", await scene.CtlAsync("replicas", "2"));
        await scene.EndLoadAsync();
    }

    [LongFact]
    public async Task A_node_without_a_vote_or_a_replica_is_not_considered_down()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Nodes = 6, Shards = 1 });
        using var api = new AdminApi(cluster.AdminPorts);

        // Longer than a node may be silent.
        await Waiting.LastAsync(TimeSpan.FromSeconds(15));

        Assert.All(await api.NodesAsync(), node => Assert.Equal("active", node.State));
    }

    [Fact]
    public async Task A_new_cluster_has_every_shard_in_three_zones_before_anything_moves()
    {
        var shape = new ClusterShape { Nodes = 6, Shards = 12, MoreOf = node => ["--zone", $"rack{node / 2}"] };
        await using var cluster = await LiveCluster.StartAsync(shape);
        using var api = new AdminApi(cluster.AdminPorts);
        var nodes = await api.NodesAsync();
        var zones = nodes.ToDictionary(node => node.Name, node => node.Zone);
        Assert.All(await api.ShardsAsync(), shard => Assert.Equal(
            ["rack0", "rack1", "rack2"], shard.Replicas.Select(replica => zones[replica.Node]).Order()));
        Assert.All(nodes, node => Assert.Equal(6, node.ReplicasHeld));
        Assert.Empty(await api.MigrationsAsync());
    }
}
