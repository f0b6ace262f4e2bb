using ShardStore.Perf;

namespace ShardStore.Scenarios.Running;

/// <summary>Plays the scenarios of a benchmark several times, and collects what they measure.</summary>
internal sealed class Runner(TextWriter log, CancellationToken stop)
{
    /// <summary>After an interrupt, a scenario gets this long to end before its servers are taken away.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(5);

    /// <exception cref="ArgumentException">The benchmark cannot run on this machine.</exception>
    public async Task<Results> RunAsync(Benchmark benchmark)
    {
        if (benchmark.Missing is { } reason)
            throw new ArgumentException($"{benchmark.Name}: {reason}");
        log.WriteLine($"{benchmark.Name}: commit {Provenance.Commit}; {Provenance.Machine}");
        var (results, count) = (new Results(), benchmark.Scenarios.Count);
        if (benchmark.Calibration is { } calibration)
            await PlayAsync(calibration, number: 0, new Results());
        for (var run = 0; run < benchmark.Runs; run++)
        {
            // Another scenario begins each time, so that a machine that slows down does not favor one of them.
            for (var turn = 0; turn < count; turn++)
                await PlayAsync(benchmark.Scenarios[(run + turn) % count], run + 1, results);
        }
        benchmark.Judge(results);
        return results;
    }

    private async Task PlayAsync(Scenario scenario, int number, Results results)
    {
        await using var run = new Run(scenario.Name, number, results, log, stop);
        var playing = StartAndPlayAsync(scenario, run);
        await playing.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await playing.WaitAsync(s_grace);
    }

    private static async Task StartAndPlayAsync(Scenario scenario, Run run)
    {
        if (scenario.Cluster is not null)
            await run.StartAsync(scenario);
        await scenario.PlayAsync(run);
    }
}
