using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>A cluster of one node, for the tests of change streams that alter its users or limits.</summary>
internal sealed class CapturingNode(LiveCluster cluster, RespClient plain) : IAsyncDisposable
{
    public LiveCluster Cluster => cluster;
    public RespClient Plain { get; private set; } = plain;
    public AdminApi Api { get; } = new(cluster.AdminPorts);

    public static async Task<CapturingNode> StartAsync(ClusterShape? shape = null)
    {
        var cluster = await LiveCluster.StartAsync(
            (shape ?? new() { Shards = 2 }) with { Nodes = 1, Replicas = 1, HasStandalonePorts = true });
        return new CapturingNode(cluster, await cluster.ConnectStandaloneAsync());
    }

    public async Task RestartAsync()
    {
        Plain.Dispose();
        await cluster.RestartAsync(0);
        await cluster.WaitReadyAsync();
        Plain = await cluster.ConnectStandaloneAsync();
    }

    public async Task<string> CtlAsync(params string[] words) =>
        (await Ctl.TryRunAsync(cluster.AdminPorts[0], words)).Checked();

    public async Task SetTenantsAsync(string tenants)
    {
        var policy = Path.Combine(cluster.Folder, "policy.json");
        await File.WriteAllTextAsync(policy, $$"""{"format":1,"mode":"off","tenants":[{{tenants}}]}""");
        await CtlAsync("policy", "set", policy);
    }

    public async Task<RespClient> LogInAsync(string user, string rules)
    {
        Assert.Equal("+OK", Plain.Call($"acl setuser {user} on nopass +@all {rules}"));
        var client = await cluster.ConnectStandaloneAsync();
        Assert.Equal("+OK", client.Call($"auth {user} any"));
        return client;
    }

    /// <summary>Returns a stream once it has all changes so far.</summary>
    public async Task<ChangeStreamView> RelayedAsync(string name)
    {
        ChangeStreamView? stream = null;
        await Waiting.UntilAsync(
            async () => (stream = await ReadAsync()) is { BacklogBytes: 0, ConnectedSlots: 16_384 },
            LiveCluster.ReadyTimeout, () => $"{stream}");
        return await ReadAsync();

        async Task<ChangeStreamView> ReadAsync() => (await Api.ChangeStreamsAsync()).Single(each => each.Name == name);
    }

    public ValueTask DisposeAsync()
    {
        Plain.Dispose();
        Api.Dispose();
        return cluster.DisposeAsync();
    }
}
