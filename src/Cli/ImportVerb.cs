using System.CommandLine;
using ShardStore.Cli.Access;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Ctl;
using ShardStore.Cli.Import;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli;

/// <summary>`import`: copies the data of Redis or Valkey into the cluster.</summary>
internal static class ImportVerb
{
    private static readonly Setting<int> Database = Whole("database", "number", 0, (0, int.MaxValue),
        "Import only this database, into database 0. The URL can also name one.") with
    { Default = null, DefaultWords = "all databases, under their own numbers" };

    private static readonly Setting<string> State = SettingKinds.Path("state",
        "Directory from which an interrupted import is resumed. It needs room for the snapshot of a server.") with
    { Default = new Parsed<string>("shardstore-import") };

    private static readonly Setting<bool> Follow = Flag("follow",
        "Keep applying the server's changes until interrupted.");

    private static readonly Setting<bool> Verify = Flag("verify",
        "Compare every value, TTL and function at the end. Nobody may write to the source or the cluster meanwhile.");

    private static readonly Setting<bool> DryRun = Flag("dry-run", "Only report what can and cannot be imported.");

    private static readonly Setting<bool> SkipUnsupported = Flag("skip-unsupported",
        "Leave out module data, excess databases, oversized keys and invalid functions instead of refusing to import.");

    private static readonly Setting<bool> Merge = Flag("merge",
        "Import a file into a cluster that already contains keys. Keys of the same name are overwritten.");

    private static readonly Setting<bool> Restart = Flag("restart",
        "Instead of resuming the import of a server, delete all keys in the cluster and copy everything again.");

    private static ServerUrlSettings Source => ServerUrlSettings.Source;

    public static Command Build(Func<string, string?> environment)
    {
        var verb = new Command("import",
            "Copy keys and functions from an RDB file, or from a running Redis, Valkey or Redis Cluster.");
        var options = new SettingOptions(verb,
        [
            Source.Location, CtlVerb.Admin, Follow, Verify, DryRun, SkipUnsupported, Merge, Restart, Database,
            State, .. Source.OfAccess, .. ClientTls.OfCertificate,
        ]);
        verb.SetAction((parsed, stop) => LongCommand.RunAsync(parsed, asJson: false, (progress, token) =>
            RunAsync(new SettingValues(options.Given(parsed), environment, file: null), progress, token), stop));
        return verb;
    }

    private static async Task<int> RunAsync(SettingValues values, WorkProgress progress, CancellationToken stop)
    {
        var (admin, url) = (values.Get(CtlVerb.Admin), Source.UrlOf(values));
        var options = Read(values, url);
        var servers = url is null ? null : await SourceServer.DiscoverAsync(
            ServerUrlSettings.AddressOf(url), Source.AccessTo(url, values), stop);
        var clusterId = await BackupRun.ClusterIdAsync(admin, stop);
        using var state = new ImportState(values.Get(State), clusterId, options.Database);
        await using var cluster = await RestoreTarget.ConnectAsync(admin, ClientTls.Read(values), progress, stop);
        await using var databases = new TargetDatabases(cluster);
        var run = new ImportRun(options with { Database = state.Database }, databases, state, progress);
        await using var live = servers is null ? null : new LiveImport(run, servers);
        await (live?.RunAsync(stop) ?? run.ImportFileAsync(values.Get(Source.Location), stop));
        return ExitCode.Done;
    }

    private static ImportOptions Read(SettingValues values, Uri? url)
    {
        foreach (var flag in (Setting<bool>[])(url is null ? [Follow, Restart] : [Merge]))
        {
            if (values.Get(flag))
                throw new UsageException($"--{flag.Name} requires a {(url is null ? "server" : "file")} in --from");
        }
        if (values.Get(Follow) && values.Get(Verify))
            throw new UsageException("--verify cannot be combined with --follow; verify once the writers have stopped");
        ulong? named = uint.TryParse(url?.AbsolutePath.Trim('/'), out var number) ? number : null;
        ulong? given = values.TryGet(Database, out var option) ? (ulong)option : null;
        if (named is not null && given is not null && named != given)
            throw new UsageException(values.Refusal(Database, $"the URL names database {named}; give only one"));
        return new ImportOptions
        {
            Admin = values.Get(CtlVerb.Admin),
            Database = named ?? given,
            Merge = values.Get(Merge),
            SkipUnsupported = values.Get(SkipUnsupported),
            DryRun = values.Get(DryRun),
            Follow = values.Get(Follow),
            Restart = values.Get(Restart),
            Verify = values.Get(Verify),
        };
    }
}
