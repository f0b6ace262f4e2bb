using System.Net;
using ShardStore.Cli.Access;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Node;
using ShardStore.Storage.Files;
using ShardStore.Storage.Identity;

namespace ShardStore.Cli;

/// <summary>The --dir of `redis-server`, which may hold other files, such as the data of the Redis that it replaces.
/// A node deletes what it does not know in its own directory, so it then gets a subdirectory.</summary>
/// <param name="root">The directory.</param>
/// <param name="dumpName">The RDB file that Redis would load.</param>
/// <param name="isAppendOnly">Redis would load its append-only files instead.</param>
internal sealed class RedisDirectory(string root, string dumpName, bool isAppendOnly)
{
    private const string NodeName = "shardstore-data";

    /// <summary>A node's directory stays one even if it has lost its identity, so that the node reports that.</summary>
    private static readonly string[] s_signsOfNode = ["identity", "shards", "order"];

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private string DumpPath => Path.Combine(root, dumpName);

    /// <summary>Exists from before the node's first start until the whole file has been loaded.</summary>
    private string LoadingPath => Path.Combine(root, "shardstore-loading");

    public async Task<int> RunNodeAsync(IHosts hosts, NodeOptions options, TextWriter output, CancellationToken stop)
    {
        string[] names = Directory.Exists(root)
            ? [.. new DirectoryInfo(root).EnumerateFileSystemInfos().Select(entry => entry.Name)] : [];
        if (names.Intersect(s_signsOfNode).Any() || names.All(NodeDirectory.IsHarmless))
            return await hosts.RunNodeAsync(options, stop);
        options = options with { Dir = Path.Combine(root, NodeName) };
        if (!File.Exists(Path.Combine(options.Dir, s_signsOfNode[0])) || Directory.Exists(LoadingPath))
        {
            if (isAppendOnly && RdbEnvelope.HoldsAppendOnlyFiles(root))
            {
                throw new BackupException($"{root}: contains append-only files of Redis, which cannot be loaded; start "
                    + $"Redis on them once, run SAVE, and move them away, so that {dumpName} is loaded instead");
            }
            if (File.Exists(DumpPath))
                await LoadAsync(hosts, options, new WorkProgress(output, isTerminal: false, isSilent: false), stop);
            if (Directory.Exists(LoadingPath))
                DiskFileSystem.Instance.DeleteDirectory(LoadingPath);
            // Loading the file again would overwrite what clients write from now on.
            DiskFileSystem.Instance.SyncDirectory(root);
        }
        return await hosts.RunNodeAsync(options, stop);
    }

    private static async Task<RestoreTarget> ConnectAsync(NodeOptions options, CancellationToken stop)
    {
        var address = options.Listen.Address is var own && own.Equals(IPAddress.Any) ? IPAddress.Loopback
            : own.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : own;
        var login = options.Access.Password is { } password ? new ClientLogin("default", password) : null;
        while (true)
        {
            try
            {
                return await RestoreTarget.ConnectAsync(
                    [$"{new IPEndPoint(address, options.Listen.Port)}"], tls: null, login, stop);
            }
            catch (ClientException starting) when (starting.ErrorCode is null
                && starting.InnerException is not ClientException { Kind: ClientErrorKind.Refused })
            {
                await Task.Delay(s_pause, stop);
            }
        }
    }

    /// <summary>Runs the node without its standalone port, so that no client sees a part of the data.</summary>
    private async Task LoadAsync(IHosts hosts, NodeOptions options, WorkProgress progress, CancellationToken stop)
    {
        const string remedy = "move the file away to start without it, and use `shardstore import`";
        if (options is not { Join.Count: <= 1, Enter: null, Tls.IsUsed: false }
            or not { Access: { PasswordFile: null, UsersFile: null } })
        {
            throw new BackupException(
                $"{DumpPath}: is loaded only by a single node without TLS or files of users; {remedy}");
        }
        progress.Say($"loading {DumpPath}, which is not read again");
        Directory.CreateDirectory(LoadingPath);
        DiskFileSystem.Instance.SyncDirectory(root);
        using var life = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var node = hosts.RunNodeAsync(options with { StandaloneListen = null, RedisServer = null }, life.Token);
        var import = ImportAsync(options, progress, life.Token);
        await Task.WhenAny(node, import);
        await life.CancelAsync();
        await import.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await node;
        try
        {
            await import;
        }
        catch (Exception failure) when (failure is BackupException or ClientException)
        {
            throw new BackupException($"could not load {DumpPath} ({failure.Message}); {remedy}", failure);
        }
    }

    private async Task ImportAsync(NodeOptions options, WorkProgress progress, CancellationToken stop)
    {
        await using var cluster = await ConnectAsync(options, stop);
        await using var databases = new TargetDatabases(cluster);
        using var state = new ImportState(LoadingPath, options.Id, database: null);
        var run = new ImportRun(new ImportOptions { Merge = true }, databases, state, progress);
        await run.ImportFileAsync(DumpPath, stop);
    }
}
