using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Load;

/// <summary>Loads stores in turns, so that what else the machine does hits all of them alike. Each runs from the first
/// round to the last, so that compilers have done their work, and is stopped by signal while another has its turn: some
/// use much CPU when idle.</summary>
internal sealed class Comparison(CompareOptions options, Action<string> tell) : IAsyncDisposable
{
    private readonly List<IStoreCluster> _stores = [];
    private readonly Dictionary<(IStoreCluster Store, string Load), List<Measurement>> _rounds = [];
    private readonly Dictionary<IStoreCluster, List<IdleUse>> _idle = [];
    private readonly List<(string Store, string Error, long Count)> _errors = [];

    public IReadOnlyList<IStoreCluster> Stores => _stores;

    public async Task RunAsync(IEnumerable<StoreKind> kinds, CancellationToken stop)
    {
        var starts = from keys in options.KeySets from kind in kinds where kind.Takes(keys) select (kind, keys);
        foreach (var (kind, keys) in starts)
        {
            tell($"{kind.Name} starts with {keys.Words} and gets {options.WarmUpSeconds} s of load to warm up");
            var store = kind.Start(keys);
            _stores.Add(store);
            _idle[store] = [];
            await store.ReadyAsync(stop);
            await store.FillAsync(stop);
            await WarmUpAsync(store, stop);
            await Child.SignalAsync("STOP", store.Processes);
        }
        for (var round = 0; round < options.Rounds; round++)
        {
            // Another one begins each time, so that none always runs behind the same neighbour.
            for (var turn = 0; turn < _stores.Count; turn++)
                await TakeTurnAsync(_stores[(round + turn) % _stores.Count], stop);
            tell($"round {round + 1} of {options.Rounds} is done");
        }
    }

    /// <summary>Null when the store does not take the load.</summary>
    public Figures? FiguresOf(IStoreCluster store, Workload load) =>
        _rounds.TryGetValue((store, load.Name), out var rounds)
            ? Figures.Of(rounds, _idle[store])
            : null;

    /// <summary>What it uses when nobody asks anything.</summary>
    public double IdleCoresOf(IStoreCluster store) => Figures.Median(_idle[store], idle => idle.Cores);

    /// <summary>Errors and wrong replies of all loads, those that warm up too.</summary>
    public IEnumerable<string> Errors() => _errors.GroupBy(error => (error.Store, error.Error)).Select(
        same => $"{same.Key.Store}: {same.Key.Error} ({same.Sum(error => error.Count)} times)");

    /// <summary>Ends all stores, also when one of them cannot be ended.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_stores.Select(async store =>
    {
        await Child.SignalAsync("CONT", store.Processes);
        await store.DisposeAsync();
    }));

    private static Task FillAsync(IStoreCluster store, Workload load, CancellationToken stop) =>
        load.Fill is null ? Task.CompletedTask : store.FillAsync(load, stop);

    private async Task TakeTurnAsync(IStoreCluster store, CancellationToken stop)
    {
        await Child.SignalAsync("CONT", store.Processes);
        await store.ReadyAsync(stop);
        await LoadMixedAsync(store, options.SettleSeconds, stop);
        foreach (var load in options.Loads.Where(store.Takes))
        {
            await FillAsync(store, load, stop);
            var measurement = await Measurement.TakeAsync(store, load, options.Seconds, stop);
            if (!_rounds.TryGetValue((store, load.Name), out var rounds))
                _rounds[(store, load.Name)] = rounds = [];
            rounds.Add(measurement);
            Note(store, measurement.Report);
        }
        _idle[store].Add(await Measurement.IdleAsync(store, stop));
        await Child.SignalAsync("STOP", store.Processes);
    }

    /// <summary>
    /// Each workload has its own hot code, which a JIT compiler would otherwise optimize during the measured rounds.
    /// </summary>
    private async Task WarmUpAsync(IStoreCluster store, CancellationToken stop)
    {
        Workload[] loads = [.. options.Loads.Where(store.Takes)];
        foreach (var load in loads)
        {
            await FillAsync(store, load, stop);
            Note(store, await store.LoadAsync(load, Math.Max(1, options.WarmUpSeconds / loads.Length), stop));
            stop.ThrowIfCancellationRequested();
        }
    }

    /// <summary>The same for all, but for what a store's protocol lacks.</summary>
    private async Task LoadMixedAsync(IStoreCluster store, int seconds, CancellationToken stop)
    {
        var load = store.Takes(Workload.Mixed) ? Workload.Mixed : Workload.Mixed with { Pipeline = 1 };
        Note(store, await store.LoadAsync(load, seconds, stop));
        stop.ThrowIfCancellationRequested();
    }

    private void Note(IStoreCluster store, BenchReport report) =>
        _errors.AddRange(report.ErrorsByText.Select(error => (store.Name, error.Key, error.Value)));
}
