using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.OneNode;

/// <summary>Ctrl-C at the terminal.</summary>
[Trait("Category", Categories.Processes)]
public sealed class DevNodeEndTests
{
    [Fact]
    public async Task Ctrl_C_ends_it_with_code_0_and_its_folder_is_gone()
    {
        var node = new DevNode();
        try
        {
            await node.InitializeAsync();
            using var client = await node.ConnectAsync();
            Assert.Equal("+OK", client.Call("SET a 1"));
            Assert.NotEmpty(Directory.GetDirectories(node.Temporary, "shardstore-dev-*"));
            node.Process.Interrupt();
            var ended = await node.Process.WaitAsync(TimeSpan.FromSeconds(30));
            ended.Checked();
            Assert.Empty(Directory.GetDirectories(node.Temporary, "shardstore-dev-*"));
            Assert.Equal("closed", client.Read());
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task Three_nodes_with_long_elections_stop_before_the_deadline()
    {
        var port = Ports.FreeRun(3, 100, 200);
        await using var dev = NodeProcess.Start(
            "dev", "--port", $"{port}", "--admin-port", $"{port + 200}", "--shards", "1", "--election-ms", "5000");
        await Waiting.UntilAsync(
            () => dev.Output.Contains("Ctrl-C", StringComparison.Ordinal), TimeSpan.FromSeconds(90), () => dev.Errors);
        await dev.StopAsync();
        Assert.True(dev.ExitCode == 0, dev.Errors);
    }
}
