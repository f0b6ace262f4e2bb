using System.CommandLine;
using System.Text;
using System.Text.Json;
using ShardStore.Cli.Access;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Settings;
using ShardStore.Engine;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl restore`.</summary>
internal static class RestoreCommand
{
    private static readonly Setting<string> Match = new(
        "match", "pattern", $"a pattern as for KEYS, of 1 to {Glob.PatternBytesMax} bytes",
        "Restore only the matching keys, into a cluster that may be in use. Existing keys are kept without --merge.",
        text => Encoding.UTF8.GetByteCount(text) is > 0 and <= Glob.PatternBytesMax ? new(text) : null)
    {
        DefaultWords = "all keys",
    };

    private static readonly Setting<string> Exclude = Match with
    {
        Name = "exclude",
        Help = "Leave out the matching keys, in all databases. Can be repeated.",
        DefaultWords = "none",
        IsRepeatable = true,
    };

    private static readonly Setting<string> ExcludeFile = SettingKinds.Path("exclude-file",
        "Leave out the keys in this file, which has one exact name per line. Can be repeated.") with
    {
        DefaultWords = "none",
        IsRepeatable = true,
    };

    private static readonly Setting<bool> DryRun = SettingKinds.Flag("dry-run",
        "Check the backup and the cluster, count the keys that would be written, and change nothing.");

    private static readonly Setting<bool> Resume = SettingKinds.Flag("resume",
        "Continue an interrupted restore, at the time that it had chosen. Another --at or other exclusions are "
        + "refused.");

    private static readonly Setting<int> Jobs = SettingKinds.Whole(
        "jobs", "count", Math.Clamp(Environment.ProcessorCount / 2, 1, 8), (1, 64),
        "The most shards that are restored at the same time, as far as --temp has room for them.") with
    {
        DefaultWords = "half of the cores, at most 8",
    };

    private static readonly Setting<bool> WithSettings = SettingKinds.Flag("with-settings",
        "Also restore the settings that CONFIG SET has stored in the cluster, such as maxmemory.");

    private static readonly Setting<bool> Merge = SettingKinds.Flag("merge",
        "Allow a cluster that already contains keys. Keys in the backup overwrite keys of the same name.");

    private static readonly Setting<bool> Verify = SettingKinds.Flag("verify",
        "Compare every value, TTL and function, and the restored users, settings and policy, after writing. Without "
        + "this, only the presence of the keys is checked.");

    private static readonly Setting<bool> WithUsers = SettingKinds.Flag("with-users",
        "Also restore the users. They replace users of the same name, including the default user and its password.");

    private static readonly Setting<bool> WithPolicy = SettingKinds.Flag("with-policy",
        "Also restore the balancing policy.");

    public static Command Build(Func<ParseResult, CtlSession> open, Func<string, string?> environment)
    {
        var command = new Command("restore",
            "Restore the keys of a backup into a cluster of any size. All files are verified first. Expired keys are "
            + "skipped, and all keys get higher versions than before. After a failure, run it again with --resume.");
        var options = new SettingOptions(
            command,
            [
                .. BackupSourceSettings.All, Match, Exclude, ExcludeFile, Merge, DryRun, Resume, Verify, WithUsers,
                WithPolicy, WithSettings, Jobs, .. ClientTls.OfCertificate,
            ]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            using var session = open(parsed);
            var asked = new RestoreOptions
            {
                Admin = session.Client.Root,
                From = BackupSourceSettings.LocationOf(values),
                Tls = ClientTls.Read(new SettingValues(options.Given(parsed), environment, file: null)),
                TemporaryDirectory = BackupSourceSettings.TemporaryDirectoryOf(values),
                Match = values.TryGet(Match, out var pattern) ? pattern : null,
                Exclusions = ExclusionsOf(options.GetAll(parsed, Exclude), options.GetAll(parsed, ExcludeFile)),
                IsDryRun = values.Get(DryRun),
                Jobs = values.Get(Jobs),
                Resumes = values.Get(Resume),
                AtText = options.Given(parsed).GetValueOrDefault("at")?.Trim(),
                WithSettings = values.Get(WithSettings),
                Merge = values.Get(Merge),
                Verify = values.Get(Verify),
                WithUsers = values.Get(WithUsers),
                WithPolicy = values.Get(WithPolicy),
            };
            var report = await LongCommand.RunAsync(
                parsed, session.AsJson, (progress, token) => new RestoreRun(asked, progress).RunAsync(token), stop);
            parsed.InvocationConfiguration.Output.WriteLine(session.AsJson
                ? JsonSerializer.Serialize(report, BackupJson.Default.RestoreReport)
                : Text(report, asked.Exclusions is not null));
            return ExitCode.Done;
        });
        return command;
    }

    private static KeyExclusions? ExclusionsOf(string[] patterns, string[] files) => patterns.Length + files.Length == 0
        ? null : new KeyExclusions(patterns, files.SelectMany(path => KeyListFile.Read(ExcludeFile.Name, path)));

    private static string Text(RestoreReport report, bool hasExclusions) =>
        (report.IsDryRun ? "would restore" : "restored")
        + $" {report.KeysWritten} keys of {report.Shards} shards from {report.Directory} "
        + $"({Quantity.Bytes(report.UserBytes)}); {report.KeysExpired} expired, {report.KeysReadBack} read back"
        + (report.KeysKept > 0 ? $", {report.KeysKept} existing keys kept" : "")
        + (hasExclusions ? $", {report.KeysExcluded} keys excluded" : "")
        + (report.ValuesCompared ? ", values and TTLs compared, " : ", ")
        + $"{Quantity.Seconds(report.Seconds)}, {Quantity.Bytes(report.UserBytes / report.Seconds)}/s";
}
