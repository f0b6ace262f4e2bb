using System.Runtime.InteropServices;
using ShardStore.Load;
using ShardStore.Perf;

// ./perf/compare: --help tells the options.
if (args.Contains("--help") || args.Contains("-h"))
{
    Console.Write(CompareOptions.Help);
    return 0;
}
using var stop = new CancellationTokenSource();
using var interrupted = OnSignal(PosixSignal.SIGINT);
using var terminated = OnSignal(PosixSignal.SIGTERM);
using var hungUp = OnSignal(PosixSignal.SIGHUP);
try
{
    var options = CompareOptions.Parse(args);
    var kinds = options.Cores
        ? PinnedNodes.Kinds(Console.Error.WriteLine)
        : await StoreList.ChooseAsync(options, Console.Error.WriteLine);
    if (options.Against is { } program)
        kinds = StoreList.Against(program, kinds);
    await using var run = new Comparison(options, Console.Error.WriteLine);
    await run.RunAsync(kinds, stop.Token);
    foreach (var line in options.Cores ? PinnedNodes.Lines(run, options) : ComparisonTable.Lines(run, options))
        Console.WriteLine(line);
    if (options.Record)
        File.AppendAllLines(Provenance.ResultsFile("load"), ComparisonTable.Records(run, options));
    var errors = run.Errors().ToArray();
    foreach (var error in errors)
        Console.Error.WriteLine($"error: {error}");
    return errors.Length > 0 ? 1 : 0;
}
catch (Exception) when (stop.IsCancellationRequested)
{
    // Whatever was under way fails in a way of its own.
    Console.Error.WriteLine("compare: interrupted; everything it started has ended");
    return 130;
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"compare: {e.Message}");
    return 2;
}
catch (Exception e) when (e is IOException or TimeoutException or HttpRequestException or TaskCanceledException)
{
    Console.Error.WriteLine($"compare: {e.Message}");
    return 1;
}

PosixSignalRegistration OnSignal(PosixSignal signal) => PosixSignalRegistration.Create(signal, context =>
{
    // The stores end first.
    context.Cancel = true;
    stop.Cancel();
});
