using System.CommandLine;
using ShardStore.Scenarios.Balancing;
using ShardStore.Scenarios.FaultRuns;
using ShardStore.Scenarios.Foresight;
using ShardStore.Scenarios.LargeStores;
using ShardStore.Scenarios.MoveSpeed;
using ShardStore.Scenarios.Peaks;
using ShardStore.Scenarios.Soak;
using ShardStore.Scenarios.Stores;
using ShardStore.Scenarios.Tenants;

namespace ShardStore.Scenarios;

/// <summary>Turns a command line into the benchmarks that it selects.</summary>
internal sealed class Catalog(ParseResult given)
{
    private int Seed => given.GetValue(Options.Seed) ?? 1;
    private int Nodes => given.GetValue(Options.Nodes) ?? 4;
    private int Seconds => given.GetValue(Options.Seconds) ?? 60;
    private int Rounds => given.GetValue(Options.Rounds) ?? 5;
    private string Trace => given.GetValue(Options.Trace) ?? "";

    /// <exception cref="ArgumentException">The options are invalid, or select nothing.</exception>
    public static IReadOnlyList<(Benchmark Benchmark, Preset? Preset)> Select(ParseResult given)
    {
        if (given.Errors is [var error, ..])
            throw new ArgumentException(error.Message);
        var names = given.GetValue(Options.Presets) ?? [];
        var presets = Preset.All.Where(
            preset => names.Contains(preset.Name) || (preset.IsInReadme && names.Contains(Preset.Readme)));
        (Benchmark, Preset?)[] selected =
        [
            .. presets.Select(preset => (Select(Options.Command.Parse(preset.Options))[0].Benchmark, preset)),
            .. new Catalog(given).Benchmarks().Select(benchmark => (benchmark, (Preset?)null)),
        ];
        return selected.Length == 0 ? throw new ArgumentException("no benchmark is selected; see --help")
            : Array.ConvertAll(selected, each =>
                (each.Item1 with { Runs = given.GetValue(Options.Runs) ?? each.Item1.Runs }, each.Item2));
    }

    private IEnumerable<Benchmark> Benchmarks()
    {
        if (given.GetValue(Options.Peers))
            yield return Comparison.Of(Stores());
        if (Named(Options.Peaks, Peak.All, peak => peak.Name) is [_, ..] peaks)
            yield return PeakBenchmark.Of(peaks);
        if (given.GetValue(Options.Compare))
            yield return BalancingBenchmark.Of(Replays());
        if (given.GetValue(Options.Foresight))
            yield return ForesightBenchmark.Of(Seed, Trace);
        if (given.GetValue(Options.Ramp) is { } ramps)
            yield return RampBenchmark.Of(ramps);
        if (given.GetValue(Options.LargeWrites))
            yield return LargeWritesBenchmark.Benchmark;
        if (Named(Options.Scarce, Shortage.All, shortage => shortage.Name) is [_, ..] shortages)
            yield return ScarcityBenchmark.Of(shortages);
        foreach (var name in given.GetValue(Options.Storage) ?? [])
            yield return StorageBenchmark.Of(name, Seconds);
        foreach (var name in given.GetValue(Options.Unequal) ?? [])
            yield return UnequalBenchmark.Of(name);
        foreach (var name in given.GetValue(Options.ShardCount) ?? [])
            yield return name == "growth" ? ShardCountBenchmark.Growth : ShardCountBenchmark.Repair;
        if (Named(Options.Tenants, TenantBenchmark.Names, name => name) is [_, ..] trials)
            yield return TenantBenchmark.Of(trials);
        if (given.GetValue(Options.MoveSpeed) is { } megabytes)
            yield return MoveBenchmark.Of(megabytes, Rounds);
        if (given.GetValue(Options.LargeKeys) is { } millions)
            yield return LargeStoreBenchmark.OfKeys(millions);
        if (given.GetValue(Options.LargeValues) is { } gigabytes)
            yield return LargeStoreBenchmark.OfValues(gigabytes);
        if (given.GetValue(Options.Soak) is { } minutes)
            yield return SoakBenchmark.Of(minutes);
        var faults = new FaultBenchmark(Nodes, Seed, Seconds)
        {
            ElectionMs = given.GetValue(Options.ElectionMs),
            BusyThreads = given.GetValue(Options.Busy) ?? 0,
        };
        if (Named(Options.Nemesis, Tests.Nemesis.Faults.All, fault => fault.Name) is [_, ..] nemeses)
            yield return faults.Inject(nemeses);
        if (given.GetValue(Options.Failover) is [_, ..] kinds)
        {
            FailoverKind[] all = [FailoverKind.Kill, FailoverKind.Blackhole, FailoverKind.Stall];
            yield return faults.FailOver(
                kinds.Contains(Options.All) ? all : kinds.Select(kind => Enum.Parse<FailoverKind>(kind, true)),
                given.GetValue(Options.Trials) ?? 20);
        }
    }

    private T[] Named<T>(Option<string[]> option, IEnumerable<T> all, Func<T, string> nameOf) =>
        given.GetValue(option) is { } names
            ? [.. all.Where(each => names.Contains(Options.All) || names.Contains(nameOf(each)))] : [];

    private CompareOptions Stores()
    {
        var usual = new CompareOptions();
        return (usual with
        {
            Stores = given.GetValue(Options.Stores) ?? [],
            Loads = given.GetValue(Options.Only) is [_, ..] loads ? CompareOptions.LoadsOf(loads) : usual.Loads,
            KeySets = Named(Options.Data, KeySet.All, keys => keys.Name) is [_, ..] sets ? sets : usual.KeySets,
            Rounds = Rounds,
            Seconds = given.GetValue(Options.Seconds) ?? usual.Seconds,
            WarmUpSeconds = given.GetValue(Options.WarmUp) ?? usual.WarmUpSeconds,
            Against = given.GetValue(Options.Against),
            Cores = given.GetValue(Options.Cores),
        }).Checked();
    }

    private CompareArguments Replays() => new()
    {
        Nodes = Nodes,
        Shards = given.GetValue(Options.Shards) ?? 0,
        Rounds = Rounds,
        Seconds = Seconds,
        CapacityCores = given.GetValue(Options.CapacityCores) ?? 0.25,
        Seed = Seed,
        Trace = Trace,
        KnownCost = given.GetValue(Options.RequestMs) is { } requestMs
            ? new NodeCost(given.GetValue(Options.IdleCores) ?? 0, requestMs / 1000) : null,
    };
}
