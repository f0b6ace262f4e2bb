using System.CommandLine;
using ShardStore.Balancer;
using ShardStore.Balancer.Scaling;
using ShardStore.Cli.Settings;
using ShardStore.Node;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>`simulate scaling`: compares ways to size a cluster on traces.</summary>
internal static class ScalingCommand
{
    private static readonly Setting<string> s_trace = SettingKinds.Path("trace",
        "A trace file (*.csv), or a directory of such files. The sum of a file's columns is the cluster's demand.");

    private static readonly Setting<int> s_lead = SettingKinds.Whole("lead-minutes", "minutes", 15, (0, 120),
        "Time from the request for a node until it carries its share.");

    private static readonly Setting<int> s_minNodes = SettingKinds.Whole(
        "min-nodes", "nodes", 3, (1, ScalingRules.NodesMax), "Size of the smallest cluster.");

    private static readonly Setting<int> s_maxNodes = SettingKinds.Whole(
        "max-nodes", "nodes", 12, (1, ScalingRules.NodesMax),
        "Size of the largest cluster. Each trace is scaled so that its peak fills this cluster to the threshold. "
        + "The summary also covers sizes from two thirds of this to twice as many.");

    public static Command Build(Func<string, string?> environment)
    {
        var command = new Command("scaling", "Compare static, reactive and predictive sizing of a cluster on traces.");
        var options = new SettingOptions(command,
        [
            s_trace, SimulateVerb.Only, s_lead, s_minNodes, s_maxNodes, SimulateVerb.Days, SimulateVerb.Step,
            SimulateVerb.Policy, SimulateVerb.Forecasters, SimulateVerb.Model, SimulateVerb.Threads, SimulateVerb.Json,
        ]);
        command.SetAction((parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), environment, file: null);
            var (output, asked) = (parsed.InvocationConfiguration.Output, Read(values));
            var report = Run(asked, values.Get(s_lead), parsed.InvocationConfiguration.Error, stop);
            if (asked.AsJson)
                output.WriteLine(report.ToJson());
            else
                report.Print(output);
            return Task.FromResult(ExitCode.Done);
        });
        return command;
    }

    private static SimulateOptions Read(SettingValues values)
    {
        var (path, min, max) = (values.Get(s_trace), values.Get(s_minNodes), values.Get(s_maxNodes));
        if (min > max)
            throw new UsageException(values.Refusal(s_minNodes, $"must be at most --max-nodes {max}"));
        var policy = SimulateVerb.PolicyOf(values);
        return SimulateVerb.ReadLoads(values) with
        {
            TracePath = path,
            SumsColumns = true,
            Policy = policy with { Scaling = policy.Scaling with { MinNodes = min, MaxNodes = max } },
        };
    }

    private static ScalingReport Run(
        SimulateOptions options, int leadMinutes, TextWriter errors, CancellationToken stop)
    {
        var isTerminal = !Console.IsErrorRedirected && errors == Console.Error;
        var progress = new RunProgress(errors, isTerminal, isSilent: options.AsJson && !isTerminal, "traces");
        try
        {
            using var run = new SimulateRun(options, progress);
            var traces = run.Begin().Each(
                (load, advanced) => TraceScores.Of(
                    load.Demand, options.Policy.Scaling.MaxNodes,
                    ScalingSimulation.Run(load.Demand, options.Policy, 60 * leadMinutes, run.Forecaster(1), advanced)),
                stop);
            var rules = options.Policy.Scaling;
            return new ScalingReport(leadMinutes, rules.MinNodes, rules.MaxNodes, options.Policy.Triggers.Threshold)
            {
                Traces = traces,
                LeftOut = run.LeftOut,
                Notes = run.Notes,
            };
        }
        finally
        {
            progress.End();
        }
    }
}
