using System.Net;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Node.Tests.Hosting;

public sealed class ForeignDirectoryTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private readonly NodeFailures _failures = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("shardstore-foreign-").FullName;

    public void Dispose()
    {
        Directory.Delete(_directory, recursive: true);
        _failures.Dispose();
    }

    [Fact]
    public async Task A_node_with_the_directory_of_another_cluster_ends_and_says_so()
    {
        var ended = new TaskCompletionSource<string>();
        var environment = _failures.Environment;
        var own = OptionsOf("own");
        await (await NodeRuntime.StartAsync(own, environment)).DisposeAsync();
        var other = OptionsOf("other");
        await using var member = await NodeRuntime.StartAsync(other, environment);
        await using var node = await NodeRuntime.StartAsync(
            own with { Join = [other.PeerAnnounce, own.PeerAnnounce] },
            environment with { OnFatal = (reason, _) => ended.TrySetResult(reason) });
        var reason = await ended.Task.WaitAsync(Patience);
        Assert.Contains($"data directory {own.Dir}: belongs to cluster id {node.Identity.ClusterId}", reason);
        Assert.Contains($"in --join belong to cluster id {member.Identity.ClusterId}", reason);
    }

    [Fact]
    public async Task An_initial_node_with_another_control_plane_than_the_others_exits_and_names_theirs()
    {
        var ended = new TaskCompletionSource<string>();
        var environment = _failures.Environment;
        var (first, late) = (OptionsOf("first"), OptionsOf("late"));
        HostPort[] join = [first.PeerAnnounce, late.PeerAnnounce];
        await using var member = await NodeRuntime.StartAsync(
            first with { Join = join, ControlPlane = ControlPlaneKind.Builtin },
            environment with { OnFatal = (_, _) => { } });
        await using var node = await NodeRuntime.StartAsync(
            late with { Id = "n2", Join = join },
            environment with { OnFatal = (reason, _) => ended.TrySetResult(reason) });
        Assert.EndsWith(
            "which use builtin; start this node with an empty --dir and --control-plane builtin",
            await ended.Task.WaitAsync(Patience));
    }

    private NodeOptions OptionsOf(string name)
    {
        var peers = new IPEndPoint(IPAddress.Loopback, Ports.Free(1)[0]);
        return TestCluster.OptionsOf("n1", Path.Combine(_directory, name)) with
        {
            PeerListen = peers,
            PeerAnnounce = new HostPort("127.0.0.1", peers.Port),
        };
    }
}
