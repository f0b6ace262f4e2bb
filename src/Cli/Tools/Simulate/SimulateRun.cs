using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>One result with its names.</summary>
internal sealed record NamedResult(string Trace, int Seed, SimulationResult Result);

/// <summary>All results, and what was left out with reasons.</summary>
internal sealed record SimulateOutcome(
    IReadOnlyList<NamedResult> Results, IReadOnlyList<string> LeftOut, IReadOnlyList<string> Notes);

/// <summary>Runs all traces or scenarios, some at once. Loads share nothing, so the figures do not depend on how many.
/// </summary>
internal sealed class SimulateRun(SimulateOptions options, RunProgress progress) : IDisposable
{
    private readonly List<string> _notes = [.. options.Notes];
    private IReadOnlyList<Maker> _makers = [];
    private LstmForecaster? _lstm;

    /// <exception cref="SimulateException">There is nothing to simulate, or it was interrupted.</exception>
    public SimulateOutcome Run(CancellationToken stop)
    {
        var results = Begin().Each(Simulate, stop);
        return new SimulateOutcome([.. results.SelectMany(of => of)], LeftOut, Notes);
    }

    /// <summary>What was left out, with reasons.</summary>
    public IReadOnlyList<string> LeftOut { get; private set; } = [];

    /// <summary>What there is to say of the run.</summary>
    public IReadOnlyList<string> Notes => _notes;

    /// <summary>Finds out what there is to run.</summary>
    /// <exception cref="SimulateException">There is nothing to simulate.</exception>
    public SimulateRun Begin()
    {
        if (options.Strategies.Any(SimulationRun.NeedsForecasts))
            LoadModel();
        (var traces, LeftOut) = options.TracePath is null ? ([], []) : SimulateTraces.Read(options, progress.Warn);
        _makers = [.. traces.Select(MakeTrace), .. options.Scenarios.SelectMany(scenario =>
            options.Seeds.Select(seed => MakeScenario(scenario, seed)))];
        progress.Begin(_makers.Sum(maker => maker.Cost), _makers.Count);
        return this;
    }

    /// <summary>Makes each load and hands it out.</summary>
    /// <param name="use">Told the load, and what to call after every step. Called by several threads.</param>
    /// <param name="stop">Ends the run.</param>
    /// <returns>What came of each load, in their order.</returns>
    /// <exception cref="SimulateException">It was interrupted.</exception>
    public IReadOnlyList<T> Each<T>(Func<SimulationCase, Action, T> use, CancellationToken stop)
    {
        var results = new T[_makers.Count];
        var limits = new ParallelOptions { MaxDegreeOfParallelism = options.Threads, CancellationToken = stop };
        try
        {
            // One at a time: a thread that took several would leave the others idle at the end.
            var places = Partitioner.Create(
                Enumerable.Range(0, results.Length), EnumerablePartitionerOptions.NoBuffering);
            Parallel.ForEach(places, limits, i => results[i] = Use(_makers[i], use, stop));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            throw new SimulateException("simulate was interrupted and is not complete");
        }
        catch (AggregateException e)
        {
            ExceptionDispatchInfo.Throw(e.InnerExceptions[0]);
        }
        return results;
    }

    public void Dispose() => _lstm?.Dispose();

    private Maker MakeTrace(DemandTable trace) => new(
        trace.Name, (long)SimulationRun.Rounds(trace) * trace.Shards,
        () => SimulationCase.OfTrace(trace, options.RulesFor(trace.Shards), options.Policy, options.Seeds));

    /// <summary>Made when its turn comes: hundreds of generated loads would fill the memory.</summary>
    private Maker MakeScenario(Scenario scenario, int seed)
    {
        var size = new ScenarioSize(options.Shards, options.Days ?? 1);
        return new Maker(
            options.Seeds.Count == 1 ? scenario.Name : $"{scenario.Name}, seed {seed}",
            (long)Scenario.Rounds(size) * size.Shards, () =>
            {
                var made = scenario.Build(options.RulesFor(size.Shards), options.Policy, size, seed);
                return made with { Demand = made.Demand.WithTicksOf(options.TickSeconds) };
            });
    }

    private T Use<T>(Maker maker, Func<SimulationCase, Action, T> use, CancellationToken stop)
    {
        var made = maker.Make();
        var result = use(made, () =>
        {
            stop.ThrowIfCancellationRequested();
            progress.Add(made.Demand.Shards);
        });
        progress.Done(maker.Name);
        return result;
    }

    private List<NamedResult> Simulate(SimulationCase made, Action advanced)
    {
        var clusters = made.Clusters.Select(cluster => cluster with { Agent = options.Agent }).ToList();
        var run = new SimulationRun(made.Demand, clusters, options.Strategies,
            options.HtmlPath is not null && made.Seeds[0] == options.Seeds[0], options.Parts);
        return [.. run.Run(() => Forecaster(made.Demand.Shards), advanced).Select(
            result => new NamedResult(made.Demand.Name, made.Seeds[result.Cluster], result))];
    }

    /// <summary>A new one of the chosen kind.</summary>
    /// <param name="series">That it is to forecast.</param>
    public DemandForecaster Forecaster(int series) => options.Forecasters == ForecasterChoice.All
        ? DemandForecaster.Standard(_lstm)
        : DemandForecaster.OfBaselines(series);

    private void LoadModel()
    {
        if (options.Forecasters != ForecasterChoice.All)
            return;
        if (options.ModelPath is { } path)
        {
            if (!LstmForecaster.TryLoad(path, out _lstm, out var wrong))
                throw new SimulateException($"{wrong} Omit --model to use the bundled model.");
            return;
        }
        if (!LstmForecaster.TryLoadShipped(out _lstm, out var problem))
            _notes.Add("without the LSTM: " + problem);
    }

    private sealed record Maker(string Name, long Cost, Func<SimulationCase> Make);
}
