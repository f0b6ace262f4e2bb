using System.CommandLine;
using System.CommandLine.Parsing;
using ShardStore.Scenarios.Balancing;
using ShardStore.Scenarios.FaultRuns;
using ShardStore.Scenarios.Peaks;
using ShardStore.Scenarios.Stores;
using ShardStore.Scenarios.Tenants;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Scenarios;

/// <summary>The command line of perf/run. An option without a value is null, because benchmarks differ in their
/// defaults.</summary>
internal static class Options
{
    public const string All = "all";

    public static readonly RootCommand Command = new(
        "Runs benchmarks, and prints the median and the range of each measurement. The exit code is 1 if an "
        + "expectation did not hold. Most benchmarks need root and an idle machine.");

    public static readonly Argument<string[]> Presets = AddPresets();
    public static readonly Option<bool> Record = Flag("--record",
        "Write a published benchmark's table into perf/README.md, or append other results to perf/results.");
    public static readonly Option<int?> Runs = Whole("--runs", 1, 1000, "How often everything starts again.");
    public static readonly Option<int?> Rounds = Whole("--rounds", 1, 1000, "Measurements of each kind (5).");
    public static readonly Option<int?> Seconds = Whole("--seconds", 1, 86_400, "Length of one measurement.");
    public static readonly Option<int?> Seed = Whole("--seed", 0, 1_000_000_000, "First random seed (1).");
    public static readonly Option<int?> Nodes = Whole("--nodes", 3, 5, "Nodes for --compare and faults (4).");

    public static readonly Option<bool> Peers = Flag("--peers", "Load several stores in turns, as perf/compare does.");
    public static readonly Option<string[]> Stores = Choices("--stores", StoreList.Names, "Stores (those installed).");
    public static readonly Option<string[]> Only = Choices("--only", CompareOptions.LoadNames, "Loads (first five).");
    public static readonly Option<string[]> Data = Choices("--data", KeySet.All.Select(set => set.Name), "Data sets.");
    public static readonly Option<string?> Against = File("--against", "Also load this commit or shardstore.dll.");
    public static readonly Option<int?> WarmUp = Whole("--warm-up", 1, 3600, "Seconds before the first round (15).");
    public static readonly Option<bool> Cores = Flag("--cores", "Load one node on one core and on two instead.");

    public static readonly Option<string[]> Peaks = Choices(
        "--peaks", [.. Peak.All.Select(peak => peak.Name), All], "Count late requests under each balancer.");
    public static readonly Option<bool> Compare = Flag("--compare", "Replay an overload under each balancer.");
    public static readonly Option<string?> Trace = File("--trace", "The trace for --compare and --foresight.");
    public static readonly Option<int?> Shards = Whole("--shards", 6, 64, "A fixed number of shards for --compare.");
    public static readonly Option<double?> CapacityCores = Number("--capacity-cores", 0.1, 4, "Of each node (0.25).");
    public static readonly Option<double?> IdleCores = Number("--idle-cores", 0, 4, "Of an idle node, if known.");
    public static readonly Option<double?> RequestMs = Number("--request-ms", 0.001, 100, "Of a request, if known.");
    public static readonly Option<bool> Foresight = Flag("--foresight", "Compare forecasts with what follows.");
    public static readonly Option<int?> Ramp = Whole("--ramp", 1, 1000, "Runs of a rising load without history.");
    public static readonly Option<bool> LargeWrites = Flag("--large-writes", "Change the mix of requests every day.");
    public static readonly Option<string[]> Scarce = Choices(
        "--scarce", [.. Shortage.All.Select(shortage => shortage.Name), All], "Make one node short of a resource.");
    public static readonly Option<string[]> Storage = Choices("--storage", StorageBenchmark.Names, "Storage limits.");
    public static readonly Option<string[]> Unequal = Choices("--unequal", UnequalBenchmark.Names, "Unequal nodes.");
    public static readonly Option<string[]> ShardCount = Choices(
        "--shard-count", ["growth", "repair"], "Grow or repair a cluster that has started with few shards.");

    public static readonly Option<string[]> Tenants = Choices(
        "--tenants", [.. TenantBenchmark.Names, All], "Light clients and tenants beside bulk loads.");
    public static readonly Option<int?> MoveSpeed = Whole("--move-speed", 1, 100_000, "Move a shard of so many MB.");
    public static readonly Option<int?> LargeKeys = Whole("--large-keys", 4, 1000, "Store so many million small keys.");
    public static readonly Option<int?> LargeValues = Whole("--large-values", 2, 1000, "Store so many GB of values.");
    public static readonly Option<int?> Soak = Whole("--soak", 1, 100_000, "Watch for leaks for so many minutes.");
    public static readonly Option<string[]> Nemesis = Choices(
        "--nemesis", [.. Faults.All.Select(fault => fault.Name), All], "Inject faults, and check the history.");
    public static readonly Option<string[]> Failover = Choices(
        "--failover", [.. Enum.GetNames<FailoverKind>().Select(name => name.ToLowerInvariant()), All], "Fail leaders.");
    public static readonly Option<int?> Trials = Whole("--trials", 1, 1000, "Failovers of each kind (20).");
    public static readonly Option<int?> ElectionMs = Whole("--election-ms", 100, 60_000, "For faults (1000).");
    public static readonly Option<int?> Busy = Whole("--busy", 0, 1000, "Threads that spin during faults (0).");

    private static Argument<string[]> AddPresets()
    {
        var presets = new Argument<string[]>("published") { Description = "Benchmarks of perf/README.md." };
        presets.AcceptOnlyFromAmong([.. Preset.All.Select(preset => preset.Name), Preset.Readme]);
        Command.Add(presets);
        return presets;
    }

    private static Option<bool> Flag(string name, string help) => Add(new Option<bool>(name) { Description = help });

    private static Option<int?> Whole(string name, int min, int max, string help) => Value(
        name, help, $"a whole number from {min} to {max}",
        text => int.TryParse(text, out var number) && number >= min && number <= max ? number : (int?)null);

    private static Option<double?> Number(string name, double min, double max, string help) => Value(
        name, help, $"a number from {min} to {max}",
        text => double.TryParse(text, out var number) && number >= min && number <= max ? number : (double?)null);

    private static Option<string?> File(string name, string help) =>
        Value(name, help, "a file that exists", text => System.IO.File.Exists(text) ? text : null);

    private static Option<string[]> Choices(string name, IEnumerable<string> allowed, string help)
    {
        var words = $"one or more of {string.Join(", ", allowed)}";
        return Value(
            name, $"{help} Takes {words}.", words,
            text => text.Split(',') is var given && given.All(allowed.Contains) ? given : null!);
    }

    private static Option<T> Value<T>(string name, string help, string allowed, Func<string, T> parse)
    {
        return Add(new Option<T>(name) { Description = help, Arity = ArgumentArity.ExactlyOne, CustomParser = Parse });

        T Parse(ArgumentResult given)
        {
            var value = parse(given.Tokens[0].Value);
            if (value is null)
                given.AddError($"{name} {given.Tokens[0].Value}: must be {allowed}");
            return value;
        }
    }

    private static Option<T> Add<T>(Option<T> option)
    {
        Command.Add(option);
        return option;
    }
}
