using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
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
    private const string UrlForm = "redis://[user[:password]@]host[:port][/database]";

    private static readonly Setting<string> From = SettingKinds.Path("from",
        $"RDB file, or a running server as {UrlForm}. Use rediss:// for TLS. For a Redis Cluster, give any node.");

    private static readonly Setting<string> SourcePasswordFile = SettingKinds.Path("source-password-file",
        "File that contains the password for the source.") with
    { DefaultWords = "the password in the URL" };

    private static readonly Setting<string> SourceCaFile = SettingKinds.Path("source-ca-file",
        "CA certificates (PEM) by which a rediss:// source is verified.") with
    { DefaultWords = "the system's trusted CAs" };

    private static readonly Setting<int> Database = Whole("database", "number", 0, (0, int.MaxValue),
        "Database to import, unless the URL names one.");

    private static readonly Setting<string> State = SettingKinds.Path("state",
        "Directory from which an interrupted import is resumed. It needs room for the snapshot of a server.") with
    { Default = new Parsed<string>("shardstore-import") };

    private static readonly Setting<bool> Follow = Flag("follow",
        "Keep applying the server's changes until interrupted.");

    private static readonly Setting<bool> Verify = Flag("verify",
        "Compare every value and TTL at the end. Nobody may write to the source or the cluster meanwhile.");

    private static readonly Setting<bool> DryRun = Flag("dry-run", "Only report what can and cannot be imported.");

    private static readonly Setting<bool> SkipUnsupported = Flag("skip-unsupported",
        "Leave out module data, other databases and oversized keys instead of refusing to import.");

    private static readonly Setting<bool> Merge = Flag("merge",
        "Import a file into a cluster that already contains keys. Keys of the same name are overwritten.");

    private static readonly Setting<bool> Restart = Flag("restart",
        "Instead of resuming the import of a server, delete all keys in the cluster and copy everything again.");

    public static Command Build(Func<string, string?> environment)
    {
        var verb = new Command("import",
            "Copy keys and functions from an RDB file, or from a running Redis, Valkey or Redis Cluster.");
        var options = new SettingOptions(verb,
        [
            From, CtlVerb.Admin, Follow, Verify, DryRun, SkipUnsupported, Merge, Restart, Database, State,
            SourcePasswordFile, SourceCaFile, .. ClientTls.OfCertificate,
        ]);
        verb.SetAction((parsed, stop) => LongCommand.RunAsync(parsed, asJson: false, (progress, token) =>
            RunAsync(new SettingValues(options.Given(parsed), environment, file: null), progress, token), stop));
        return verb;
    }

    private static async Task<int> RunAsync(SettingValues values, WorkProgress progress, CancellationToken stop)
    {
        var (admin, url) = (values.Get(CtlVerb.Admin), UrlOf(values.Get(From)));
        var options = Read(values, url);
        var servers = url is null ? null : await SourceServer.DiscoverAsync(
            new(url.IdnHost, url.Port < 0 ? 6379 : url.Port), AccessTo(url, values), options.Database, stop);
        var clusterId = await BackupRun.ClusterIdAsync(admin, stop);
        using var state = new ImportState(values.Get(State), clusterId, options.Database);
        await using var cluster = await RestoreTarget.ConnectAsync(admin, ClientTls.Read(values), progress, stop);
        var run = new ImportRun(options, new ImportTarget(cluster), state, progress);
        await using var live = servers is null ? null : new LiveImport(run, servers);
        await (live?.RunAsync(stop) ?? run.ImportFileAsync(values.Get(From), stop));
        return ExitCode.Done;
    }

    /// <summary>Returns null for a file. The error does not repeat the URL, which may contain a password.</summary>
    private static Uri? UrlOf(string text) => !text.Contains("://", StringComparison.Ordinal) ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url is { Scheme: "redis" or "rediss" or "valkey" or "valkeys", Host.Length: > 0, Query: "" }
            && uint.TryParse("0" + url.AbsolutePath.Trim('/'), out _) ? url
        : throw new UsageException($"--from: must be a file or a URL of the form {UrlForm}");

    private static ImportOptions Read(SettingValues values, Uri? url)
    {
        foreach (var flag in (Setting<bool>[])(url is null ? [Follow, Restart] : [Merge]))
        {
            if (values.Get(flag))
                throw new UsageException($"--{flag.Name} requires a {(url is null ? "server" : "file")} in --from");
        }
        if (values.Get(Follow) && values.Get(Verify))
            throw new UsageException("--verify cannot be combined with --follow; verify once the writers have stopped");
        return new ImportOptions
        {
            Database = uint.TryParse(url?.AbsolutePath.Trim('/'), out var named) ? named : (ulong)values.Get(Database),
            Merge = values.Get(Merge),
            SkipUnsupported = values.Get(SkipUnsupported),
            DryRun = values.Get(DryRun),
            Follow = values.Get(Follow),
            Restart = values.Get(Restart),
            Verify = values.Get(Verify),
        };
    }

    private static SourceAccess AccessTo(Uri url, SettingValues values)
    {
        var login = Array.ConvertAll(url.UserInfo.Split(':', 2), Uri.UnescapeDataString);
        var isSecure = url.Scheme is "rediss" or "valkeys";
        if (!isSecure && values.TryGet(SourceCaFile, out _))
            throw new UsageException(values.Refusal(SourceCaFile, "requires a rediss:// URL"));
        return new SourceAccess
        {
            User = login[0],
            Password = values.TryGet(SourcePasswordFile, out var file)
                ? File.ReadAllText(file).TrimEnd('\r', '\n') : login.ElementAtOrDefault(1),
            IsSecure = isSecure,
            Trust = values.TryGet(SourceCaFile, out var authorities) ? TrustIn(authorities) : null,
        };
    }

    private static X509ChainPolicy TrustIn(string path)
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        try
        {
            trust.CustomTrustStore.ImportFromPemFile(path);
            return trust;
        }
        catch (CryptographicException invalid)
        {
            throw new UsageException($"--source-ca-file '{path}': must contain PEM certificates: {invalid.Message}");
        }
    }
}
