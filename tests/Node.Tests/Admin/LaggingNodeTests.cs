using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Tests.Admin;

public sealed class LaggingNodeTests
{
    [Theory]
    [InlineData("PUT", "policy", """{"version":0,"document":{"format":1}}""")]
    [InlineData("PUT", "replicas", """{"count":2}""")]
    [InlineData("POST", "nodes/n3/maintenance", null)]
    [InlineData("POST", "nodes/n3/drain", null)]
    public async Task The_state_before_a_change_is_never_returned_as_its_result(
        string method, string path, string? body)
    {
        var cluster = new TestCluster();
        foreach (var node in cluster.State.Nodes.Values.ToArray())
            cluster.Apply(new ReportNode(node with { Level = CommandLevel.Current }));
        var source = cluster.SourceOf(2);
        source.StaleView = cluster.ViewOf(2);
        await using var bench = await AdminBench.StartAsync(source);

        var problem = await bench.RefusedAsync(new HttpMethod(method), $"/api/v1/{path}", body);

        Assert.Equal((503, "urn:shardstore:not-applied"), (problem.Status, problem.Type));
        Assert.StartsWith("the change was committed, but n2 lags behind", problem.Detail);
    }
}
