using System.Text.RegularExpressions;
using ShardStore.Cli.Backup;
using ShardStore.Node.Control.Archive;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Recovery;

/// <summary>An encrypted repository in a directory, from a cluster that was flushed by accident, and a second
/// cluster.</summary>
public sealed class FlushedCluster : IAsyncLifetime
{
    internal LiveCluster Source { get; private set; } = null!;

    internal LiveCluster Target { get; private set; } = null!;

    internal BackupLocation Before { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var shape = new ClusterShape { Nodes = 1, Replicas = 1, Shards = 2, HasStandalonePorts = true };
        Source = await LiveCluster.StartAsync(shape);
        var (path, key) = (Path.Combine(Source.Folder, "repository"), Path.Combine(Source.Folder, "key"));
        await File.WriteAllTextAsync(key, new string('k', 44) + "\n");
        using var client = await Source.ConnectStandaloneAsync();
        client.Pipeline("SET cart:old secret-text", "CONFIG SET maxmemory 1gb", "ACL SETUSER ann on >pw +get");
        await Ctl.RunAsync(Source.AdminPorts[0], "backup", "start", "--to", path, "--key-file", key);
        client.Pipeline(
            "SET cart:new secret-text EX 3600", "HSET cart:hash a 1", "SETRANGE cart:long 17000000 x", "SET other 1",
            "SELECT 3", "SET cart:third 3", "SELECT 0");
        client.Call([.. "RPUSH"u8], [.. "cart:list"u8], [1], new byte[1_200_000], [3]);
        Target = await LiveCluster.StartAsync(shape with { Shards = 3 });
        Before = new BackupLocation(path, key, BankLoad.NowMs);
        Assert.Contains("is running", await Ctl.RunAsync(Source.AdminPorts[0], "backup", "status"));
        client.Pipeline("FLUSHALL", "SET cart:old changed");
        Assert.Contains("has stopped", await Ctl.RunAsync(Source.AdminPorts[0], "backup", "stop"));
    }

    public async ValueTask DisposeAsync()
    {
        await Source.DisposeAsync();
        await Target.DisposeAsync();
    }
}

[Trait("Category", Categories.Slow)]
public sealed class RepositoryTests(FlushedCluster clusters) : IClassFixture<FlushedCluster>
{
    private BackupLocation Before => clusters.Before;

    [Fact]
    public async Task A_restore_that_failed_is_resumed_and_brings_settings_users_and_higher_versions()
    {
        using var source = await clusters.Source.ConnectStandaloneAsync();
        using var target = await clusters.Target.ConnectStandaloneAsync();
        (await RestoreAsync(clusters.Target, "--resume")).AssertRefused(1, "no record of an unfinished restore");
        target.Call("ACL SETUSER default -append");
        (await RestoreAsync(clusters.Target, "--verify")).AssertRefused(1, "NOPERM");
        target.Call("ACL SETUSER default +append");

        (await RestoreAsync(clusters.Target, "--resume", "--verify", "--with-users", "--with-settings")).Checked();

        Assert.Equal(
            [":6", "\"secret-text\"", ":17000001", ":3"],
            target.Pipeline("DBSIZE", "GET cart:old", "STRLEN cart:long", "LLEN cart:list"));
        Assert.Contains("1073741824", target.Call("CONFIG GET maxmemory"));
        Assert.Contains("ann", target.Call("ACL USERS"));
        Assert.True(VersionOf(target, "cart:old") > VersionOf(source, "cart:old") + (1L << 36));
    }

    [Fact]
    public async Task A_pattern_restores_keys_into_the_live_cluster_and_replaces_them_only_when_asked()
    {
        using var client = await clusters.Source.ConnectStandaloneAsync();
        var dry = await RestoreAsync(clusters.Source, "--match", "cart:*", "--dry-run");
        Assert.Matches("would restore 5 keys.*1 existing keys kept", dry.Checked());
        dry = await RestoreAsync(clusters.Source, "--match", "cart:*", "--exclude", "*:l*", "--dry-run");
        Assert.Matches("would restore 3 keys.* 2 keys excluded", dry.Checked());
        Assert.Equal(":1", client.Call("DBSIZE"));

        (await RestoreAsync(clusters.Source, "--match", "cart:*", "--verify")).Checked();
        Assert.Equal(
            [":5", "\"changed\"", ":17000001", ":4", "\"1\""],
            client.Pipeline("DBSIZE", "GET cart:old", "STRLEN cart:long", "RPUSH cart:list d", "HGET cart:hash a"));

        (await RestoreAsync(clusters.Source, "--match", "cart:[lo][il]*", "--merge")).Checked();
        Assert.Equal(
            [":5", "\"secret-text\"", ":3", "+OK", "\"3\""],
            client.Pipeline("DBSIZE", "GET cart:old", "LLEN cart:list", "SELECT 3", "GET cart:third"));
    }

    [Fact]
    public async Task Every_missing_truncated_altered_or_exchanged_object_is_reported_by_name()
    {
        // Only a standby reads the load history.
        var files = Directory.GetFiles(Before.Path, "*", SearchOption.AllDirectories)
            .Except(Directory.GetFiles(Path.Combine(Before.Path, Repository.Load))).ToArray();
        Assert.Equal((7, 1), ((await VerifyAsync(Before)).Keys, (await VerifyAsync(Before with { AtMs = null })).Keys));
        foreach (var file in files)
        {
            var intact = await File.ReadAllBytesAsync(file);
            Assert.True(intact.AsSpan().IndexOf("secret-text"u8) < 0);
            var other = await File.ReadAllBytesAsync(files.First(each => each != file));
            foreach (var bytes in new[] { null, [], intact[..^1], [.. intact[..^1], (byte)~intact[^1]], other })
            {
                File.Delete(file);
                if (bytes is not null)
                    await File.WriteAllBytesAsync(file, bytes);
                var failure = await Record.ExceptionAsync(() => VerifyAsync(Before with { AtMs = null }));
                await File.WriteAllBytesAsync(file, intact);
                Assert.Contains(file, failure?.Message);
            }
        }
    }

    [Fact]
    public async Task A_restore_with_a_missing_segment_changes_nothing()
    {
        using var client = await clusters.Target.ConnectStandaloneAsync();
        var keys = client.Call("DBSIZE");
        var segment = Directory.GetFiles(Path.Combine(Before.Path, "log")).MaxBy(file => new FileInfo(file).Length)!;
        File.Move(segment, segment + ".moved");
        var result = await RestoreAsync(clusters.Target, "--merge");
        File.Move(segment + ".moved", segment);

        result.AssertRefused(1, segment, "is missing");
        Assert.Equal(keys, client.Call("DBSIZE"));
    }

    [Fact]
    public async Task A_wrong_key_a_wrong_time_and_another_cluster_are_rejected()
    {
        var key = Path.Combine(clusters.Source.Folder, "other-key");
        await File.WriteAllTextAsync(key, new string('x', 44));
        await AssertFailsAsync(Before with { KeyFile = key }, "with a different key");
        await AssertFailsAsync(Before with { KeyFile = null }, "is encrypted");
        await AssertFailsAsync(Before with { AtMs = Before.AtMs - 3_600_000 }, "--at accepts the times from");
        await AssertFailsAsync(Before with { AtMs = Before.AtMs + 3_600_000 }, "--at accepts the times from");
        (await CtlAsync(clusters.Target, "backup", "start", "--to", Before.Path))
            .AssertRefused(1, "use another directory");

        async Task AssertFailsAsync(BackupLocation from, string text) =>
            Assert.Contains(text, (await Assert.ThrowsAnyAsync<IOException>(() => VerifyAsync(from))).Message);
    }

    [Fact]
    public async Task A_single_backup_keeps_the_settings()
    {
        var folder = Path.Combine(clusters.Source.Folder, "single");
        await Ctl.RunAsync(clusters.Source.AdminPorts[0], "backup", "--to", folder);
        var manifest = BackupFolder.OpenToRead(folder);

        Assert.Equal("1gb", BackupMetadata.Read(folder, manifest)!.Settings!["maxmemory"]);
        Assert.Equal(2, (await VerifyAsync(new BackupLocation(folder, null, null))).Shards);
    }

    internal static long VersionOf(RespClient client, string key) =>
        long.Parse(Regex.Match(client.Call($"SHARDSTORE.GETV {key}"), @":(\d+)").Groups[1].Value);

    private Task<VerificationReport> VerifyAsync(BackupLocation from) => BackupVerification.RunAsync(
        from, clusters.Source.Folder, new WorkProgress(TextWriter.Null, false, true), CancellationToken.None);

    private Task<ToolResult> RestoreAsync(LiveCluster into, params string[] words) => CtlAsync(into,
        ["restore", "--from", Before.Path, "--at", RestoreWindow.Format(Before.AtMs!.Value), "--temp", into.Folder,
            .. words]);

    private Task<ToolResult> CtlAsync(LiveCluster cluster, params string[] words) =>
        Ctl.TryRunAsync(cluster.AdminPorts[0], [.. words, "--key-file", Before.KeyFile!]);
}
