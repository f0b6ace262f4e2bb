using System.Globalization;
using System.Text.Json;
using ShardStore.Perf;

namespace ShardStore.Load;

/// <summary>The medians as a table for people and as lines for the record.</summary>
internal static class ComparisonTable
{
    private const string Head = "                     ops/s     ratio    p50 ms    p99 ms  p99.9 ms"
        + "  CPU µs/op     ratio  less idle     MB  load µs/op  ratios to";

    public static IEnumerable<string> Lines(Comparison run, CompareOptions options)
    {
        foreach (var sameKeys in run.Stores.GroupBy(store => store.KeySet))
        {
            foreach (var line in options.Loads.SelectMany(load => Table(run, [.. sameKeys], load)))
                yield return line;
            foreach (var line in Means(run, [.. sameKeys], options.Loads))
                yield return line;
        }
        yield return "";
        foreach (var store in run.Stores.DistinctBy(store => store.Name))
            yield return Text($"{store.Name}: {store.Words}; idle it uses {run.IdleCoresOf(store):F2} cores");
    }

    /// <summary>One JSON object for each store and load.</summary>
    public static IEnumerable<string> Records(Comparison run, CompareOptions options) =>
        from load in options.Loads
        from store in run.Stores
        let figures = run.FiguresOf(store, load)
        where figures is not null
        select JsonSerializer.Serialize(new
        {
            at = Provenance.At,
            commit = Provenance.Commit,
            machine = Provenance.Machine,
            store = store.Name,
            words = store.Words,
            load = load.Name,
            reads = load.Reads,
            pipeline = load.Pipeline,
            connections = load.Connections,
            data = store.KeySet.Name,
            keys = store.KeySet.Keys,
            valueBytes = store.KeySet.ValueBytes,
            rounds = options.Rounds,
            secondsEach = options.Seconds,
            opsPerSecond = Math.Round(figures.OpsPerSecond),
            msP50 = Math.Round(figures.MsP50, 2),
            msP99 = Math.Round(figures.MsP99, 2),
            msP999 = Math.Round(figures.MsP999, 2),
            cpuMicrosPerOp = Math.Round(figures.CpuMicros, 2),
            cpuMicrosPerOpBeyondIdle = Math.Round(figures.CpuMicrosBeyondIdle, 2),
            idleCores = Math.Round(run.IdleCoresOf(store), 2),
            loadCpuMicrosPerOp = Math.Round(figures.LoadCpuMicros, 2),
            residentMb = Math.Round(figures.ResidentMb),
            allocatedBytesPerOp = figures.AllocatedBytes.Select(bytes => Math.Round(bytes)),
            errors = figures.Errors,
        });

    private static IEnumerable<string> Table(Comparison run, IStoreCluster[] stores, Workload load)
    {
        yield return "";
        yield return $"{load.Words}; {stores[0].KeySet.Words}";
        yield return Head;
        foreach (var store in stores)
        {
            if (run.FiguresOf(store, load) is not { } figures)
                continue;
            var baseline = BaselineOf(store, stores);
            var peer = baseline is null ? null : run.FiguresOf(baseline, load);
            yield return Row(store.Name, figures, peer) + (peer is null ? "" : $"  {baseline!.Name}");
            if (figures.AllocatedBytes.Length > 0)
                yield return $"             allocated bytes/op of each node: {Joined(figures.AllocatedBytes)}";
        }
    }

    private static IEnumerable<string> Means(Comparison run, IStoreCluster[] stores, IReadOnlyList<Workload> loads)
    {
        foreach (var store in stores)
        {
            if (BaselineOf(store, stores) is not { } baseline || baseline == store)
                continue;
            var pairs = loads.Select(load => (Own: run.FiguresOf(store, load), Peer: run.FiguresOf(baseline, load)))
                .Where(pair => pair is (not null, not null)).ToList();
            if (pairs.Count < 2)
                continue;
            yield return "";
            yield return Text($"{store.Name} relative to {baseline.Name}, geometric mean of {pairs.Count} loads: ")
                + Text($"throughput {Mean(each => each.OpsPerSecond):F2}, CPU {Mean(each => each.CpuMicros):F2}");

            double Mean(Func<Figures, double> figure) =>
                Math.Exp(pairs.Average(pair => Math.Log(figure(pair.Own!) / figure(pair.Peer!))));
        }
    }

    /// <summary>An earlier build of the same store, or else its natural counterpart, or else the first peer.</summary>
    private static IStoreCluster? BaselineOf(IStoreCluster store, IStoreCluster[] stores)
    {
        var counterpart = store.Name switch
        {
            LimitedNode.Ours => LimitedNode.Kvrocks,
            ShardStoreProcesses.OnePort => RedisProcesses.SingleValkey,
            ShardStoreProcesses.Standalone or ShardStoreProcesses.WithBackup => ShardStoreProcesses.Store,
            _ => null,
        };
        return Array.Find(stores, other => other.Name == store.Name + ShardStoreProcesses.Earlier)
            ?? Array.Find(stores, other => other.Name == counterpart)
            ?? Array.Find(stores, other => other is not (ShardStoreProcesses or LimitedNode));
    }

    private static string Row(string store, Figures figures, Figures? peer) =>
        Text($"  {store,-14}{figures.OpsPerSecond,10:F0}{Ratio(figures.OpsPerSecond, peer?.OpsPerSecond),10}")
        + Text($"{figures.MsP50,10:F2}{figures.MsP99,10:F2}{figures.MsP999,10:F2}{figures.CpuMicros,11:F1}")
        + Text($"{Ratio(figures.CpuMicros, peer?.CpuMicros),10}{figures.CpuMicrosBeyondIdle,11:F1}")
        + Text($"{figures.ResidentMb,7:F0}{figures.LoadCpuMicros,12:F1}");

    private static string Ratio(double figure, double? peer) => peer is null ? "–" : Text($"{figure / peer:F2}×");

    private static string Joined(double[] figures) => string.Join(", ", figures.Select(figure => Text($"{figure:F0}")));

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
