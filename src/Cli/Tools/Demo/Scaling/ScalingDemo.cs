using System.Text.Json;
using Microsoft.Extensions.Logging;
using ShardStore.Balancer;
using ShardStore.Cli.Dev;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Clocks;
using ShardStore.Storage.Files;

namespace ShardStore.Cli.Tools.Demo.Scaling;

/// <summary>`demo --scaling`: replays one compressed day twice on local processes, which the cluster starts and stops
/// itself. The first run sees only the measured load, and the second one also the forecast.</summary>
internal sealed class ScalingDemo(DemoOptions options, TextWriter output, bool isTerminal)
{
    /// <summary>Six such nodes and the load generator fit on two cores.</summary>
    public const double NodeCores = 0.25;

    private const int StepSeconds = 4;

    /// <summary>The load at the peak, in nodes that are filled to the threshold.</summary>
    private const double PeakNodes = 4.8;

    private const int CalibrationSeconds = 8;
    private const int CalibrationRounds = 4;
    private const int ReportSeconds = 10;

    private readonly DemoProgress _progress = new(output, isTerminal, options.Json);
    private readonly DemoKeys _keys = new(CompressedDay.Shards);

    private string[] Endpoints =>
        [.. Enumerable.Range(options.Port, CompressedDay.NodesMin).Select(port => $"127.0.0.1:{port}")];

    public async Task<int> RunAsync(CancellationToken stop)
    {
        _progress.Say($"A day lasts {CompressedDay.Steps * StepSeconds} s, and the cluster may have "
            + $"{CompressedDay.NodesMin} to {CompressedDay.NodesMax} nodes. The demo takes about 8 minutes. "
            + $"Watch it at http://127.0.0.1:{options.AdminPort}/balancing");
        _progress.Say("Calibrating: measuring the CPU cost of the load on this machine.");
        var peakOps = await OnClusterAsync(admin => CalibrateAsync(admin, _keys, Endpoints, stop), stop);
        var day = new CompressedDay(StepSeconds, peakOps);
        var runs = new List<ScalingDemoRun>();
        foreach (var mode in new[] { BalancerMode.Reactive, BalancerMode.Predictive })
            runs.Add(await OnClusterAsync(admin => ReplayAsync(admin, day, mode, stop), stop));
        var report = new ScalingDemoReport(day.Seconds, peakOps, runs[0], runs[1]);
        if (options.Json)
            output.WriteLine(report.ToJson());
        else
            report.Draw(output, isTerminal);
        return ExitCode.Done;
    }

    /// <summary>Finds the rate of requests at the peak. The nodes must not have CPU limits yet.</summary>
    public static async Task<double> CalibrateAsync(
        AdminClient admin, DemoKeys keys, string[] endpoints, CancellationToken stop)
    {
        var ops = 300.0;
        for (var round = 0; round < CalibrationRounds; round++)
        {
            var plan = new DemoLoadPlan(CompressedDay.Shards, CalibrationSeconds, (_, _) => ops / CompressedDay.Shards);
            using var load = new DemoLoad(keys, endpoints, plan);
            await load.ConnectAsync(stop);
            load.BeginIn(TimeSpan.Zero);
            var seconds = await WatchAsync(admin, load, _ => { }, stop);
            double[] used = [.. seconds.Skip(2).Select(second => second.Utilization * second.Nodes).Order()];
            if (used.Length < CalibrationSeconds / 2 || load.FailedFrom(0) > 0)
                throw new IOException("this machine is too busy to calibrate the demo. Stop other work and try again.");
            // New processes also compile code, so the quieter seconds show the cost of the requests.
            ops *= Math.Clamp(PeakNodes * DemoPolicy.Threshold / used[used.Length / 4], 0.2, 5);
        }
        return ops;
    }

    private async Task<ScalingDemoRun> ReplayAsync(
        AdminClient admin, CompressedDay day, BalancerMode mode, CancellationToken stop)
    {
        _progress.Say($"{mode} scaling:");
        using var load = new DemoLoad(_keys, Endpoints, day.Load(days: 1));
        // The shards stay small, because one second of copying stands for seven minutes of this day.
        await load.ConnectAsync(stop);
        var startMs = day.StartAt(SystemClock.Instance.WallMs);
        await admin.PostAsync("series", day.History(startMs), AdminJson.Default.SeriesImport, stop);
        var policy = new PolicyView(0, JsonElement.Parse(PolicyDocument.Write(day.Policy(mode))));
        await admin.PutAsync("policy", policy, AdminJson.Default.PolicyView, stop);
        load.BeginIn(TimeSpan.FromMilliseconds(startMs - SystemClock.Instance.WallMs));
        var seconds = await WatchAsync(admin, load, Report, stop);
        foreach (var (error, count) in load.Traffic.Tally.ErrorsByText)
            _progress.Say($"Failed requests: {count} ({error})");
        return new ScalingDemoRun(seconds, load.FailedFrom(0));

        void Report(ClusterSecond second)
        {
            if (second.Second % ReportSeconds != 0)
                return;
            _progress.Say($"{second.Second} s: {Quantity.Rate(day.OpsAt(second.Second))} on {second.Nodes} nodes at "
                + $"{Quantity.Share(second.Utilization)}, the busiest at {Quantity.Share(second.Busiest)}");
        }
    }

    private static async Task<List<ClusterSecond>> WatchAsync(
        AdminClient admin, DemoLoad load, Action<ClusterSecond> seen, CancellationToken stop)
    {
        var (running, seconds) = (load.RunAsync(stop), new List<ClusterSecond>());
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(stop) && !running.IsCompleted)
        {
            var nodes = await admin.GetAsync("nodes", AdminJson.Default.IReadOnlyListNodeView, stop);
            double[] shares = [.. nodes.Where(node => node.ShardsLed > 0)
                .Select(node => node.Utilization?.CpuShare ?? 0).DefaultIfEmpty()];
            seconds.Add(new ClusterSecond((int)load.ElapsedS, nodes.Count, shares.Average(), shares.Max()));
            seen(seconds[^1]);
        }
        await running;
        return seconds;
    }

    private async Task<T> OnClusterAsync<T>(Func<AdminClient, Task<T>> use, CancellationToken stop)
    {
        var directory = Directory.CreateTempSubdirectory("shardstore-demo-").FullName;
        try
        {
            await using var processes = new DevProcesses(ClusterOptions(), directory) { IsDemo = true };
            await processes.StartAsync(LocalCluster.OptionsOf(ClusterOptions(), directory), stop);
            using var admin = new AdminClient(new Uri($"http://127.0.0.1:{options.AdminPort}"));
            return await use(admin);
        }
        finally
        {
            DiskFileSystem.Instance.DeleteDirectory(directory);
        }
    }

    private DevOptions ClusterOptions() => new()
    {
        Nodes = CompressedDay.NodesMin,
        Shards = CompressedDay.Shards,
        Replicas = CompressedDay.NodesMin,
        Port = options.Port,
        AdminPort = options.AdminPort,
        Processes = true,
        Balancer = BalancerMode.Off,
        ForecastStepSeconds = StepSeconds,
        ForecastSeasonSteps = CompressedDay.Steps,
        CapacityCores = NodeCores,
        MemoryMb = 128,
        ElectionMs = 3000,
        HeartbeatMs = 300,
        CheckpointMb = 64,
        LogLevel = LogLevel.Error,
    };
}
