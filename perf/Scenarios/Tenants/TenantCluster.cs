using System.Text;
using ShardStore.Balancer;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Tenants;

/// <summary>Three node processes with one loop each, which sync to the disk and lead equally many shards.</summary>
internal sealed class TenantCluster(LiveCluster nodes) : IAsyncDisposable
{
    public const int Nodes = 3;

    public static readonly string[] Keys = [.. Enumerable.Range(0, 51_000).Select(i => $"key:{i}")];

    private readonly AdminApi _api = new(nodes.AdminPorts);
    private readonly List<CpuLimit> _limits = [];
    private string[][] _keysByLeader = [];

    public static ClusterShape Shape { get; } = new()
    {
        Nodes = Nodes,
        UsesProcesses = true,
        HasStandalonePorts = true,
        OnDisk = true,
        Loops = 1,
        MemoryMb = 1024,
        // A CPU limit makes every pause of a process several times as long.
        More = ["--election-ms", "3000"],
    };

    public Task PlaceLeadersAsync() => new LeaderLayout(_api, shard => $"n{LeaderOf(shard) + 1}").ReachAsync();

    /// <summary>Places the leaders, and writes all keys.</summary>
    public async Task FillAsync()
    {
        await PlaceLeadersAsync();
        await nodes.WaitReadyAsync();
        var shards = await _api.ShardsAsync();
        var byLeader = Keys.ToLookup(key =>
        {
            var slot = HashSlot.Of(Encoding.ASCII.GetBytes(key));
            return LeaderOf(shards.First(shard => shard.FirstSlot <= slot && slot <= shard.LastSlot).Id);
        });
        _keysByLeader = [.. Enumerable.Range(0, Nodes).Select(node => byLeader[node].ToArray())];
        await new BulkLoad([Targets(isStandalone: true)[0]], Keys.Length / 1000, 1000, isWrite: true).DisposeAsync();
    }

    /// <summary>One for each node.</summary>
    public Target[] Targets(bool isStandalone, string? user = null) =>
    [
        .. Enumerable.Range(0, Nodes).Select(node => isStandalone
            ? new Target(nodes.StandalonePorts[node], Keys, user)
            : new Target(nodes.Ports[node], _keysByLeader[node], user)),
    ];

    /// <summary>Each tenant gets one user with its name.</summary>
    public async Task SetTenantsAsync(params TenantRules[] tenants)
    {
        using var client = await nodes.ConnectAsync();
        foreach (var tenant in tenants)
            Assert.Equal("+OK", client.Call($"ACL SETUSER {tenant.Name} on nopass ~* +@all"));
        await _api.SetPolicyAsync(PolicyDocument.Write(BalancingPolicy.Default with
        {
            Mode = BalancerMode.Off,
            Tenants = [.. tenants.Select(tenant => tenant with { Users = [tenant.Name] })],
        }));
        await Waiting.LastAsync(TimeSpan.FromSeconds(1));
    }

    public void LimitCpu(double cores)
    {
        for (var node = _limits.Count; node < Nodes; node++)
        {
            _limits.Add(CpuLimit.Make($"shardstore-tenants-{Environment.ProcessId}-{node}"));
            _limits[node].Add(nodes.ProcessOf(node).Id);
        }
        _limits.ForEach(limit => limit.Set(cores));
    }

    /// <summary>Grows with every election of a shard.</summary>
    public async Task<long> TermsAsync() => (await _api.ShardsAsync()).Sum(shard => shard.LeaderTerm);

    public async Task<int> ControllerAsync() => (await _api.ClusterAsync()).MetaLeader![1] - '1';

    public Task KillAsync(int node) => nodes.KillAsync(node);

    public async ValueTask DisposeAsync()
    {
        _api.Dispose();
        await nodes.DisposeAsync();
        _limits.ForEach(limit => limit.Dispose());
    }

    private static int LeaderOf(int shard) => (shard - 1) % Nodes;
}
