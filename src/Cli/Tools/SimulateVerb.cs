using System.CommandLine;
using System.Text.Json;
using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Simulation;
using ShardStore.Cli.Files;
using ShardStore.Cli.Settings;
using ShardStore.Cli.Tools.Simulate;
using ShardStore.Node;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Tools;

/// <summary>`simulate`: what balancing would have been worth on a load, with the product's own planner and forecasts.
/// </summary>
internal static class SimulateVerb
{
    internal static readonly Setting<string> Trace = SettingKinds.Path("trace",
        "A trace file (*.csv) with one column per shard, or a directory of such files.") with
    { DefaultWords = "none (use --scenario)" };

    internal static readonly Setting<IReadOnlyList<Scenario>> Scenarios = Some("scenario",
        "Generated loads to simulate.", ScenarioCatalog.All, scenario => scenario.Name) with
    { DefaultWords = "none (use --trace)" };

    internal static readonly Setting<IReadOnlyList<string>> Only = FilePatterns("only",
        "File name patterns that select traces in the directory, such as 'shards_*'.");

    private static readonly Setting<IReadOnlyList<SimulatedStrategy>> Balancer = Some("balancer",
        "Balancers to compare. oracle is the predictive balancer with perfect knowledge of the future.",
        Enum.GetValues<SimulatedStrategy>(), SimulateJson.Word) with
    {
        Default = new Parsed<IReadOnlyList<SimulatedStrategy>>(Enum.GetValues<SimulatedStrategy>()),
        DefaultWords = "all",
    };

    private static readonly Setting<IReadOnlyList<PredictivePart>> Without = Some("without",
        "Parts of the predictive balancer to disable, to measure what each one contributes.",
        Enum.GetValues<PredictivePart>(), SimulateJson.Word) with
    {
        Default = new Parsed<IReadOnlyList<PredictivePart>>([]),
        DefaultWords = "nothing",
    };

    internal static readonly Setting<int> Nodes = Whole("nodes", "nodes", 8, (1, 10_000), "Number of nodes.") with
    {
        Default = null,
        DefaultWords = "one per four shards, up to 8, but at least one more than --replicas",
    };

    internal static readonly Setting<int> Replicas = Whole("replicas", "replicas", 3, (1, 7),
        "Number of replicas of each shard.");

    private static readonly Setting<int> Zones = Whole("zones", "zones", 1, (1, 100),
        "Number of zones. Nodes are assigned to them round-robin.");

    internal static readonly Setting<int> Shards = Whole("shards", "shards", 64, (1, 1_000_000),
        "Number of shards in a scenario. A trace has one shard per column.");

    private static readonly Setting<int> InitialShards = Whole("initial-shards", "shards", 1, (1, 1024),
        "Number of shards that the cluster starts with. The columns of a trace then use equal ranges of slots.") with
    {
        Default = null,
        DefaultWords = "one per column",
    };

    internal static readonly Setting<double> Load = Number("load", "share", (0.05, 0.95),
        "Mean utilization of the cluster over the scored period. It is lowered if needed to satisfy --peak-load.") with
    { DefaultWords = "0.65" };

    internal static readonly Setting<double> PeakLoad = Number("peak-load", "share", (0.05, 2),
        "Maximum utilization of the whole cluster in its busiest step. Balancing cannot help if all nodes are "
        + "overloaded.")
        with
    { DefaultWords = "0.72" };

    internal static readonly Setting<int> ShardMb = Whole("shard-mb", "MB", 2000, (1, 1_000_000),
        "Median size of a shard.");

    internal static readonly Setting<int> Days = Whole("days", "days", 1, (1, 12),
        "Maximum number of days to score. For a trace, the days with the highest demand are used, and the cluster is "
        + "sized for them.") with
    {
        Default = null,
        DefaultWords = "1 for a scenario, all days for a trace",
    };

    internal static readonly Setting<int> Step = Whole("step", "s", SimulateTraces.StepSecondsUsual, (10, 86_400),
        "Time that one point of a trace represents.") with
    {
        Default = null,
        DefaultWords = "the trace's own interval if it is 60 to 3,600 s, otherwise 300",
    };

    internal static readonly Setting<int> Tick = Whole("tick", "s", 60, (5, 900),
        "Approximate time between balancing decisions. It is rounded so that a step is a whole number of ticks.");

    internal static readonly Setting<int> Seed = Whole("seed", "seed", 1, (0, 1_000_000_000), "First random seed.");

    internal static readonly Setting<int> Seeds = Whole("seeds", "seeds", 1, (1, 1000),
        "Number of random clusters per trace. The table shows the medians.");

    internal static readonly Setting<string> Policy = SettingKinds.Path("policy",
        "Policy file, in the format of `ctl policy get`. Its mode is ignored.") with
    { DefaultWords = "the default policy" };

    internal static readonly Setting<ForecasterChoice> Forecasters = Choice("forecasters", ForecasterChoice.All,
        "Forecast methods for the predictive balancer. baselines uses only the seasonal naive, mean and last-value "
        + "methods, which suits large clusters.");

    internal static readonly Setting<string> Model = SettingKinds.Path("model",
        "LSTM model in ONNX format. Its .sha256 file must be in the same directory.") with
    { DefaultWords = "the bundled model" };

    private static readonly Setting<string> Agent = SettingKinds.Path("agent",
        "Initial state of the learned balancer's agent, as written by `simulate train`. Its .sha256 file must be in "
        + "the same directory.") with
    { DefaultWords = "the agent starts without knowledge" };

    internal static readonly Setting<int> Threads = Whole("threads", "threads", 1, (1, 64),
        "Number of loads to simulate in parallel. More threads use more memory and do not change the results.") with
    {
        Default = null,
        DefaultWords = "one per core",
    };

    internal static readonly Setting<bool> Json = Flag("json", "Print one JSON document instead of a table.");

    private static readonly Setting<string> Html = SettingKinds.Path("html",
        "Also write an HTML report with timelines to this file.") with
    { DefaultWords = "no file" };

    public static Command Build(Func<string, string?> environment)
    {
        var verb = new Command("simulate",
            "Simulate a cluster under real or generated loads, and compare balancers.");
        var options = new SettingOptions(verb,
        [
            Trace, Scenarios, Only, Balancer, Without, Nodes, Replicas, Zones, Shards, InitialShards, Load, PeakLoad,
            ShardMb, Days, Step, Tick, Seed, Seeds, Policy, Forecasters, Model, Agent, Threads, Json, Html,
        ]);
        verb.Add(TrainCommand.Build(environment));
        verb.Add(ScalingCommand.Build(environment));
        verb.SetAction((parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), environment, file: null);
            return Task.FromResult(Run(Read(values), parsed.InvocationConfiguration, stop));
        });
        return verb;
    }

    private static SimulateOptions Read(SettingValues values)
    {
        var hasScenario = values.TryGet(Scenarios, out _);
        if (hasScenario && values.TryGet(Trace, out _))
            throw new UsageException(values.Refusal(Trace, "cannot be combined with --scenario"));
        if (values.TryGet(InitialShards, out var initialShards) && hasScenario)
            throw new UsageException(values.Refusal(InitialShards, "applies only to --trace; use --shards"));
        var (strategies, loads) = (values.Get(Balancer), ReadLoads(values));
        var options = loads with
        {
            Rules = loads.Rules with { InitialShards = initialShards },
            Strategies = strategies,
            Parts = PartsOf(values),
            Policy = PolicyOf(values),
            HtmlPath = values.FileToWrite(Html),
        };
        return strategies.Contains(SimulatedStrategy.Learned) ? WithAgent(options, values) : options;
    }

    /// <summary>What `simulate` and `simulate train` are both told: loads, clusters and forecasters.</summary>
    internal static SimulateOptions ReadLoads(SettingValues values)
    {
        var seed = values.Get(Seed);
        int? nodes = values.TryGet(Nodes, out var given) ? given : null;
        var rules = new ClusterRules
        {
            Replicas = values.Get(Replicas),
            Zones = values.Get(Zones),
            Load = values.TryGet(Load, out var load) ? load : new ClusterRules().Load,
            PeakLoad = values.TryGet(PeakLoad, out var peak) ? peak : new ClusterRules().PeakLoad,
            ShardBytes = values.Get(ShardMb) * 1e6,
        };
        if (nodes < rules.Replicas)
            throw new UsageException(values.Refusal(Nodes, $"must be at least --replicas, {rules.Replicas}"));
        if (rules.Zones > nodes)
            throw new UsageException(values.Refusal(Zones, $"must be at most --nodes, {nodes}"));
        return new SimulateOptions
        {
            TracePath = TraceOf(values),
            Scenarios = values.TryGet(Scenarios, out var scenarios) ? scenarios : [],
            Only = values.TryGet(Only, out var only) ? only : [],
            Strategies = [SimulatedStrategy.Predictive],
            Rules = rules,
            Nodes = nodes,
            Policy = BalancingPolicy.Default,
            Shards = values.Get(Shards),
            Days = values.TryGet(Days, out var days) ? days : null,
            StepSeconds = values.TryGet(Step, out var step) ? step : null,
            TickSeconds = values.Get(Tick),
            Seeds = [.. Enumerable.Range(seed, values.Get(Seeds))],
            Forecasters = values.Get(Forecasters),
            ModelPath = values.TryGet(Model, out var model) ? model : null,
            Threads = values.TryGet(Threads, out var threads) ? threads : Environment.ProcessorCount,
            AsJson = values.Get(Json),
        };
    }

    private static PredictiveParts PartsOf(SettingValues values)
    {
        var without = values.Get(Without);
        return without.Count == 0 || values.Get(Balancer).Contains(SimulatedStrategy.Predictive)
            ? new PredictiveParts(without)
            : throw new UsageException(values.Refusal(Without,
                "applies only to the predictive balancer, which --balancer does not include"));
    }

    private static string? TraceOf(SettingValues values)
    {
        var hasScenario = values.TryGet(Scenarios, out _);
        if (!values.TryGet(Trace, out var path))
            return hasScenario ? null : throw new UsageException("--trace or --scenario is missing; specify one");
        return Directory.Exists(path) || File.Exists(path) ? path
            : throw new UsageException(values.Refusal(Trace, "does not exist; specify a CSV file or a directory"));
    }

    internal static BalancingPolicy PolicyOf(SettingValues values)
    {
        if (!values.TryGet(Policy, out var path))
            return BalancingPolicy.Default;
        try
        {
            return PolicyDocument.Parse(PolicyFile.Read(path, values.Named(Policy)));
        }
        catch (PolicyException e)
        {
            throw new UsageException(values.Refusal(Policy, e.Message));
        }
    }

    private static SimulateOptions WithAgent(SimulateOptions options, SettingValues values)
    {
        if (!values.TryGet(Agent, out var path))
            return options;
        try
        {
            return AgentFile.Read(path) is { } state
                ? options with { Agent = state }
                : options with { Notes = [$"{path} is from an earlier release; the agent starts without knowledge"] };
        }
        catch (Exception e) when (e is JsonException or ForecastModelException)
        {
            throw new UsageException(values.Refusal(Agent, e.Message));
        }
    }

    private static int Run(SimulateOptions options, InvocationConfiguration configuration, CancellationToken stop)
    {
        var (output, errors) = (configuration.Output, configuration.Error);
        var isTerminal = !Console.IsErrorRedirected && errors == Console.Error;
        var progress = new RunProgress(errors, isTerminal, isSilent: options.AsJson && !isTerminal, "runs");
        SimulateOutcome outcome;
        try
        {
            using var run = new SimulateRun(options, progress);
            outcome = run.Run(stop);
        }
        finally
        {
            progress.End();
        }
        if (options.HtmlPath is { } path)
            WriteReport(path, SimulateReport.Of(outcome, options));
        if (options.AsJson)
            output.WriteLine(SimulateJson.Of(outcome, options));
        else
            SimulateTables.Print(outcome, options, output);
        return ExitCode.Done;
    }

    private static void WriteReport(string path, string text)
    {
        try
        {
            File.WriteAllText(path, text);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new SimulateException($"{path} cannot be written: {e.Message}", e);
        }
    }
}
