using System.Net.Sockets;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.OneNode;

[Trait("Category", Categories.Processes)]
public sealed class YoungObjectsTests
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
