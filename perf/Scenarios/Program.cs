using System.CommandLine.Help;
using System.Globalization;
using System.Runtime.InteropServices;
using ShardStore.Cli.Files;
using ShardStore.Scenarios;

CultureInfo.CurrentCulture = CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
var given = Options.Command.Parse(args);
if (given.Action is HelpAction)
    return given.Invoke();

using var stop = new CancellationTokenSource();
using var interrupted = OnSignal(PosixSignal.SIGINT);
using var terminated = OnSignal(PosixSignal.SIGTERM);
using var hungUp = OnSignal(PosixSignal.SIGHUP);
try
{
    var misses = 0;
    foreach (var (benchmark, preset) in Catalog.Select(given))
    {
        var results = await new Runner(Console.Error, stop.Token).RunAsync(benchmark);
        foreach (var line in results.Table().Concat(results.Misses.Select(miss => $"MISSED: {miss}")))
            Console.WriteLine(line);
        misses += results.Misses.Count;
        if (given.GetValue(Options.Record) && preset is not null)
            ResultsPage.Publish(preset, results);
        else if (given.GetValue(Options.Record))
            ResultsPage.Append(benchmark.Name, results);
    }
    return misses > 0 ? 1 : 0;
}
catch (Exception) when (stop.IsCancellationRequested)
{
    Console.Error.WriteLine("perf: interrupted; everything that was started has been stopped");
    return 130;
}
catch (Exception failure) when (failure is ArgumentException or TraceFormatException or IOException or TimeoutException)
{
    Console.Error.WriteLine($"perf: {failure.Message}");
    return failure is ArgumentException ? 2 : 1;
}

PosixSignalRegistration OnSignal(PosixSignal signal) => PosixSignalRegistration.Create(signal, context =>
{
    // Namespaces, mounts and control groups would outlive the process.
    context.Cancel = true;
    stop.Cancel();
});
