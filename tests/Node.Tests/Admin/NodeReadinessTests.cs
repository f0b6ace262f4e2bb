namespace ShardStore.Node.Tests.Admin;

/// <summary>The readiness probe of the Kubernetes manifest, which decides who is behind the client Service.</summary>
public sealed class NodeReadinessTests
{
    private const string Probe = "/readyz?scope=node";

    [Theory]
    [InlineData("one shard has no leader", 60, 1, 0, 200)]
    [InlineData("only the replica without a leader is behind", 60, 1, 1, 200)]
    [InlineData("another replica is still catching up", 60, 1, 2, 503)]
    [InlineData("the node has just started", 5, 1, 0, 503)]
    [InlineData("no shard has a leader", 60, TestCluster.Shards, 0, 503)]
    public async Task A_node_is_ready_if_it_has_caught_up_and_some_shard_is_served(
        string situation, int uptimeSeconds, int leaderless, int behind, int status)
    {
        var cluster = new TestCluster();
        var source = cluster.SourceOf(1);
        source.StartedMs = (cluster.MonotonicMicros / 1000) - (uptimeSeconds * 1000);
        source.Figures = source.Figures with
        {
            GroupsWithoutLeader = [.. Enumerable.Range(1, leaderless).Select(shard => (ulong)shard)],
            ReplicasBehind = behind,
        };
        await using var bench = await AdminBench.StartAsync(source);
        var answer = await bench.TextAsync(Probe);
        Assert.True(answer.Status == status, $"{situation}: {answer}");
        Assert.Equal(503, (await bench.TextAsync("/readyz")).Status);
    }

    [Fact]
    public async Task An_unknown_scope_is_refused()
    {
        await using var bench = await AdminBench.StartAsync(new TestCluster().SourceOf(1));
        var problem = await bench.RefusedAsync(HttpMethod.Get, "/readyz?scope=pod");
        Assert.Equal((400, "scope 'pod': must be cluster or node"), (problem.Status, problem.Detail));
    }
}
