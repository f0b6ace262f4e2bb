using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl series export` and `ctl series import FILE`.</summary>
internal static class SeriesCommand
{
    private static readonly Setting<string> Out = SettingKinds.Path("out", "File to write.")
        with
    { DefaultWords = "the standard output" };

    private static readonly Setting<LoadMeasure> Metric = MetricSetting();

    private static readonly Setting<int> Step = SettingKinds.Whole("step", "s", 0, (1, 86_400),
        "Interval between rows: 60, the forecast step, or a shorter one that covers only the last few minutes.")
        with
    { Default = null, DefaultWords = "the forecast step" };

    private static readonly Setting<bool> Force = SettingKinds.Flag("force", "Replace --out if it exists.");

    private static readonly Setting<Uri> Prometheus = new(
        "prometheus", "URL", "a URL such as http://127.0.0.1:9090",
        "Read the history from this Prometheus server instead of a file.",
        text => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? new Parsed<Uri>(url)
            : null)
    {
        DefaultWords = "none",
    };

    private static readonly Setting<string> Query = new(
        "query", "PromQL", "a PromQL expression",
        "The load as a rate: a total, or series with a label such as slots=\"0-5460\".",
        text => text.Trim().Length > 0 ? new Parsed<string>(text) : null)
    {
        DefaultWords = $"the total rate of {PrometheusHistory.DefaultMetric}",
    };

    public static Command Build(Func<ParseResult, CtlSession> open) =>
        new("series", "Export or import the load history of all shards.") { Export(open), Import(open) };

    private static Command Export(Func<ParseResult, CtlSession> open)
    {
        var command = new Command("export",
            "Write the load history as a CSV trace with one column per shard, for `forecast evaluate`, the training "
            + "script, `bench --replay` or `ctl series import`. A step that was not measured repeats the previous "
            + "value, and the header says how many there are.");
        var options = new SettingOptions(command, [Out, Metric, Step, Force]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var (output, errors) = (parsed.InvocationConfiguration.Output, parsed.InvocationConfiguration.Error);
            var path = values.TryGet(Out, out var given) ? given : null;
            var isForced = values.Get(Force);
            CheckTarget(values, path, isForced);
            using var session = open(parsed);
            var export = new SeriesExport(session.Client, values.Get(Metric));
            var table = await export.ReadAsync(values.TryGet(Step, out var step) ? step : null, stop);
            foreach (var note in table.Notes)
                errors.WriteLine("shardstore: " + note);
            if (path is null)
                table.Write(output);
            else
                SeriesFile.Replace(path, isForced, table.Write);
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Import(Func<ParseResult, CtlSession> open)
    {
        var file = new Argument<string>("file")
        {
            Description = "CSV trace with columns timestamp, s1, s2, …",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("import",
            "Import earlier load history for the cluster to forecast from. Columns are named s1, s2 and so on after "
            + "the shards, or like 'slots 0-5460' and 'total'. Each value is the mean of one forecast step. Steps "
            + "that the cluster has measured keep their values.")
        {
            file,
        };
        var options = new SettingOptions(command, [Metric, Prometheus, Query]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var path = parsed.GetValue(file);
            var source = SourceOf(values, path);
            var measure = values.Get(Metric);
            using var session = open(parsed);
            var run = new SeriesImportRun(session.Client, measure, parsed.InvocationConfiguration.Error);
            var done = source is null ? await run.RunAsync(path!, stop) : await run.RunAsync(source, stop);
            return await session.ShowAsync(
                new CtlView("import", "", "", Draw),
                _ => Task.FromResult(System.Text.Json.JsonSerializer.Serialize(
                    done, AdminJson.Default.SeriesImportView)),
                _ => true, stop);
        });
        return command;
    }

    /// <summary>Null if a file is to be imported.</summary>
    private static PrometheusHistory? SourceOf(SettingValues values, string? path)
    {
        var query = values.TryGet(Query, out var given) ? given : null;
        if (values.TryGet(Prometheus, out var server) == (path is not null))
            throw new UsageException("specify either a FILE or --prometheus");
        if (server is null && query is not null)
            throw new UsageException(values.Refusal(Query, "needs --prometheus"));
        if (server is not null && query is null && values.Get(Metric) != LoadMeasure.Ops)
            throw new UsageException(values.Refusal(Metric, "needs a --query that returns it"));
        return server is null ? null : new PrometheusHistory(server, query);
    }

    private static void Draw(AdminClient client, string json, Spectre.Console.IAnsiConsole screen)
    {
        var done = client.Parse(json, AdminJson.Default.SeriesImportView);
        screen.Write(new Spectre.Console.Text($"imported {done.Added} values; {done.Known} steps already had a value, "
            + $"{done.TooOld} are too old to keep\n"));
    }

    /// <summary>Before the work; the file is looked at again when it is put in place.</summary>
    private static void CheckTarget(SettingValues values, string? path, bool isForced)
    {
        if (path is null)
            return;
        var folder = Path.GetDirectoryName(Path.GetFullPath(path));
        if (Directory.Exists(path) || !Directory.Exists(folder))
            throw new UsageException(values.Refusal(Out, "must be a file in an existing directory"));
        if (File.Exists(path) && !isForced)
            throw new UsageException(values.Refusal(Out, "already exists; choose another file or use --force"));
    }

    private static Setting<LoadMeasure> MetricSetting()
    {
        var names = LoadMeasure.OfShards.Select(measure => measure.Name);
        return new Setting<LoadMeasure>(
            "metric", "word", "one of " + string.Join(", ", names), "The metric that the file contains.", text =>
                LoadMeasure.OfShards.FirstOrDefault(measure => measure.Name == text) is { } known
                    ? new Parsed<LoadMeasure>(known)
                    : null)
        {
            Default = new Parsed<LoadMeasure>(LoadMeasure.Ops),
            DefaultWords = LoadMeasure.Ops.Name,
        };
    }
}
