using ShardStore.Client;
using ShardStore.Cluster.Tests.Clients;
using ShardStore.Node.Network.Tls;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Tls;

/// <summary>TLS on all ports of a cluster of processes.</summary>
[Trait("Category", Categories.Processes)]
public sealed class TlsClusterTests
{
    private const string RedisCli = OutsidePrograms.RedisCli;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Node by node, first to take both and then to take TLS only, while clients go on without it.</summary>
    [LongToolFact(RedisCli)]
    public async Task A_cluster_is_switched_over_and_gets_new_certificates_while_it_serves()
    {
        await using var cluster = await TlsCluster.StartAsync();
        await using (var plain = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Nodes.Endpoints }))
        {
            await UnderLoadAsync(plain, async () =>
            {
                foreach (var peers in new[] { "optional", "yes" })
                {
                    for (var node = 0; node < cluster.Nodes.Count; node++)
                    {
                        await cluster.RestartAsync(node, peers);
                        await cluster.Nodes.WaitReadyAsync();
                    }
                }
            });
        }

        await using var client = await cluster.ConnectAsync();
        await UnderLoadAsync(client, async () =>
        {
            for (var round = 2; round <= 4; round++)
            {
                cluster.Renew();
                await Waiting.UntilAsync(
                    async () =>
                    {
                        // Who comes meanwhile is served, too.
                        await using var newcomer = await cluster.ConnectAsync();
                        (await newcomer.SetAsync("newcomer", $"{round}")).EnsureDone();
                        return Enumerable.Range(0, cluster.Nodes.Count).All(node => cluster.LoadsOf(node) >= round);
                    },
                    Patience, cluster.Nodes.Errors);
            }
        });
        await CheckToolsAsync(cluster);
    }

    [Fact]
    public async Task A_node_with_a_foreign_certificate_ends_and_all_say_why()
    {
        await using var cluster = await TlsCluster.StartAsync();
        var foreign = Directory.CreateDirectory(Path.Combine(cluster.Nodes.Folder, "foreign")).FullName;
        CertificateFolder.Open(foreign, TimeSpan.FromDays(2)).Issue("n3", ["127.0.0.1"]);
        for (var node = 0; node < 2; node++)
            await cluster.RestartAsync(node, "optional");
        await cluster.Nodes.StopAsync(2);
        cluster.Start(2, "yes", foreign);
        cluster.Nodes[2].ExpectExit();
        const string why = "is not signed by a trusted CA";
        await Waiting.UntilAsync(
            () => cluster.Nodes[2].Errors.Contains(why, StringComparison.Ordinal)
                && cluster.Nodes[0].Errors.Contains($"certificate \"CN=n3\" {why}", StringComparison.Ordinal),
            Patience, cluster.Nodes.Errors);
    }

    private static async Task UnderLoadAsync(ShardStoreClient client, Func<Task> act)
    {
        var load = new SdkLoad(client, Guid.NewGuid().ToString("N")) { Pause = TimeSpan.FromMilliseconds(150) };
        using var stop = new CancellationTokenSource();
        var running = load.RunAsync(stop.Token);
        try
        {
            await act();
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
        Assert.Empty(load.Problems);
        Assert.True(load.Operations > 100, $"{load.Operations} operations");
    }

    private static async Task CheckToolsAsync(TlsCluster cluster)
    {
        for (var key = 0; key < 10; key++)
        {
            var set = await ToolProcess.RunAsync(RedisCli, ["-c", .. cluster.ToolOptions(0), "set", $"key:{key}", "v"]);
            Assert.Equal("OK", set.Checked().Trim());
        }
        var nodes = await NodeProcess.RunAsync(
            "ctl", "nodes", "--admin", $"https://127.0.0.1:{cluster.Nodes.AdminPorts[1]}", "--ca", cluster.Authority);
        Assert.True(nodes.ExitCode == 0, nodes.Errors);
        Assert.Contains("n3", nodes.Output);
        // Without the authority it says what is missing.
        var blind = await NodeProcess.RunAsync(
            "ctl", "nodes", "--admin", $"http://127.0.0.1:{cluster.Nodes.AdminPorts[1]}");
        Assert.Equal(1, blind.ExitCode);
        Assert.Contains("specify the cluster's CA certificate with --ca FILE", blind.Errors);
    }
}
