using ShardStore.Balancer;
using ShardStore.Cli.Files;
using ShardStore.Node;

namespace ShardStore.Cli.Tools.Demo;

/// <summary>The `demo` verb from trace to report: calibrate, run reactive, run predictive, compare.</summary>
internal sealed class DemoHost(DemoOptions options, TextWriter output, bool isTerminal)
{
    private const int TraceSeed = 1;
    private readonly DemoProgress _progress = new(output, isTerminal, options.Json);

    public async Task<int> RunAsync(CancellationToken stop)
    {
        var report = await ReportAsync(stop);
        _progress.End();
        if (options.Json)
            output.WriteLine(report.ToJson());
        else
            DemoScreen.Draw(report, output, isTerminal);
        return 0;
    }

    public async Task<DemoReport> ReportAsync(CancellationToken stop)
    {
        var script = Script();
        _progress.Say($"{script.Nodes} nodes, {script.Shards} shards with {options.Replicas} replicas each. One step "
            + $"of the trace lasts {script.StepSeconds} s and each replay {script.ReplaySeconds:0} s. The demo takes "
            + $"about {SecondsInAll(script) / 60:0.0} minutes.");
        if (options.Nodes == options.Replicas)
        {
            _progress.Say($"With {options.Nodes} nodes and {options.Replicas} replicas, every node holds every shard, "
                + "so only leader transfers are possible.");
        }
        _progress.Say("Calibrating: measuring the CPU cost of the load on this machine.");
        var capacity = await DemoCalibration.MeasureAsync(script, options, stop);
        _progress.Say(FormattableString.Invariant(
            $"Node capacity set to {capacity.Cores:F3} cores. n{script.HotNode}, which leads the hot shard,")
            + FormattableString.Invariant($" starts at {capacity.CoresAtStart / capacity.Cores:P0} of that."));
        var reactive = await RunAsync((script, capacity), BalancerMode.Reactive, "run 1 of 2", stop);
        var predictive = await RunAsync((script, capacity), BalancerMode.Predictive, "run 2 of 2", stop);
        return DemoReport.Of(script, options, (reactive, predictive));
    }

    private Task<DemoRunReport> RunAsync(
        (DemoScript Script, DemoCapacity Capacity) asked, BalancerMode mode, string which,
        CancellationToken stop)
    {
        _progress.Say($"{which}: {mode.ToString().ToLowerInvariant()}");
        return new DemoRun(asked.Script, options, asked.Capacity, _progress).RunAsync(mode, stop);
    }

    private DemoScript Script()
    {
        try
        {
            var trace = options.TracePath is { } path ? TraceFile.Load(path) : GeneratedTrace.Build(TraceSeed);
            trace.ReportGaps(warning => Console.Error.WriteLine("shardstore: " + warning));
            return DemoScript.Of(trace, options);
        }
        catch (TraceFormatException e)
        {
            throw new UsageException($"--trace {options.TracePath ?? "(built in)"}: {e.Message}");
        }
    }

    private static double SecondsInAll(DemoScript script)
    {
        var run = DemoRun.FormSeconds(script) + script.StepSeconds + script.WarmUpSeconds + script.ReplaySeconds;
        return DemoRun.FormSeconds(script) + DemoCalibration.Seconds(script) + (2 * run);
    }
}
