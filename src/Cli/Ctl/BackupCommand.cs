using System.CommandLine;
using System.Text.Json;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Settings;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl backup --to DIR`.</summary>
internal static class BackupCommand
{
    private const double BytesPerMebibyte = 1 << 20;

    private static readonly Setting<string> To = SettingKinds.Path("to",
        "Directory of the backup. If it contains a backup of this cluster, only changed shards are transferred.");

    private static readonly Setting<double> Rate = SettingKinds.Number("rate", "MiB/s", (0.1, 100_000),
        "Maximum combined read rate from all nodes.")
        with
    { DefaultWords = "unlimited" };

    private static readonly Setting<string> KeyFile = SettingKinds.Path("key-file",
        "File with the key that encrypts the backup. Create it with `openssl rand -base64 32`.") with
    { DefaultWords = "no encryption" };

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var command = new Command("backup",
            "Back up a running cluster. The backup contains every write acknowledged before it started, and shows "
            + "all shards at the same instant. Includes keys, values, TTLs, users, stored settings and the "
            + "balancing policy. For a continuous backup, use `backup start`.");
        var options = new SettingOptions(command, [To, Rate, KeyFile]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            using var session = open(parsed);
            var asked = new BackupOptions
            {
                Admin = session.Client.Root,
                Directory = values.Get(To),
                KeyFile = values.TryGet(KeyFile, out var keyFile) ? keyFile : null,
                BytesPerSecondMax = values.TryGet(Rate, out var rate) ? rate * BytesPerMebibyte : 0,
            };
            var report = await LongCommand.RunAsync(
                parsed, session.AsJson, (progress, token) => new BackupRun(asked, progress).RunAsync(token), stop);
            parsed.InvocationConfiguration.Output.WriteLine(session.AsJson
                ? JsonSerializer.Serialize(report, BackupJson.Default.BackupReport)
                : Text(report));
            return ExitCode.Done;
        });
        Array.ForEach(ContinuousBackupCommands.Build(open), command.Add);
        return command;
    }

    private static string Text(BackupReport report) =>
        $"backup of {report.Shards} shards in {report.Directory}: {Quantity.Bytes(report.FileBytes)} "
        + $"({Quantity.Bytes(report.TotalBytes)} uncompressed); {report.Kept} shards kept, "
        + $"{Quantity.Bytes(report.TransferredBytes)} transferred, {report.FilesDeleted} old files deleted, "
        + $"{Quantity.Seconds(report.Seconds)}, {Quantity.Bytes(report.TransferredContentBytes / report.Seconds)}/s of "
        + $"content; includes {report.Users} users and the balancing policy";
}
