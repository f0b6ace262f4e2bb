using ShardStore.Cluster.Tests.BadInput;
using ShardStore.Cluster.Tests.Recovery;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Encryption;

[Trait("Category", Categories.Slow)]
public sealed class PurgeTests : EncryptionScene
{
    private static readonly ClusterShape s_oneNode =
        new() { Nodes = 1, Replicas = 1, Shards = 1, Loops = 1, HasStandalonePorts = true };

    [Theory]
    [InlineData("dotnext")]
    [InlineData("builtin")]
    public async Task No_file_has_a_mark_after_everything_was_deleted_and_purged(string controlPlane)
    {
        await using var cluster = await LiveCluster.StartAsync(s_oneNode with
        {
            Nodes = 3,
            Replicas = 2,
            Loops = 2,
            More = ["--control-plane", controlPlane, "--backup-to", Path.Combine(Secrets, "repository")],
        });
        using var api = new AdminApi(cluster.AdminPorts);
        await api.AwaitBackupAsync();
        await CtlAsync(cluster, "changes", "create", "all", "--values", "--match", $"{Mark[0]}*");
        await WriteMarksAsync(cluster, "a");
        await MoveAndSplitAsync(cluster);
        await CtlAsync(cluster, "backup", "--to", Path.Combine(Secrets, "backup"));
        await using var bank = new BankLoad(cluster.StandalonePorts);
        await CtlAsync(cluster, "changes", "delete", "all");
        await DeleteMarksAsync(cluster, "a");

        Assert.Contains("Purged n1, n2, n3.", await CtlAsync(cluster, "purge"));

        await bank.DisposeAsync();
        var windows = (await api.BackupAsync()).Windows;
        await StopAllAsync(cluster);
        for (var node = 0; node < cluster.Count; node++)
        {
            Assert.Empty(FilesWithMarks(cluster.DirOf(node)));
            cluster.Start(node);
        }
        await cluster.WaitReadyAsync();
        using var client = await cluster.ConnectStandaloneAsync();
        bank.Check(client, includesBeforeMs: long.MaxValue, excludesAfterMs: long.MaxValue);
        Safety.Equal("\"later\"", client.Call("get overwritten"), "a value that was not deleted");
        Assert.Single(windows!);
        Assert.DoesNotContain(await api.EventsAsync(), entry => entry.Kind == "damage");
    }

    [Fact]
    public async Task A_purge_names_a_node_that_is_down_and_an_RDB_file_and_can_be_repeated()
    {
        await using var cluster = await LiveCluster.StartAsync(s_oneNode with { Nodes = 3, Replicas = 3 });
        await WriteMarksAsync(cluster, "a");
        using (var client = await cluster.ConnectStandaloneAsync())
            Assert.Equal("+OK", client.Call("save"));
        await cluster.StopAsync(2);
        await DeleteMarksAsync(cluster, "a");
        var dump = Path.Combine(cluster.DirOf(0), "dump.rdb");

        var first = await Ctl.TryRunAsync(cluster.AdminPorts[0], "purge");

        Assert.Equal(1, first.ExitCode);
        Assert.Contains("n3 could not be reached", first.Output);
        Assert.Contains(dump, first.Output.ReplaceLineEndings(""));
        File.Delete(dump);
        cluster.Start(2);
        await CtlAsync(cluster, "purge");
        await StopAllAsync(cluster);
        for (var node = 0; node < cluster.Count; node++)
            Assert.Empty(FilesWithMarks(cluster.DirOf(node)));
    }

    [Fact]
    public async Task A_standby_is_purged_after_its_primary_and_can_be_promoted()
    {
        var repository = Path.Combine(Secrets, "repository");
        await using var primary = await LiveCluster.StartAsync(s_oneNode with { More = ["--backup-to", repository] });
        using var api = new AdminApi(primary.AdminPorts);
        await WriteMarksAsync(primary, "a");
        await api.AwaitBackupAsync();
        await using var standby = await LiveCluster.BeginAsync(s_oneNode with { More = ["--standby-of", repository] });
        await DeleteMarksAsync(primary, "a");

        await CtlAsync(primary, "purge");
        await CtlAsync(standby, "purge");

        await CtlAsync(primary, "standby", "demote");
        (await Ctl.TryRunAsync(primary.AdminPorts[0], "purge")).AssertRefused(1, "only a primary or a standby");
        await CtlAsync(standby, "standby", "promote");
        using (var client = await standby.ConnectStandaloneAsync())
            Safety.Equal("\"later\"", client.Call("get overwritten"), "a value that was not deleted");
        await StopAllAsync(standby);
        Assert.Empty(FilesWithMarks(standby.DirOf(0)));
    }

    /// <summary>Deletes key by key, because FLUSHALL would replace the stores. Some ways of deleting leave the data in
    /// live records at first.</summary>
    private static async Task DeleteMarksAsync(LiveCluster cluster, string round)
    {
        using var client = await cluster.ConnectStandaloneAsync();
        var name = $"{Mark}:{round}";
        var fields = string.Join(' ', Enumerable.Range(0, 5000).Select(n => $"{n} {Mark}"));
        // These differ only after the mark, so it gets into the separators of their tree.
        var members = Enumerable.Range(0, 2000).Select(n => $"{n / 5:d4}" + (n % 5 == 0 ? "" : $"{Mark}{n}"));
        string[] types = ["hash", "set", "zset", "stream", "json", "b", "c", "long"];
        Assert.DoesNotContain(client.Pipeline([
            $"hset large {fields}", "del large", $"set overwritten {Mark}", "set overwritten later",
            .. members.Select(member => $"zadd index 0 {member}"),
            .. members.Where(member => member.Contains(Mark)).Select(member => $"zrem index {member}"),
            $"set expired {Mark} px 1", $"shardstore.once 1 0 1 getdel {name}:a", "del changes:all",
            .. Enumerable.Range(0, 200).Select(n => $"del {name}:{n}"), .. types.Select(type => $"del {name}:{type}"),
            "script flush", $"function delete {Mark}", $"acl deluser {name}", $"lpop {name}:list",
        ]), Safety.IsError);
        using var api = new AdminApi(cluster.AdminPorts);
        await Waiting.UntilAsync(
            async () => (await api.EventsAsync()).Any(entry => entry.Text.Contains("ACL DELUSER")),
            Patience, cluster.Errors);
    }
}
