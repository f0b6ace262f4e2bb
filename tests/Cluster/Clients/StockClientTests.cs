using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>Clients as their authors ship them: connect, use, and a load that must not notice that leaderships move.
/// </summary>
[Collection(ThreeNodesCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class StockClientTests(ThreeNodes nodes, ITestOutputHelper output)
{
    internal const string Python = OutsidePrograms.Python;
    internal const string RedisPy = OutsidePrograms.RedisPy;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>Longer than a request is held, a silent connection is kept and a machine may be silent.</summary>
    private static readonly TimeSpan Sleep = TimeSpan.FromSeconds(4);

    [ToolFact(Python, RedisPy)]
    public Task Redis_py_works_and_does_not_notice_that_leaderships_move()
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Clients", "python_cluster.py");
        return RunAsync(Python, TimeSpan.Zero, script, $"{nodes.Cluster.Ports[0]}", "py");
    }

    [ToolFact(Python, RedisPy)]
    public Task Redis_py_sleeps_while_leaderships_move_and_goes_on_without_an_error()
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Clients", "python_cluster.py");
        return RunAsync(Python, Sleep, script, $"{nodes.Cluster.Ports[2]}", "sleepy");
    }

    [ToolTheory(NodePackages.Node, NodePackages.Npm)]
    [InlineData("ioredis")]
    [InlineData("node-redis")]
    [InlineData("node-redis-3")]
    public async Task A_client_of_Node_js_works_and_does_not_notice_that_leaderships_move(string client)
    {
        await NodePackages.InstallAsync();
        var (redirects, elections) = await RunAsync(
            NodePackages.Node, TimeSpan.Zero, NodePackages.Script, client, $"{nodes.Cluster.Ports[1]}");
        // With RESP3 it asks to be told of moves. Of an election it is told too late.
        if (client == "node-redis-3" && elections == 0)
            Assert.Equal(0, redirects);
    }

    private async Task<(int Redirects, long Elections)> RunAsync(
        string program, TimeSpan sleep, params string[] arguments)
    {
        // node-redis fails the calls in progress on a node that loses its last slot, so each keeps a shard that stays.
        await nodes.GiveEveryNodeALeaderAsync();
        var before = (Redirects: await nodes.RedirectsAsync(), Terms: await nodes.TermsAsync());
        await using var client = ToolProcess.Start(program, arguments);
        await client.WaitForLineAsync("basics ok", Deadline);
        await client.WaitForLineAsync("ready", Deadline);
        if (sleep > TimeSpan.Zero)
            client.Pause();
        var moved = await nodes.MoveLeadersAsync(1, 5, 9);
        await Waiting.LastAsync(sleep);
        client.Resume();
        client.WriteLine("stop");
        var ended = await client.WaitAsync(Deadline);
        var redirects = await nodes.RedirectsAsync() - before.Redirects;
        var elections = await nodes.TermsAsync() - before.Terms - moved;
        var report = LoadReport.Parse(ended.Checked());
        output.WriteLine($"{report.Operations} operations over {moved} moves, {redirects} redirects, "
            + $"{elections} elections, {report.Errors.Count} errors, "
            + $"{report.Wrong.Count} wrong values");
        output.WriteLine(ended.Errors);
        await report.AssertFlawlessAsync(nodes.Cluster);
        return (redirects, elections);
    }
}
