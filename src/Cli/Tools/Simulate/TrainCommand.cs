using System.CommandLine;
using ShardStore.Balancer.Simulation;
using ShardStore.Cli.Settings;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>`simulate train`: lets the tuning agent learn on simulated clusters with hidden properties, and compares it
/// with fixed settings.</summary>
internal static class TrainCommand
{
    private static readonly Setting<string> Out = SettingKinds.Path("out",
        "File for the agent's state at the end of the last run. A .sha256 file is written next to it.") with
    { DefaultWords = "no file" };

    private static readonly Setting<string> Policy =
        SimulateVerb.Policy with { DefaultWords = "the default policy and each preset" };

    private static readonly Setting<IReadOnlyList<HiddenKind>> Hidden = Some("hidden",
        "How the clusters differ from what the policy assumes. worsens and improves change after the first day.",
        Enum.GetValues<HiddenKind>(), TrainReport.Word) with
    {
        Default = new Parsed<IReadOnlyList<HiddenKind>>([HiddenKind.Nominal]),
        DefaultWords = "nominal",
    };

    public static Command Build(Func<string, string?> environment)
    {
        var command = new Command("train",
            "Let the tuning agent learn on simulated clusters, and compare it with fixed settings.");
        var options = new SettingOptions(command,
        [
            SimulateVerb.Trace, SimulateVerb.Scenarios, SimulateVerb.Only, SimulateVerb.Nodes, SimulateVerb.Replicas,
            SimulateVerb.Shards, SimulateVerb.Load, SimulateVerb.PeakLoad, SimulateVerb.ShardMb, SimulateVerb.Days,
            SimulateVerb.Step, SimulateVerb.Tick, SimulateVerb.Seed, SimulateVerb.Seeds, SimulateVerb.Forecasters,
            SimulateVerb.Model, SimulateVerb.Threads, Policy, Hidden, Out, SimulateVerb.Json,
        ]);
        command.SetAction((parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), environment, file: null);
            return Task.FromResult(Run(values, parsed.InvocationConfiguration, stop));
        });
        return command;
    }

    private static int Run(SettingValues values, InvocationConfiguration streams, CancellationToken stop)
    {
        var (loads, path, kinds) = (SimulateVerb.ReadLoads(values), values.FileToWrite(Out), values.Get(Hidden));
        var policies = values.TryGet(Policy, out var file)
            ? [new NamedPolicy(System.IO.Path.GetFileName(file), SimulateVerb.PolicyOf(values))]
            : NamedPolicy.All;
        var isTerminal = !Console.IsErrorRedirected && streams.Error == Console.Error;
        var progress = new RunProgress(streams.Error, isTerminal, isSilent: loads.AsJson && !isTerminal, "runs");
        using var run = new SimulateRun(loads, progress);
        List<LearningTrial> trials;
        try
        {
            trials = [.. run.Begin().Each(Try, stop).SelectMany(ofLoad => ofLoad)];
        }
        finally
        {
            progress.End();
        }
        if (path is not null)
            AgentFile.Write(path, trials[^1].State);
        var report = new TrainReport(trials, run.LeftOut, run.Notes);
        if (loads.AsJson)
            streams.Output.WriteLine(report.Json());
        else
            report.Print(streams.Output);
        return ExitCode.Done;

        IReadOnlyList<LearningTrial> Try(SimulationCase made, Action advanced) =>
            LearningTrial.Run(made, policies, kinds, () => run.Forecaster(made.Demand.Shards), advanced);
    }
}
