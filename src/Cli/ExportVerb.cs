using System.CommandLine;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Ctl;
using ShardStore.Cli.Import;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Storage.Files;

namespace ShardStore.Cli;

/// <summary>`export`: writes the cluster's data as an RDB file.</summary>
internal static class ExportVerb
{
    private static readonly Setting<string> To = SettingKinds.Path("to",
        "RDB file to create. Its directory also needs room for a temporary backup.");

    private static readonly Setting<bool> DropFieldTtls = SettingKinds.Flag("drop-field-ttls",
        "Leave out the TTLs of hash fields, so that Valkey before 9.0 and Redis before 7.4 can load the file.");

    private static readonly Setting<bool> SkipUnsupported = SettingKinds.Flag("skip-unsupported",
        "Exit with code 0 even if Bloom filters had to be left out.");

    private static readonly Setting<RdbFormat> Format = SettingKinds.Choice("format", RdbFormat.Redis,
        "Server that will load the file. It matters for the TTLs of hash fields and for Bloom filters.");

    public static Command Build(Func<string, string?> environment)
    {
        var verb = new Command("export", "Write the keys and functions of a running cluster to an RDB file for Redis "
            + "or Valkey. All shards are captured at the same instant.");
        var options = new SettingOptions(verb, [To, CtlVerb.Admin, Format, DropFieldTtls, SkipUnsupported]);
        verb.SetAction((parsed, stop) => LongCommand.RunAsync(parsed, asJson: false, (progress, token) =>
            RunAsync(new SettingValues(options.Given(parsed), environment, file: null), progress, token), stop));
        return verb;
    }

    private static async Task<int> RunAsync(SettingValues values, WorkProgress progress, CancellationToken stop)
    {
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
