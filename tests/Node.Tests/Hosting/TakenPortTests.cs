using System.Net;
using System.Net.Sockets;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests.Nodes;

namespace ShardStore.Node.Tests.Hosting;

public sealed class TakenPortTests : IDisposable
{
    private readonly NodeFailures _failures = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("shardstore-taken-").FullName;

    public void Dispose()
    {
        Directory.Delete(_directory, recursive: true);
        _failures.Dispose();
    }

    /// <summary>A node's first start binds its directory to the cluster of its addresses.</summary>
    [Fact]
    public async Task A_directory_is_still_free_after_a_start_that_found_its_port_taken()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var taken = (IPEndPoint)other.LocalEndpoint;
        var options = TestCluster.OptionsOf("n1", _directory);
        var environment = _failures.Environment;

        var error = await Assert.ThrowsAsync<IOException>(() => NodeRuntime.StartAsync(
            options with { PeerListen = taken, PeerAnnounce = new HostPort("127.0.0.1", taken.Port) }, environment));

        Assert.Contains($"cannot listen on {taken} (--peer-listen)", error.Message, StringComparison.Ordinal);
        await using var node = await NodeRuntime.StartAsync(options, environment);
        Assert.Equal("n1", node.Directory.Identity?.NodeName);
    }
}
