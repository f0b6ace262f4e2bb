using ShardStore.Cli.Files;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>Makes load on a cluster over raw connections and reports what came of it. It measures the server: no
/// pooling, no retries but redirects, and every error counts.</summary>
public static class LoadGenerator
{
    /// <param name="options">The load.</param>
    /// <param name="progress">Gets a line a second; null for none.</param>
    /// <param name="cancellationToken">Ends the run early; the report covers what ran.</param>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="TraceFormatException">The trace file cannot be used.</exception>
    /// <exception cref="IOException">No endpoint told the cluster's map.</exception>
    public static async Task<BenchReport> RunAsync(
        BenchOptions options, IProgress<BenchProgress>? progress, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        var trace = options.ReplayPath is { } path ? TraceFile.Load(path).ReportGaps(options.Warn) : null;
        using var run = await StartAsync(options, trace, cancellationToken).ConfigureAwait(false);
        var workers = Enumerable.Range(0, options.Connections).Select(i => new BenchWorker(run, i)).ToArray();
        var elapsedS = await LoadAsync(run, workers, progress, cancellationToken).ConfigureAwait(false);
        var report = Report(run, elapsedS);
        return options.Verify
            ? report with { Verified = await VerifyAsync(run, workers, cancellationToken).ConfigureAwait(false) }
            : report;
    }

    /// <summary>Writes every key of a load once.</summary>
    /// <exception cref="IOException">No endpoint told the cluster's map, or a key could not be written.</exception>
    public static async Task FillAsync(BenchOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        using var run = await StartAsync(options, null, cancellationToken).ConfigureAwait(false);
        var workers = Enumerable.Range(0, options.Connections).Select(i => new BenchFill(run, i)).ToArray();
        await BenchLoop.RunAsync(workers, run.Target, cancellationToken).ConfigureAwait(false);
        if (workers.Sum(worker => worker.FailedCount) is > 0 and var failed)
        {
            throw new IOException(
                $"{failed} keys could not be written: {string.Join(", ", run.Tally.ErrorsByText.Keys)}");
        }
    }

    private static async Task<BenchRun> StartAsync(
        BenchOptions options, TraceFile? trace, CancellationToken cancellationToken)
    {
        // The run's clock starts only once the map is there.
        using (var probe = new BenchTopology(options))
            await probe.StartAsync(cancellationToken).ConfigureAwait(false);
        var run = new BenchRun(options, trace);
        await run.Topology.StartAsync(cancellationToken).ConfigureAwait(false);
        return run;
    }

    private static async Task<double> LoadAsync(
        BenchRun run, BenchWorker[] workers, IProgress<BenchProgress>? progress, CancellationToken cancellationToken)
    {
        using var over = new CancellationTokenSource();
        var telling = progress is null ? Task.CompletedTask : TellAsync(run, progress, over.Token);
        try
        {
            await BenchLoop.RunAsync(workers, run.Target, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Ended early on request; what ran is reported.
            return run.ElapsedS;
        }
        finally
        {
            await over.CancelAsync().ConfigureAwait(false);
            await telling.ConfigureAwait(false);
        }
        return run.ElapsedS;
    }

    private static async Task TellAsync(
        BenchRun run, IProgress<BenchProgress> progress, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        var before = new BenchLatencies();
        var beforeS = 0.0;
        try
        {
            while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
            {
                var all = run.Tally.All();
                var nowS = run.ElapsedS;
                var second = all.Since(before);
                progress.Report(new BenchProgress(
                    (int)Math.Round(nowS), (long)(second.Count / (nowS - beforeS)), second.PercentileMs(50),
                    second.PercentileMs(99), run.Tally.Errors, run.Tally.Moved));
                before = all;
                beforeS = nowS;
            }
        }
        catch (OperationCanceledException)
        {
            return;
        }
    }

    private static BenchReport Report(BenchRun run, double elapsedS)
    {
        var all = run.Tally.All();
        return new BenchReport
        {
            Options = run.Options,
            ElapsedS = elapsedS,
            Operations = all.Count,
            OpsPerSecond = all.Count / elapsedS,
            Latency = LatencySummary.Of(all),
            ReadLatency = LatencySummary.Of(run.Tally.Reads),
            WriteLatency = LatencySummary.Of(run.Tally.Writes),
            Errors = run.Tally.Errors,
            ErrorsByText = new SortedDictionary<string, long>(run.Tally.ErrorsByText.ToDictionary()),
            Moved = run.Tally.Moved,
            Asked = run.Tally.Asked,
            Reconnects = run.Tally.Reconnects,
        };
    }

    private static async Task<VerifyOutcome> VerifyAsync(
        BenchRun run, BenchWorker[] workers, CancellationToken cancellationToken)
    {
        const int examplesMax = 10;
        var readers = workers.Select(worker => new BenchReadBack(worker.Ledger!, run)).ToArray();
        await BenchLoop.RunAsync(readers, run.Target, cancellationToken).ConfigureAwait(false);
        return new VerifyOutcome(
            readers.Sum(reader => reader.KeyCount), readers.Sum(reader => (long)reader.Lost.Count),
            readers.Sum(reader => reader.UnreadableCount),
            [.. readers.SelectMany(reader => reader.Lost).Take(examplesMax)]);
    }
}

/// <summary>What one second of a run brought.</summary>
public sealed record BenchProgress(
    int Second, long OpsPerSecond, double LatencyMsP50, double LatencyMsP99, long Errors, long Moved)
{
    /// <summary>One line for a terminal or a log.</summary>
    public override string ToString() =>
        $"{Second,4} s  {OpsPerSecond,9:N0} ops/s  p50 {LatencyMsP50,7:F2} ms  p99 {LatencyMsP99,7:F2} ms  "
        + $"errors {Errors}  moved {Moved}";
}

/// <summary>What reading everything back found.</summary>
/// <param name="Keys">Keys with at least one acknowledged write.</param>
/// <param name="Lost">Keys whose value is older than their last acknowledged write, or gone.</param>
/// <param name="Unreadable">Keys that could not be read back, so nothing is known about them.</param>
/// <param name="Examples">Some of the lost ones, with what was expected and found.</param>
public sealed record VerifyOutcome(long Keys, long Lost, long Unreadable, IReadOnlyList<string> Examples);
