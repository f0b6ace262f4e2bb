using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Placement;

/// <summary>Nodes that are lost for good.</summary>
[Trait("Category", Categories.Slow)]
public sealed class RepairTests(ITestOutputHelper output)
{
    private readonly Figures _figures = new(output);

    [Fact]
    public async Task After_a_dead_node_is_repaired_a_second_one_can_be_lost_without_a_failed_call()
    {
        await using var scene = await PlacementScene.StartAsync(new ClusterShape { Nodes = 4, Shards = 12 });
        await scene.Api.SetPolicyAsync("""{ "format": 1, "limits": { "repairAfterSeconds": 15 } }""");
        await scene.StartLoadAsync();
        await scene.Cluster.KillAsync(3);
        await Waiting.UntilAsync(
            async () => (await scene.Api.AlertsAsync()).Any(alert => alert is { Kind: "underReplicated", Value: > 0 }),
            PlacementScene.Patience, () => "no alert says that replicas are missing");
        await scene.UntilNodesAsync(nodes => nodes.Select(node => node.ReplicasHeld).SequenceEqual([12, 12, 12, 0]));
        Assert.DoesNotContain(await scene.Api.AlertsAsync(), alert => alert.Kind == "underReplicated");
        // This also needs the metadata group to have taken the dead node's vote away.
        await scene.CtlAsync("can-stop", "n3", "--watch");
        await scene.Cluster.KillAsync(2);
        var load = await scene.EndLoadAsync();
        await scene.UntilNodesAsync(nodes => nodes[..2].Any(node => node.IsMetaLeader));
        await scene.Api.SetPolicyAsync("""{ "format": 1 }""");
        _figures.Write($"two of four nodes lost: {load}");
    }

    [LongFact]
    public async Task A_dead_node_is_replaced_at_its_own_addresses()
    {
        await using var scene = await PlacementScene.StartAsync(new ClusterShape { Shards = 6 });
        var cluster = scene.Cluster;
        await scene.StartLoadAsync();
        await cluster.KillAsync(2);
        var (code, text, _) = await InProcessCommand.RunAsync(
            "ctl", "drain", "n3", "--watch", "--admin", $"http://127.0.0.1:{cluster.AdminPorts[0]}");
        Assert.Equal(1, code);
        Assert.Contains("The drain cannot finish: 6 shards", text);
        scene.Join("n4", [cluster.Ports[2], cluster.PeerPorts[2], cluster.AdminPorts[2]]);
        await scene.UntilNodesAsync(nodes => nodes.Select(node => node.ReplicasHeld).SequenceEqual([6, 6, 0, 6]));
        await scene.CtlAsync("remove", "n3");
        await scene.CtlAsync("can-stop", "n2", "--watch");
        await cluster.KillAsync(1);
        await scene.EndLoadAsync();
    }
}
