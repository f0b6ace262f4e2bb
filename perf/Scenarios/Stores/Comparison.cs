using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>Loads stores in turns, so that whatever else the machine does affects all of them alike. Each keeps running
/// from the first round to the last, so that its compiler has finished. It is suspended while another has its turn,
/// because some use much CPU when they are idle.</summary>
internal sealed class Comparison(CompareOptions options, Run run) : IAsyncDisposable
{
    private readonly List<IStoreCluster> _stores = [];

    public static Benchmark Of(CompareOptions options) => new("load", new Scenario("stores", async run =>
    {
        var kinds = options.Cores ? PinnedNodes.Kinds(run.Say) : await StoreList.ChooseAsync(options, run.Say);
        await run.Own(new Comparison(options, run))
            .RunAsync(options.Against is { } program ? StoreList.Against(program, kinds) : kinds);
    }));

    public async Task RunAsync(IEnumerable<StoreKind> kinds)
    {
        var starts = from keys in options.KeySets from kind in kinds where kind.Takes(keys) select (kind, keys);
        foreach (var (kind, keys) in starts)
        {
            var store = kind.Start(keys);
            _stores.Add(store);
            run.Say($"{store.Name} starts with {keys.Words}: {store.Words}");
            await store.ReadyAsync(run.Stop);
            await store.FillAsync(run.Stop);
            await WarmUpAsync(store);
            await Child.SignalAsync("STOP", store.Processes);
        }
        for (var round = 0; round < options.Rounds; round++)
        {
            var measured = new RoundFigures(options, run);
            // Another one begins each time, so that none always follows the same neighbor.
            for (var turn = 0; turn < _stores.Count; turn++)
                await TakeTurnAsync(_stores[(run.Number + round + turn) % _stores.Count], measured);
            measured.Record(_stores);
        }
    }

    /// <summary>Ends all stores, also when one of them cannot be ended.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_stores.Select(async store =>
    {
        await Child.SignalAsync("CONT", store.Processes);
        await store.DisposeAsync();
    }));

    private Task FillAsync(IStoreCluster store, Workload load) =>
        load.Fill is null ? Task.CompletedTask : store.FillAsync(load, run.Stop);

    private async Task TakeTurnAsync(IStoreCluster store, RoundFigures round)
    {
        await Child.SignalAsync("CONT", store.Processes);
        await store.ReadyAsync(run.Stop);
        var mixed = store.Takes(Workload.Mixed) ? Workload.Mixed : Workload.Mixed with { Pipeline = 1 };
        Check(store, await store.LoadAsync(mixed, options.SettleSeconds, run.Stop));
        foreach (var load in options.Loads.Where(store.Takes))
        {
            await FillAsync(store, load);
            round.Loads[(store, load)] = await Measurement.TakeAsync(store, load, options.Seconds, run.Stop);
            Check(store, round.Loads[(store, load)].Report);
        }
        if (store is ShardStoreProcesses)
            round.Idle[store] = await Measurement.IdleAsync(store, run.Stop);
        await Child.SignalAsync("STOP", store.Processes);
    }

    /// <summary>Each workload has its own hot code, which a JIT compiler would otherwise optimize during the rounds.
    /// </summary>
    private async Task WarmUpAsync(IStoreCluster store)
    {
        Workload[] loads = [.. options.Loads.Where(store.Takes)];
        var seconds = store.NeedsWarmUp ? options.WarmUpSeconds : 0;
        foreach (var load in loads)
        {
            await FillAsync(store, load);
            Check(store, await store.LoadAsync(load, Math.Max(1, seconds / loads.Length), run.Stop));
        }
    }

    private void Check(IStoreCluster store, BenchReport report)
    {
        run.Stop.ThrowIfCancellationRequested();
        run.Expect(report.Errors == 0, $"{store.Name} has no errors, but had {string.Join(", ", report.ErrorsByText)}");
    }
}
