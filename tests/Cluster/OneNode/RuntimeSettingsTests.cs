using System.Net.Sockets;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.OneNode;

[Trait("Category", Categories.Processes)]
public sealed class RuntimeSettingsTests
{
    private const string Variable = "DOTNET_GCgen0size";

    /// <summary>.NET hears of it by a variable only, which whoever starts a node need not know.</summary>
    [Fact]
    public async Task A_node_takes_room_for_new_objects_unless_somebody_said_how_much()
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Replicas = 1, Shards = 1 });
        await cluster.StopAsync(0);
        Assert.Contains($"{Variable}=0x4000000", await VariablesOfNodeAsync(cluster, $"--unset={Variable}"));
        Assert.Contains($"{Variable}=0x2000000", await VariablesOfNodeAsync(cluster, $"{Variable}=0x2000000"));
    }

    [Fact]
    public async Task The_demo_turns_tiered_compilation_off_and_keeps_a_setting_that_was_given()
    {
        var folder = Directory.CreateTempSubdirectory("shardstore-test-");
        var trace = Path.Combine(folder.FullName, "trace.csv");
        (await ToolProcess.RunAsync("mkfifo", trace)).Checked();
        await using var demo = NodeProcess.StartUnder(
            ["env", "--unset=DOTNET_TieredCompilation", $"{Variable}=0x2000000"], ["demo", "--trace", trace]);
        // Opening the pipe waits until the demo reads it, and the demo then waits for its content.
        await using var pipe = await Task.Run(() =>
            File.Open(trace, FileMode.Open, FileAccess.Write, FileShare.ReadWrite)).WaitAsync(TimeSpan.FromSeconds(60));
        var variables = (await File.ReadAllTextAsync($"/proc/{demo.Id}/environ")).Split('\0');
        await demo.KillAsync();
        folder.Delete(recursive: true);
        Assert.Contains("DOTNET_TieredCompilation=0", variables);
        Assert.Equal([$"{Variable}=0x2000000"], variables.Where(variable => variable.Contains(Variable)));
    }

    private static async Task<string[]> VariablesOfNodeAsync(LiveCluster cluster, string said)
    {
        var node = cluster.StartUnder(0, ["env", said]);
        await cluster.WaitReadyAsync();
        var variables = await File.ReadAllTextAsync($"/proc/{node.Id}/environ");
        // A socket that an earlier runtime of the process has left behind refuses the connection.
        using var diagnostics = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        var paths = Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{node.Id}-*");
        await diagnostics.ConnectAsync(new UnixDomainSocketEndPoint(paths.MaxBy(File.GetLastWriteTime)!));
        await cluster.StopAsync(0);
        return variables.Split('\0');
    }
}
