using System.Net;
using System.Net.Sockets;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Users;

[Trait("Category", Categories.Processes)]
public sealed class ProxyTests
{
    [Fact]
    public async Task Ctl_never_sends_its_password_to_the_proxy_of_the_environment()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Shards = 2, Replicas = 1 });
        using (var client = await cluster.ConnectAsync())
            Assert.Equal("+OK", client.Call("config set requirepass secret"));
        var password = Path.Combine(cluster.Folder, "password");
        await File.WriteAllTextAsync(password, "secret");
        string[] environment =
        [
            "env", "-u", "no_proxy", "-u", "NO_PROXY", $"http_proxy=http://{proxy.LocalEndpoint}",
            $"SHARDSTORE_PASSWORD_FILE={password}", $"SHARDSTORE_ADMIN=http://127.0.0.1:{cluster.AdminPorts[0]}",
        ];
        foreach (var command in (string[][])[["health"], ["backup", "--to", Path.Combine(cluster.Folder, "backup")]])
        {
            await using var ctl = NodeProcess.StartUnder(environment, ["ctl", .. command]);
            await ctl.WaitForExitAsync(TimeSpan.FromSeconds(60));
            Assert.False(proxy.Pending());
            Assert.True(ctl.ExitCode == 0, ctl.Errors);
        }
    }
}
