using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Replication;

/// <summary>A whole node with one shard and the least memory allowed.</summary>
public sealed class NodeStorageTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly NodeFailures _failures = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("shardstore-stored-");
    private NodeRuntime? _node;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_node is not null)
            await _node.DisposeAsync();
        _directory.Delete(recursive: true);
        _failures.Dispose();
    }

    [Fact]
    public async Task A_node_that_was_stopped_has_no_write_to_replay()
    {
        using (var client = await StartAsync())
            Fill(client, keys: 20);
        await _node!.DisposeAsync();

        _node = await NodeRuntime.PrepareAsync(Options, _failures.Environment);

        Assert.Equal(20, _node.Core.Hosts.Of(1).Group(1)!.Machine.Store.KeyCount);
    }

    [Fact]
    public async Task A_node_that_does_not_wait_for_its_stores_is_ready_once_they_are_open()
    {
        using (var client = await StartAsync())
            Fill(client, keys: 600);
        await _node!.DisposeAsync();

        using var again = await StartAsync(_failures.Environment with { OpenWait = TimeSpan.Zero });

        again.SendRaw(RespClient.Encode("dbsize"));
        Assert.Equal(":600", again.Read());
    }

    [Fact]
    public async Task A_pipeline_over_keys_on_disk_keeps_its_order()
    {
        using var client = await StartAsync();
        Fill(client, keys: 600);
        (string Command, string Reply)[] steps =
        [
            ("append k0 x", ":40001"), ("rename k0 k599", "+OK"), ("strlen k599", ":40001"), ("del k1 k2 k3", ":3"),
            ("dbsize", ":596"), ("set k4 v", "+OK"), ("flushall", "+OK"), ("exists k4 k5", ":0"),
        ];

        client.SendRaw([.. steps.SelectMany(step => RespClient.Encode(step.Command))]);

        foreach (var (command, reply) in steps)
            Safety.Reply(reply, client.Read(), command);
    }

    private NodeOptions Options => TestCluster.OptionsOf("n1", _directory.FullName) with { Shards = 1, MemoryMb = 16 };

    private static void Fill(RespClient client, int keys)
    {
        client.SendRaw([.. Enumerable.Range(0, keys).SelectMany(key => RespClient.Encode($"setrange k{key} 39999 v"))]);
        for (var key = 0; key < keys; key++)
            Assert.Equal(":40000", client.Read());
    }

    private async Task<RespClient> StartAsync(NodeEnvironment? environment = null)
    {
        _node = await NodeRuntime.StartAsync(Options, environment ?? _failures.Environment);
        using var deadline = new CancellationTokenSource(Deadline);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!_node.IsReady())
            await pace.WaitForNextTickAsync(deadline.Token);
        return await RespClient.ConnectAsync(_node.Resp.EndPoint);
    }
}
