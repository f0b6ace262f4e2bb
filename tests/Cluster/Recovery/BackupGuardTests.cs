using System.Formats.Tar;
using System.IO.Compression;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Recovery;

/// <summary>One node whose settings ask for an encrypted backup, as those of the Helm chart do.</summary>
[Trait("Category", Categories.Slow)]
public sealed class BackupGuardTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    private string Repository => Path.Combine(_folder, "repository");

    private string Key => Path.Combine(_folder, "own-key");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_backup_that_cannot_start_or_continue_is_an_alert_and_holds_no_wrong_data()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Nodes = 1,
            Replicas = 1,
            Shards = 1,
            Loops = 1,
            More = ["--backup-to", Repository, "--backup-key-file", Key],
        });
        using var api = new AdminApi(cluster.AdminPorts);
        await AwaitAlertAsync(api, "backupNotRunning", "cannot read the key file");
        Assert.Equal(1, (await CtlAsync(cluster, "backup", "status")).ExitCode);
        Assert.False(Directory.Exists(Repository));
        await File.WriteAllTextAsync(Key + ".new", new string('k', 44));
        File.Move(Key + ".new", Key);
        await api.AwaitBackupAsync();

        await UndoArchivedWritesAsync(cluster, api);

        await AwaitAlertAsync(api, "backupDiverged", "--to OTHER");
        Assert.Equal(1, (await CtlAsync(cluster, "backup", "status")).ExitCode);
        (await CtlAsync(cluster, "backup", "stop", "--yes")).AssertRefused(1, "are not archived");
        await AwaitAlertAsync(api, "backupNotRunning", "it has been stopped");
        (await CtlAsync(cluster, "backup", "verify", "--from", Repository, "--key-file", Key)).Checked();
        Assert.Equal("[\"undone\"]", await RestoreAsync(cluster, Repository, Key, "KEYS *"));
        await RestoreRelease13Async(cluster);
    }

    [Fact]
    public async Task A_copied_directory_continues_the_backup_only_after_an_operator_has_confirmed_that()
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Replicas = 1, Shards = 1, Loops = 1, More = ["--backup-to", Repository] });
        using var api = new AdminApi(cluster.AdminPorts);
        await api.AwaitBackupAsync();
        await cluster.StopAsync(0);
        Directory.Move(cluster.DirOf(0), cluster.DirOf(0) + ".original");
        (await ToolProcess.RunAsync("cp", "-a", cluster.DirOf(0) + ".original", cluster.DirOf(0))).Checked();
        var objects = Directory.GetFiles(Repository, "*", SearchOption.AllDirectories).Order();
        await WriteAsync(cluster, "copy", count: 1);

        var status = "";
        await Waiting.UntilAsync(
            async () => (status = (await CtlAsync(cluster, "backup", "status")).Output.ReplaceLineEndings(" "))
                .Contains("was copied or moved", StringComparison.Ordinal),
            LiveCluster.ReadyTimeout, () => status);
        Assert.Equal(objects, Directory.GetFiles(Repository, "*", SearchOption.AllDirectories).Order());

        await CtlAsync(cluster, "backup", "stop", "--yes");
        (await CtlAsync(cluster, "backup", "start", "--to", Repository)).Checked();
        await api.AwaitBackupAsync();
    }

    private static Task<ToolResult> CtlAsync(LiveCluster cluster, params string[] words) =>
        Ctl.TryRunAsync(cluster.AdminPorts[0], words);

    private static async Task AwaitAlertAsync(AdminApi api, string kind, string text)
    {
        IReadOnlyList<AlertView> alerts = [];
        await Waiting.UntilAsync(
            async () => (alerts = await api.AlertsAsync())
                .Any(alert => alert.Kind == kind && alert.Text.Contains(text, StringComparison.Ordinal)),
            LiveCluster.ReadyTimeout, () => string.Join('\n', alerts));
    }

    private static async Task WriteAsync(LiveCluster cluster, string key, int count)
    {
        cluster.Start(0);
        await cluster.WaitReadyAsync();
        using var client = await cluster.ConnectAsync();
        for (var write = 0; write < count; write++)
            Assert.Equal("+OK", client.Call($"SET {key} {write}"));
    }

    /// <summary>The new log reaches the archived index in the same term, and passes it while the repository is
    /// away.</summary>
    private async Task UndoArchivedWritesAsync(LiveCluster cluster, AdminApi api)
    {
        var copy = cluster.DirOf(0) + ".copy";
        await cluster.StopAsync(0);
        (await ToolProcess.RunAsync("cp", "-a", cluster.DirOf(0), copy)).Checked();
        await WriteAsync(cluster, "undone", count: 5);
        await api.AwaitBackupAsync();
        await cluster.StopAsync(0);
        Directory.Delete(cluster.DirOf(0), recursive: true);
        Directory.Move(copy, cluster.DirOf(0));
        Directory.Move(Repository, Repository + ".away");
        await WriteAsync(cluster, "new", count: 20);
        Directory.Move(Repository + ".away", Repository);
    }

    private async Task RestoreRelease13Async(LiveCluster cluster)
    {
        var path = Path.Combine(DocPages.Root, "tests", "Cli.Tests", "Upgrade", "repositories-1.3.0.tar.gz");
        await using var archive = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(archive, _folder, overwriteFiles: false);
        var (from, key) = (Path.Combine(_folder, "encrypted"), Path.Combine(_folder, "key"));
        string[] reads = ["DBSIZE", "GET secret", "GET after:20", "EXISTS after:1", "LLEN list"];
        Assert.Equal(":44 \"text\" \"value-20\" :0 :3", await RestoreAsync(cluster, from, key, reads));
    }

    private async Task<string> RestoreAsync(LiveCluster cluster, string from, string key, params string[] commands)
    {
        using var client = await cluster.ConnectAsync();
        Assert.Equal("+OK", client.Call("FLUSHALL"));
        (await CtlAsync(cluster, "restore", "--from", from, "--key-file", key, "--temp", _folder)).Checked();
        return string.Join(' ', client.Pipeline(commands));
    }
}
