using System.CommandLine;
using ShardStore.Cli.Access;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Ctl;
using ShardStore.Cli.Export;
using ShardStore.Cli.Import;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Storage.Files;

namespace ShardStore.Cli;

/// <summary>`export`: copies the cluster's data to an RDB file or to another server.</summary>
internal static class ExportVerb
{
    private static readonly Setting<bool> DropFieldTtls = SettingKinds.Flag("drop-field-ttls",
        "Leave out the TTLs of hash fields, so that Valkey before 9.0 and Redis before 7.4 can load the file.");

    private static readonly Setting<bool> SkipUnsupported = SettingKinds.Flag("skip-unsupported",
        "Exit with code 0 even if Bloom filters had to be left out of a file, or a server has rejected values.");

    private static readonly Setting<RdbFormat> Format = SettingKinds.Choice("format", RdbFormat.Redis,
        "Server that will load the file. It matters for the TTLs of hash fields and for Bloom filters.");

    private static readonly Setting<bool> Follow = SettingKinds.Flag("follow",
        "Keep the server up to date until interrupted.");

    private static readonly Setting<bool> Verify = SettingKinds.Flag("verify",
        "Compare every value, TTL and function at the end. Nobody may write to the cluster or the server meanwhile.");

    private static readonly Setting<bool> Restart = SettingKinds.Flag("restart",
        "Make the server equal to the cluster again, even if that discards what other clients have written there.");

    private static readonly Setting<string> State = SettingKinds.Path("state",
        "Directory from which an interrupted export to a server is resumed.") with
    { Default = new Parsed<string>("shardstore-export") };

    private static ServerUrlSettings Target => ServerUrlSettings.Target;

    private static Setting<string> To => Target.Location;

    public static Command Build(Func<string, string?> environment)
    {
        var verb = new Command("export", "Copy the keys and functions of a running cluster to an RDB file, for which "
            + "all shards are captured at the same instant, or to a running Redis, Valkey or ShardStore.");
        var options = new SettingOptions(verb,
        [
            To, CtlVerb.Admin, Format, DropFieldTtls, SkipUnsupported, Follow, Verify, Restart, State,
            .. Target.OfAccess, .. ClientTls.OfCertificate,
        ]);
        verb.SetAction((parsed, stop) => LongCommand.RunAsync(parsed, asJson: false, (progress, token) =>
        {
            var values = new SettingValues(options.Given(parsed), environment, file: null);
            return Target.UrlOf(values) is { } url
                ? ExportToServerAsync(url, values, progress, token) : ExportToFileAsync(values, progress, token);
        }, stop));
        return verb;
    }

    private static async Task<int> ExportToServerAsync(
        Uri url, SettingValues values, WorkProgress progress, CancellationToken stop)
    {
        if (values.Get(Follow) && values.Get(Verify))
            throw new UsageException("--verify cannot be combined with --follow; verify once the writers have stopped");
        if (url.AbsolutePath.Trim('/') is not ("" or "0"))
            throw new UsageException("--to: must not name a database, because each one keeps its number");
        var options = new ExportOptions(
            values.Get(CtlVerb.Admin), ServerUrlSettings.AddressOf(url), Target.AccessTo(url, values))
        {
            Follow = values.Get(Follow),
            Verify = values.Get(Verify),
            Restart = values.Get(Restart),
            SkipUnsupported = values.Get(SkipUnsupported),
            DropFieldTtls = values.Get(DropFieldTtls),
            Format = values.Get(Format) == RdbFormat.Valkey ? RdbFormat.Valkey : null,
        };
        var clusterId = await BackupRun.ClusterIdAsync(options.Admin, stop);
        using var state = new ExportState(values.Get(State), clusterId, $"{options.Target}");
        await using var cluster = await RestoreTarget.ConnectAsync(
            options.Admin, ClientTls.Read(values), progress, stop);
        await using var databases = new TargetDatabases(cluster);
        using var export = new LiveExport(options, databases, state, progress);
        await export.RunAsync(stop);
        return ExitCode.Done;
    }

    private static async Task<int> ExportToFileAsync(
        SettingValues values, WorkProgress progress, CancellationToken stop)
    {
        if (Array.Find([Follow, Verify, Restart], values.Get) is { } flag)
            throw new UsageException($"--{flag.Name} requires a server in --to");
        var (path, format) = (Path.GetFullPath(values.Get(To)), values.Get(Format));
        if (Path.Exists(path))
            throw new UsageException(values.Refusal(To, "already exists; give the name of a new file"));
        var temporary = Directory.CreateDirectory($"{path}.{Guid.NewGuid():N}.tmp").FullName;
        try
        {
            var backup = new BackupOptions { Admin = values.Get(CtlVerb.Admin), Directory = temporary };
            await new BackupRun(backup, progress).RunAsync(stop);
            await using var file = File.Create(Path.Combine(temporary, "export.rdb"), 1 << 20);
            var export = new RdbExport(file, format, values.Get(DropFieldTtls), progress);
            await export.WriteAsync(temporary, stop);
            file.Flush(flushToDisk: true);
            File.Move(file.Name, path);
            progress.Say($"exported {export.KeyCount} keys to {path} ({Quantity.Bytes(file.Length)}); it requires "
                + (!export.HasFieldTtls ? "Valkey or Redis 7.0 or later"
                    : format == RdbFormat.Valkey ? "Valkey 9.0 or later, because of field TTLs"
                    : "Redis 7.4 or later, because of field TTLs (for Valkey, use --format valkey)"));
            if (export.NeedsModules)
                progress.Say("the file contains JSON documents or Bloom filters, so the server needs those modules");
            return export.FiltersLeftOut == 0 || values.Get(SkipUnsupported) ? ExitCode.Done
                : throw new BackupException($"{path}: was written without {export.FiltersLeftOut} of the Bloom "
                    + "filters; use --skip-unsupported to accept that");
        }
        finally
        {
            DiskFileSystem.Instance.DeleteDirectory(temporary);
        }
    }
}
