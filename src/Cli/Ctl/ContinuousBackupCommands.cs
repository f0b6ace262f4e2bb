using System.CommandLine;
using System.Text.Json;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl backup start`, `status`, `stop` and `verify`.</summary>
internal static class ContinuousBackupCommands
{
    private const string Route = "backups/continuous";

    /// <summary>The first snapshots of a large cluster take longer, which is no failure.</summary>
    private const long StartWaitMs = 20_000;
    private const long StopWaitMs = 45_000;

    private static readonly TimeSpan s_startTimeout = TimeSpan.FromSeconds(60);

    private static readonly Setting<string> To = SettingKinds.Path("to",
        "Repository: s3://BUCKET/PREFIX, or a directory that all nodes mount at the same path.") with
    {
        DefaultWords = "unchanged; at first required",
    };

    private static readonly Setting<int> Retention = ContinuousBackupSettings.Retention("retention");

    private static readonly Setting<string> KeyFile = SettingKinds.Path("key-file",
        "Encrypt the repository with the key in this file, which all nodes must have at the same path.") with
    {
        DefaultWords = "unchanged; at first no encryption",
    };

    private static readonly Setting<bool> NoEncryption = SettingKinds.Flag("no-encryption",
        "Continue an encrypted backup without encryption, in another repository.");

    private static readonly Setting<bool> ConfirmChange = SettingKinds.Flag("yes",
        "Confirm a change that shortens the retention or ends the encryption.");

    private static readonly Setting<bool> ConfirmStop = SettingKinds.Flag("yes",
        "Stop even if the latest writes cannot be archived. The exit code is then still 1.");

    private static readonly CtlView View = new(
        "status", "Show which times can be restored. The exit code is 1 if the backup has fallen behind, or if the "
        + "node's settings ask for a backup that does not run.", Route, Draw)
    {
        Judge = (client, json) => Parse(client, json) is { IsBehind: true } or { IsRunning: false, Problem: not null }
            ? ExitCode.Failed : ExitCode.Done,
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
        var options = new SettingOptions(command, [To, Retention, KeyFile, NoEncryption, ConfirmChange]);
        command.SetAction(async (parsed, stop) =>
        {
            var request = RequestOf(new SettingValues(options.Given(parsed), _ => null, file: null));
            using var session = open(parsed);
            using var client = new AdminClient(session.Client.Root, s_startTimeout);
            if (request.Location is null && Parse(client, await client.GetAsync(Route, stop)).Location is null)
            {
                throw new UsageException(
                    "--to is missing; no backup is running, so specify a directory or s3://BUCKET/PREFIX");
            }
            await client.PutAsync(Route, request, AdminJson.Default.ContinuousBackupRequest, stop);
            if ((await CatchUpAsync(client, StartWaitMs, stop)).View is { HasDiverged: true } diverged)
                throw new BackupException(diverged.Problem!);
            return await session.ShowAsync(View with { Judge = null }, stop);
        });
        return command;
    }

    private static ContinuousBackupRequest RequestOf(SettingValues values)
    {
        var keyFile = values.TryGet(KeyFile, out var key) ? Path.GetFullPath(key) : null;
        if (keyFile is not null && values.Get(NoEncryption))
            throw new UsageException(values.Refusal(KeyFile, $"cannot be combined with --{NoEncryption.Name}"));
        return new(
            values.TryGet(To, out var to) ? ContinuousBackupSettings.LocationOf(to) : null,
            values.TryGet(Retention, out var seconds) ? seconds : null, keyFile)
        {
            IsEncrypted = values.Get(NoEncryption) ? false : null,
            IsConfirmed = values.Get(ConfirmChange) ? true : null,
        };
    }

    private static Command BuildStop(Func<ParseResult, CtlSession> open)
    {
        var command = new Command("stop", "Archive the latest writes, and stop. The repository stays restorable. If "
            + "they cannot be archived, the backup keeps running and the exit code is 1.");
        var options = new SettingOptions(command, [ConfirmStop]);
        command.SetAction(async (parsed, stop) =>
        {
            var isConfirmed = new SettingValues(options.Given(parsed), _ => null, file: null).Get(ConfirmStop);
            using var session = open(parsed);
            var (last, isComplete) = await LongCommand.RunAsync(
                parsed, session.AsJson, (_, token) => CatchUpAsync(session.Client, StopWaitMs, token), stop);
            if (!isComplete && !isConfirmed)
                throw new BackupException($"the backup keeps running, because {Lack(last)}. To stop anyway, add --yes");
            await session.Client.DeleteAsync(Route, stop);
            if (!isComplete)
                throw new BackupException($"the backup has stopped, but {Lack(last)}");
            var json = JsonSerializer.Serialize(
                last with { IsRunning = false }, AdminJson.Default.ContinuousBackupView);
            return await session.ShowAsync(View with { Judge = null }, _ => Task.FromResult(json), _ => true, stop);
        });
        return command;
    }

    private static string Lack(ContinuousBackupView backup) =>
        (backup.Windows is [.., var newest]
            ? $"the writes after {RestoreWindow.Format(newest.ToUnixMs)} are not archived"
            : "no time is known to be restorable")
        + (backup.Problem is { } problem ? $": {problem}" : "");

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
    private static async Task<(ContinuousBackupView View, bool IsComplete)> CatchUpAsync(
        AdminClient client, long waitMs, CancellationToken stop)
    {
        long? wantedMs = null;
        while (true)
        {
            var view = Parse(client, await client.GetAsync(Route, stop));
            wantedMs ??= view.UnixMs;
            var isComplete = view.HasDiverged != true
                && view.Windows?.Any(window => window.ToUnixMs >= wantedMs) != false;
            if (isComplete || view.HasDiverged == true || view.UnixMs - wantedMs > waitMs)
                return (view, isComplete);
            await Task.Delay(TimeSpan.FromMilliseconds(200), stop);
        }
    }

    private static ContinuousBackupView Parse(AdminClient client, string json) =>
        client.Parse(json, AdminJson.Default.ContinuousBackupView);

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var backup = Parse(client, json);
        if (backup.Windows is not { } windows)
        {
            screen.Say(backup.Problem is { } reason ? $"No continuous backup is running: {reason}"
                : "No continuous backup is running. Start one with `ctl backup start --to REPOSITORY`.");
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
