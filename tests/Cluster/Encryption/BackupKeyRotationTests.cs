using System.Globalization;
using ShardStore.Cluster.Tests.BadInput;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Encryption;

[Trait("Category", Categories.Slow)]
public sealed class BackupKeyRotationTests : EncryptionScene
{
    [Fact]
    public async Task The_newest_key_of_a_continuous_backup_restores_every_time_and_earlier_keys_none()
    {
        string[] keys = [.. Enumerable.Range(0, 3).Select(number => WriteKeyFile($"key{number}", NewKey()))];
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Nodes = 1,
            Replicas = 1,
            Shards = 1,
            Loops = 1,
            HasStandalonePorts = true,
            More = ["--encryption-key-file", WriteKeyFile("master", NewKey())],
        });
        using var client = await cluster.ConnectStandaloneAsync();
        using var api = new AdminApi(cluster.AdminPorts);
        var repository = Path.Combine(cluster.Folder, "repository");
        await WriteMarksAsync(cluster, "a");
        await CtlAsync(cluster, "backup", "start", "--to", repository, "--key-file", keys[0]);
        var first = DateTimeOffset.FromUnixTimeMilliseconds((await api.BackupAsync()).Windows![^1].ToUnixMs);
        var snapshots = DirectoryState.Of(Path.Combine(repository, "snapshots"));

        foreach (var (round, key) in keys[1..].Index())
        {
            client.Call($"set round {round}");
            await CtlAsync(cluster, "backup", "start", "--key-file", key);
        }
        (await TryAsync("backup", "start", "--key-file", keys[0])).AssertRefused(1, "has been replaced", keys[2]);
        Assert.Single((await api.BackupAsync()).Windows!);
        await CtlAsync(cluster, "backup", "stop");

        Assert.Equal(snapshots, DirectoryState.Of(Path.Combine(repository, "snapshots")));
        Assert.Empty(FilesWithMarks(repository));
        (await TryAsync("backup", "verify", "--from", repository, "--key-file", keys[1]))
            .AssertRefused(1, "use the newest key");
        await CtlAsync(cluster, "backup", "verify", "--from", repository, "--key-file", keys[2]);
        Assert.Equal(":0", await RestoreAsync(first.ToString("O", CultureInfo.InvariantCulture), "exists round"));
        Assert.Equal("\"1\"", await RestoreAsync("latest", "get round"));

        Task<ToolResult> TryAsync(params string[] words) => Ctl.TryRunAsync(cluster.AdminPorts[0], words);

        async Task<string> RestoreAsync(string time, string read)
        {
            Assert.Equal("+OK", client.Call("flushall"));
            await CtlAsync(cluster, "restore", "--from", repository, "--key-file", keys[2], "--at", time);
            await AssertMarksAsync(cluster, "a");
            return client.Call(read);
        }
    }
}
