using ShardStore.Cluster.Tests.BadInput;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Encryption;

[Trait("Category", Categories.Slow)]
public sealed class EncryptionTests : EncryptionScene
{
    private static readonly ClusterShape s_oneNode =
        new() { Nodes = 1, Replicas = 1, Shards = 1, Loops = 1, CheckpointMb = 1, HasStandalonePorts = true };

    private readonly string _key = NewKey();
    private string[] _options = [];

    [Theory]
    [InlineData("dotnext")]
    [SoakRow("builtin")]
    public async Task A_cluster_is_encrypted_node_by_node_and_then_writes_no_mark(string controlPlane)
    {
        var options = new string[][] { [], [], [] };
        await using var cluster = await LiveCluster.StartAsync(s_oneNode with
        {
            Nodes = 3,
            Replicas = 2,
            More = ["--control-plane", controlPlane],
            MoreOf = node => options[node],
        });
        await CtlAsync(cluster, "changes", "create", "all", "--values");
        await WriteMarksAsync(cluster, "before");
        Assert.Contains("0 of 3 nodes", await CtlAsync(cluster, "encryption"));
        for (var node = 0; node < cluster.Count; node++)
        {
            await cluster.StopAsync(node);
            Assert.NotEmpty(FilesWithMarks(cluster.DirOf(node)));
            options[node] = ["--encryption-key-file", WriteKeyFile("key", _key)];
            cluster.Start(node);
            await cluster.WaitReadyAsync();
            await WriteMarksAsync(cluster, $"during{node}");
        }
        await AwaitKeyAsync(cluster, _key);

        await MoveAndSplitAsync(cluster);
        await WriteMarksAsync(cluster, "after");
        using (var client = await cluster.ConnectStandaloneAsync())
            Assert.Contains("an RDB file would be plaintext", client.Call("save"));
        var backup = Path.Combine(cluster.Folder, "backup");
        await CtlAsync(cluster, "backup", "--to", backup, "--key-file", WriteKeyFile("backup-key", NewKey()));
        await StopAllAsync(cluster);

        Assert.Empty(FilesWithMarks(backup));
        for (var node = 0; node < cluster.Count; node++)
        {
            AssertEncrypted(cluster.DirOf(node));
            cluster.Start(node);
        }
        await cluster.WaitReadyAsync();
        foreach (var round in (string[])["before", "during0", "during1", "during2", "after"])
            await AssertMarksAsync(cluster, round);
        using var api = new AdminApi(cluster.AdminPorts);
        Assert.DoesNotContain(await api.EventsAsync(), entry => entry.Kind == "damage");
    }

    [Fact]
    public async Task The_master_key_is_rotated_while_the_node_runs_and_no_other_key_starts_it()
    {
        var (path, second, third) = (WriteKeyFile("key", _key), NewKey(), NewKey());
        _options = ["--encryption-key-file", path];
        await using var cluster = await LiveCluster.StartAsync(s_oneNode with { MoreOf = _ => _options });
        await WriteMarksAsync(cluster, "a");

        WriteKeyFile("key", second[..20]);
        await Waiting.UntilAsync(
            async () => (await CtlAsync(cluster, "encryption")).Contains("line 1"), Patience, cluster.Errors);
        WriteKeyFile("key", second, _key);
        await AwaitKeyAsync(cluster, second);
        await cluster.KillAsync(0);

        var (identity, files) = (Path.Combine(cluster.DirOf(0), "identity"), DirectoryState.Of(cluster.DirOf(0)));
        await AssertRefusedAsync([], "no key was given");
        await AssertRefusedAsync(["--encryption-key-file", WriteKeyFile("key", _key)], $"{path} has only key");
        await AssertRefusedAsync(["--encryption-key-file", path + ".lost"], $"cannot read the key file {path}.lost");
        await AssertRefusedAsync(["--encryption-key-command", $"echo {second}; exit 3"], "exited with code 3");

        _options = ["--encryption-key-command", $"cat {WriteKeyFile("key", third, second)}"];
        cluster.Start(0);
        await cluster.WaitReadyAsync();
        await AwaitKeyAsync(cluster, third);
        await AssertMarksAsync(cluster, "a");

        async Task AssertRefusedAsync(string[] options, string reason)
        {
            _options = options;
            (await InProcessCommand.RunAsync(cluster.ArgumentsOf(0))).AssertRefused(1, identity, IdOf(second), reason);
            Assert.Equal(files, DirectoryState.Of(cluster.DirOf(0)));
        }
    }

    [Fact]
    public async Task A_command_that_prints_a_new_key_every_time_is_rejected()
    {
        _options = ["--encryption-key-command", "head -c 32 /dev/urandom | base64"];
        await using var cluster = await LiveCluster.BeginAsync(s_oneNode with { More = _options });
        var (code, errors) = await cluster.WaitEndAsync(0, Patience);
        Assert.Equal((1, true), (code, errors.Contains("printed different keys")));
    }

    [Fact]
    public async Task An_encrypted_backup_needs_its_key_and_is_updated_and_restored()
    {
        await using var cluster = await LiveCluster.StartAsync(s_oneNode);
        var (backup, key) = (Path.Combine(cluster.Folder, "backup"), WriteKeyFile("key", _key));
        await WriteMarksAsync(cluster, "a");
        using var client = await cluster.ConnectStandaloneAsync();
        client.Call("set"u8.ToArray(), "noise"u8.ToArray(), Random.Shared.GetItems<byte>("0123456789"u8, 900_000));
        await CtlAsync(cluster, "backup", "--to", backup, "--key-file", key);
        Assert.Contains("1 shards kept", await CtlAsync(cluster, "backup", "--to", backup, "--key-file", key));
        Assert.Empty(FilesWithMarks(backup));

        var files = DirectoryState.Of(backup);
        (await TryAsync("backup", "--to", backup)).AssertRefused(1, "is encrypted with key", "--key-file");
        (await TryAsync("restore", "--from", backup, "--key-file", WriteKeyFile("other", NewKey())))
            .AssertRefused(1, "backup.json", "--key-file has key");
        Assert.Equal(files, DirectoryState.Of(backup));
        client.Pipeline("flushall", "function flush", $"acl deluser {Mark}:a");
        await CtlAsync(cluster, "restore", "--from", backup, "--key-file", key, "--with-users", "--verify");
        await AssertMarksAsync(cluster, "a");

        var shard = Directory.GetFiles(backup, "*.ssb").Single();
        FileDamage.FlipBit(shard, 300_000);
        (await TryAsync("backup", "verify", "--from", backup, "--key-file", key))
            .AssertRefused(1, shard, "authentication tag");

        Task<ToolResult> TryAsync(params string[] words) => Ctl.TryRunAsync(cluster.AdminPorts[0], words);
    }
}
