using ShardStore.Balancer;
using ShardStore.Cli.Tools.Demo;
using ShardStore.Cli.Tools.Demo.Scaling;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Scaling;

/// <summary>Real processes follow a compressed day.</summary>
[Collection(MeasuringCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class DailyScalingTests(ITestOutputHelper output)
{
    private readonly Figures _figures = new(output);
    private readonly DemoKeys _keys = new(CompressedDay.Shards);

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    [SoakFact]
    public async Task With_CPU_limits_six_nodes_serve_each_peak_and_three_each_night_for_three_days()
    {
        Assert.Null(CpuLimit.Missing());
        var shape = ShapeOf(stepSeconds: 4, ScalingDemo.NodeCores) with
        {
            Wrapper = ["env", "DOTNET_TieredCompilation=0"],
        };
        // The plain clients and this test's polling use the rest of the CPU.
        var day = new CompressedDay(StepSeconds: 4, 0.9 * await CalibrateAsync(shape));
        await using var cluster = new ElasticCluster(shape);
        await cluster.StartAsync();
        string[][] kills = [[], ["starting", "draining"], ["filling", "stopping"]];

        await ReplayAsync(cluster, day, day.Load(kills.Length + 1), async load =>
        {
            foreach (var (number, stages) in kills.Index())
            {
                cluster.KillControllerIn(stages);
                await cluster.AwaitAsync(view => view.Nodes == 6);
                var grown = load.ElapsedS - (number * day.Seconds);
                var peak = CompressedDay.PeakStep * day.StepSeconds;
                Assert.InRange(grown, peak / 4.0, peak);
                await cluster.AwaitAsync(view => view.Nodes < 6);
                Assert.InRange(load.ElapsedS - (number * day.Seconds), peak, day.Seconds);
                await cluster.AwaitAsync(view => view is { Nodes: 3, Operation: null });
                var shrunk = load.ElapsedS - (number * day.Seconds);
                _figures.Write($"day {number + 1}: six nodes at {grown:0} s, and three at {shrunk:0} s");
                Assert.InRange(shrunk, CompressedDay.FallStep * day.StepSeconds, 1.1 * day.Seconds);
            }
        });
        Assert.InRange(cluster.CountThrottled(), 12, int.MaxValue);
    }

    private async Task ReplayAsync(
        ElasticCluster cluster, CompressedDay day, DemoLoadPlan plan, Func<DemoLoad, Task> check)
    {
        using var admin = AdminOf(cluster.Initial);
        using var load = new DemoLoad(_keys, cluster.Initial.Endpoints, plan);
        using var stop = new CancellationTokenSource();
        await load.ConnectAsync(stop.Token);
        var startMs = day.StartAt(NowMs);
        var history = day.History(startMs, cluster.CounterOps);
        await admin.PostAsync("series", history, AdminJson.Default.SeriesImport, stop.Token);
        await cluster.Api.SetPolicyAsync(PolicyDocument.Write(day.Policy(BalancerMode.Predictive)));
        load.BeginIn(TimeSpan.FromMilliseconds(startMs - NowMs));
        var loading = load.RunAsync(stop.Token);
        try
        {
            await check(load);
            _figures.Write($"scaling: plain clients verified {await cluster.CheckAsync()} writes without an error");
            Assert.Equal(CompressedDay.NodesMax, cluster.MostProcesses);
        }
        finally
        {
            foreach (var happened in (await cluster.Api.EventsAsync()).Where(each => each.Kind == "scaling"))
                output.WriteLine($"{(happened.UnixMs - startMs) / 1000} s: {happened.Text}");
            await stop.CancelAsync();
            await loading.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task<double> CalibrateAsync(ClusterShape shape)
    {
        await using var cluster = await LiveCluster.StartAsync(shape);
        using var admin = AdminOf(cluster);
        return await ScalingDemo.CalibrateAsync(admin, _keys, cluster.Endpoints, CancellationToken.None);
    }

    private static AdminClient AdminOf(LiveCluster cluster) => new(new($"http://127.0.0.1:{cluster.AdminPorts[0]}"));

    private static ClusterShape ShapeOf(int stepSeconds, double cores) => new()
    {
        Shards = CompressedDay.Shards,
        CapacityCores = cores,
        Loops = 1,
        UsesProcesses = true,
        More = ["--forecast-step-seconds", $"{stepSeconds}", "--forecast-season-steps", $"{CompressedDay.Steps}"],
    };
}
