using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server.Commands;

namespace ShardStore.Node.Tests.Admin;

public sealed class CommandEndpointTests
{
    [Fact]
    public async Task The_counters_of_the_nodes_are_added_up_and_missing_nodes_are_named()
    {
        await using var bench = await UsersBench.StartAsync();
        await bench.SetAsync("default", "nopass");
        bench.Cluster.Pass(60, heard: [1, 2]);
        var get = AllCommands.Table.Find("get"u8)!;
        var (first, second) = (bench.ControllerSource.Calls, bench.OtherSource.Calls);
        foreach (var (calls, micros) in new[] { (first, 100), (first, 3000), (second, 120) })
        {
            calls.CountCall(0, get);
            calls.CountAnswer(0, get, micros, isError: micros == 120);
        }
        first.CountRefused(0, get);

        var view = await bench.Other.GetAsync("/api/v1/commands", AdminJson.Default.CommandsView);

        var row = Assert.Single(view.Commands);
        Assert.Equal("get", row.Name);
        Assert.Equal((3L, 1L, 1L, 3220L), (row.Calls, row.FailedCalls, row.RejectedCalls, row.TotalMicros));
        Assert.Equal([new LatencyBucketView(131, 2), new LatencyBucketView(4194, 1)], row.Latency);
        Assert.Equal(["n3", "n4"], view.MissingNodes);
    }
}
