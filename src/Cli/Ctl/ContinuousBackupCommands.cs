using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Settings;
using ShardStore.Node.Admin;
using ShardStore.Node.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl backup start`, `status`, `stop` and `verify`.</summary>
internal static class ContinuousBackupCommands
{
    private const string Route = "backups/continuous";

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_catchUpWait = TimeSpan.FromSeconds(20);

    private static readonly Setting<string> To = SettingKinds.Path("to",
        "Repository: s3://BUCKET/PREFIX, or a directory that all nodes mount at the same path.");

    private static readonly Setting<int> Retention = SettingKinds.Whole(
        "retention", "s", ContinuousBackupRequest.DefaultRetentionSeconds,
        (ContinuousBackupRequest.RetentionSecondsMin, ContinuousBackupRequest.RetentionSecondsMax),
        "How long every time stays restorable, such as 12h or 30d.") with
    {
        DefaultWords = "7d",
    };

    private static readonly Setting<string> KeyFile = SettingKinds.Path("key-file",
        "Encrypt the repository with the key in this file, which all nodes must have at the same path.") with
    {
        DefaultWords = "no encryption",
    };

    private static readonly CtlView View = new(
        "status", "Show which times can be restored. The exit code is 1 if the backup has fallen behind.", Route, Draw)
    {
        Judge = (client, json) => Parse(client, json).IsBehind == true ? ExitCode.Failed : ExitCode.Done,
    };

    public static Command[] Build(Func<ParseResult, CtlSession> open)
    {
        var status = new Command(View.Name, View.Help);
        status.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            return await session.ShowAsync(View, stop);
        });
        return [BuildStart(open), status, BuildStop(open), BuildVerify(open)];
    }

    private static Command BuildStart(Func<ParseResult, CtlSession> open)
    {
        var command = new Command("start", "Start a continuous backup, or change the settings of the running one.");
        var options = new SettingOptions(command, [To, Retention, KeyFile]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var to = values.Get(To);
            var request = new ContinuousBackupRequest(
                to.Contains("://", StringComparison.Ordinal) ? to : Path.GetFullPath(to), values.Get(Retention),
                values.TryGet(KeyFile, out var key) ? Path.GetFullPath(key) : null);
            using var session = open(parsed);
            using var client = new AdminClient(session.Client.Root, s_startTimeout);
            await client.PutAsync(Route, request, AdminJson.Default.ContinuousBackupRequest, stop);
            await CatchUpAsync(client, stop);
            return await session.ShowAsync(View with { Judge = null }, stop);
        });
        return command;
    }

    private static Command BuildStop(Func<ParseResult, CtlSession> open)
    {
        var command = new Command("stop", "Archive the latest writes, and stop. The repository stays restorable.");
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            var last = await CatchUpAsync(session.Client, stop);
            await session.Client.DeleteAsync(Route, stop);
            var json = JsonSerializer.Serialize(
                last with { IsRunning = false }, AdminJson.Default.ContinuousBackupView);
            return await session.ShowAsync(View with { Judge = null }, _ => Task.FromResult(json), _ => true, stop);
        });
        return command;
    }

    private static Command BuildVerify(Func<ParseResult, CtlSession> open)
    {
        var command = new Command("verify", "Read a whole backup and rebuild its shards. This needs no cluster.");
        var options = new SettingOptions(command, BackupSourceSettings.All);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            using var session = open(parsed);
            var from = BackupSourceSettings.LocationOf(values);
            var temporary = BackupSourceSettings.TemporaryDirectoryOf(values);
            var report = await LongCommand.RunAsync(
                parsed, session.AsJson,
                (progress, token) => BackupVerification.RunAsync(from, temporary, progress, token), stop);
            parsed.InvocationConfiguration.Output.WriteLine(session.AsJson
                ? JsonSerializer.Serialize(report, BackupJson.Default.VerificationReport)
                : $"{report.From} is intact: {report.Keys} keys in {report.Shards} shards"
                    + string.Concat(report.Windows.Select(window => $"\nrestorable from {window}")));
            return ExitCode.Done;
        });
        return command;
    }

    /// <summary>Waits a limited time until the present is restorable.</summary>
    private static async Task<ContinuousBackupView> CatchUpAsync(AdminClient client, CancellationToken stop)
    {
        var (waited, wantedMs) = (Stopwatch.StartNew(), (long?)null);
        while (true)
        {
            var view = Parse(client, await client.GetAsync(Route, stop));
            wantedMs ??= view.UnixMs;
            if (view.Windows?.Any(window => window.ToUnixMs >= wantedMs) != false || waited.Elapsed > s_catchUpWait)
                return view;
            await Task.Delay(TimeSpan.FromMilliseconds(200), stop);
        }
    }

    private static ContinuousBackupView Parse(AdminClient client, string json) =>
        client.Parse(json, AdminJson.Default.ContinuousBackupView);

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        if (Parse(client, json) is not { Windows: { } windows } backup)
        {
            screen.Say("No continuous backup is running. Start one with `ctl backup start --to REPOSITORY`.");
            return;
        }
        var state = !backup.IsRunning ? "has stopped" : backup.IsBehind == true ? "has fallen behind" : "is running";
        screen.Say($"The continuous backup to {backup.Location} {state}. It is "
            + $"{(backup.IsEncrypted == true ? "" : "not ")}encrypted, and its retention is "
            + $"{Quantity.Seconds(backup.RetentionSeconds ?? 0)}.");
        screen.Say(windows.Count == 0
            ? "No time is known to be restorable. That requires a snapshot of every shard."
            : $"The newest restorable time is {Quantity.Seconds(backup.AgeSeconds ?? 0)} old. You can restore:");
        foreach (var window in windows)
            screen.Say($"- {window}");
        if (backup.Problem is { } problem)
            screen.Say($"Problem: {problem}");
    }
}
