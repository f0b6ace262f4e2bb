namespace ShardStore.Scenarios.Stores;

/// <summary>What one round has measured of each store. A ratio compares two stores within the same round.</summary>
internal sealed class RoundFigures(CompareOptions options, Run run)
{
    private const string Throughput = "Throughput ratio";
    private const string Cpu = "CPU ratio";

    public Dictionary<(IStoreCluster Store, Workload Load), Measurement> Loads { get; } = [];
    public Dictionary<IStoreCluster, IdleUse> Idle { get; } = [];

    public void Record(IReadOnlyList<IStoreCluster> stores)
    {
        var ratios = new List<(IStoreCluster Store, string Column, double Ratio)>();
        foreach (var (load, store) in options.Loads.SelectMany(_ => stores, (load, store) => (load, store)))
        {
            if (!Loads.TryGetValue((store, load), out var own))
                continue;
            var row = RowOf($"`{load.Name}`", store);
            Record(row, store, own);
            if (BaselineOf(store, stores) is not { } baseline || baseline == store
                || !Loads.TryGetValue((baseline, load), out var peer))
                continue;
            ratios.Add((store, Throughput, own.Report.OpsPerSecond / peer.Report.OpsPerSecond));
            ratios.Add((store, Cpu, own.CpuMicros / peer.CpuMicros));
            foreach (var (_, column, ratio) in ratios.TakeLast(2))
                run.Record(column, ratio, row);
        }
        foreach (var same in ratios.GroupBy(each => (each.Store, each.Column)).Where(same => same.Count() > 1))
        {
            var mean = Math.Exp(same.Average(each => Math.Log(each.Ratio)));
            run.Record(same.Key.Column, mean, RowOf("Geometric mean,", same.Key.Store));
        }
    }

    /// <summary>An earlier build of the same store, or else its natural counterpart, or else the first peer.</summary>
    private static IStoreCluster? BaselineOf(IStoreCluster store, IEnumerable<IStoreCluster> all)
    {
        var stores = all.Where(other => other.KeySet == store.KeySet).ToArray();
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

    private string RowOf(string what, IStoreCluster store) =>
        $"{what} {store.Name}{(options.KeySets.Count > 1 ? $", {store.KeySet.Name}" : "")}";

    private void Record(string row, IStoreCluster store, Measurement measured)
    {
        var report = measured.Report;
        run.Record("ops/s", report.OpsPerSecond, row);
        run.Record("p50 ms", report.Latency.MsP50, row);
        run.Record("p99 ms", report.Latency.MsP99, row);
        run.Record("CPU µs/op", measured.CpuMicros, row);
        run.Record("Generator µs/op", measured.LoadCpuMicros, row);
        run.Record("Resident MiB", measured.ResidentBytes >> 20, row);
        if (store is LimitedNode node)
            run.Record("Files MiB", node.DiskBytes >> 20, row);
        if (!Idle.TryGetValue(store, out var idle))
            return;
        run.Record(
            "Allocated B/op", measured.AllocatedBytes.Sum() - (idle.AllocatedBytes.Sum() / report.OpsPerSecond), row);
        if (!options.Cores)
            return;
        // All the time of its cores that idling leaves, for operations that cost what these did.
        var micros = measured.CpuMicros - (idle.Cores * 1e6 / report.OpsPerSecond);
        var cores = ((ShardStoreProcesses)store).Cores - idle.Cores;
        run.Record("ops/s without the generator", cores * 1e6 / micros, row);
    }
}
