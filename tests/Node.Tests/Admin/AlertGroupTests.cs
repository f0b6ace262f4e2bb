using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Tests.Admin;

public sealed class AlertGroupTests : IAsyncLifetime
{
    private UsersBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await UsersBench.StartAsync();

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task All_alerts_of_a_lost_majority_are_one_problem()
    {
        _bench.Cluster.Pass(30, heard: [2]);
        _bench.Cluster.LeaderNode = 0;

        var cluster = await SummaryAsync();

        var problem = Assert.Single(cluster.Problems!);
        Assert.Equal("shardWithoutMajority", problem.Kind);
        Assert.Equal(cluster.AlertsActive, problem.AlertCount);
        Assert.InRange(problem.AlertCount, TestCluster.Shards + 4, int.MaxValue);
        Assert.Equal(_bench.Cluster.WallMs - 30_000, problem.SinceUnixMs);
    }

    [Fact]
    public async Task Problems_that_only_the_controller_knows_follow_worse_ones_on_every_node()
    {
        _bench.Cluster.IsDiskLow = true;
        _bench.Cluster.Pass(5, heard: [1, 2, 3, 4]);
        _bench.Cluster.Decide();
        _bench.Cluster.Foresee(3, outlook => outlook with { CurrentFraction = 0.99 });

        var problems = (await SummaryAsync()).Problems!;

        Assert.Equal([("diskFull", 4), ("overload", 1)], problems.Take(2).Select(one => (one.Kind, one.AlertCount)));
    }

    [Fact]
    public async Task The_last_load_of_a_dead_node_is_neither_an_overload_nor_part_of_the_outlook()
    {
        _bench.Cluster.Decide();
        _bench.Cluster.Foresee(4, outlook => outlook with { CurrentFraction = 0.99 });
        _bench.Cluster.Pass(30, heard: [1, 2, 3]);

        var cluster = await SummaryAsync();

        Assert.EndsWith("n4 is down.", Assert.Single(cluster.Problems!).Summary);
        Assert.Equal("clear", cluster.Outlook!.State);
    }

    [Fact]
    public async Task A_silent_node_is_a_warning_before_it_counts_as_down()
    {
        _bench.Cluster.Pass(7, heard: [1, 2, 3]);

        var problem = Assert.Single((await SummaryAsync()).Problems!);

        Assert.Equal(("warning", "n4 has not responded for 7 s."), (problem.Severity, problem.Summary));
    }

    private async Task<ClusterView> SummaryAsync()
    {
        await _bench.SetAsync("default", "nopass");
        return await _bench.Other.GetAsync("/api/v1/cluster", AdminJson.Default.ClusterView);
    }
}
