using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Users;

/// <summary>Runs the program with the common umask, which makes new files readable by everyone.</summary>
[Trait("Category", Categories.Processes)]
public sealed class PrivateFileTests
{
    private static readonly string[] s_commonUmask = ["sh", "-c", "umask 022; exec \"$@\"", "sh"];

    [Fact]
    public async Task Only_the_owner_can_read_a_data_directory_a_backup_and_an_export()
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Replicas = 1, Shards = 1, Wrapper = s_commonUmask });
        using (var client = await cluster.ConnectAsync())
            Assert.Equal("+OK", client.Call("set card 4111"));
        var admin = $"http://127.0.0.1:{cluster.AdminPorts[0]}";
        await RunAsync("ctl", "--admin", admin, "backup", "--to", Path.Combine(cluster.Folder, "backup"));
        await RunAsync("export", "--admin", admin, "--to", Path.Combine(cluster.Folder, "dump.rdb"));
        await cluster.StopAsync(0);
        Assert.Empty(OpenEntries(cluster.Folder, SearchOption.AllDirectories));

        // This is how earlier releases have left their directories.
        (await ToolProcess.RunAsync("sh", "-c", "chmod -R go+rX \"$0\"", cluster.DirOf(0))).Checked();
        cluster.Start(0);
        await cluster.WaitReadyAsync();
        await cluster.StopAsync(0);
        Assert.Empty(OpenEntries(cluster.DirOf(0), SearchOption.TopDirectoryOnly));
    }

    private static async Task RunAsync(params string[] arguments)
    {
        await using var command = NodeProcess.StartUnder(s_commonUmask, arguments);
        await command.WaitForExitAsync(LiveCluster.ReadyTimeout);
        Assert.True(command.ExitCode == 0, command.Errors);
    }

    private static IEnumerable<string> OpenEntries(string folder, SearchOption depth) =>
        new DirectoryInfo(folder).EnumerateFileSystemInfos("*", depth)
            .Where(entry => (entry.UnixFileMode & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)) != 0)
            .Select(entry => entry.FullName);
}
