using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Requests;
using ShardStore.Simulation.Clients;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>What eviction knows about a key must follow the key.</summary>
public sealed class KeyUsageTests
{
    private readonly CalmCluster _calm = new();

    [Theory]
    [InlineData("allkeys-lfu", "transfer")]
    [InlineData("allkeys-lru", "transfer")]
    [InlineData("allkeys-lfu", "move")]
    [InlineData("allkeys-lru", "split")]
    public void Hot_keys_survive_a_change_of_their_leader(string policy, string change)
    {
        SetPolicy(policy);
        var (hot, cold) = (KeysOf("hot", 40), KeysOf("cold", 400));
        foreach (var keys in new[] { hot, cold })
        {
            Call($"MSET {string.Join(' ', keys.Select(key => $"{key} {new string('v', 60)}"))}");
            _calm.Run(500_000);
        }
        Call($"MGET {string.Join(' ', hot)}");

        ChangeLeader(change);
        _calm.Run(500_000);
        var memory = _calm.Cluster.Nodes.Single(node => node.GroupOf("b")?.IsReadyLeader == true).Server!.Live.Memory;
        memory.BytesMax = memory.StoredBytes * 3 / 4;
        _calm.WaitUntil(() => memory.EvictedCount >= 80);

        Assert.Equal("40", Call($"EXISTS {string.Join(' ', hot)}"));
    }

    [Theory]
    [InlineData("SELECT 1;GET b")]
    [InlineData("SELECT 1;MGET a b")]
    [InlineData("MULTI;SELECT 1;GET b;EXEC")]
    [InlineData("EVAL redis.call('select',1)redis.call('get','b') 1 b")]
    public void A_key_is_not_affected_by_its_namesake_in_another_database(string read)
    {
        SetPolicy("allkeys-lfu");
        Call("SET b 0;SELECT 1;SET b 1");
        _calm.Run(500_000);
        Call(read);
        Assert.Equal(("5", "6"), (Call("OBJECT FREQ b"), Call("SELECT 1;OBJECT FREQ b")));
        Assert.Equal("6", Call("DEL b;SELECT 1;OBJECT FREQ b"));
        Assert.Equal("6", Call("SWAPDB 0 1;OBJECT FREQ b"));
    }

    private static string[] KeysOf(string name, int count) =>
        [.. Enumerable.Range(0, count).Select(i => $"{{b}}{name}{i}")];

    private void SetPolicy(string name)
    {
        foreach (var node in _calm.Cluster.Nodes)
            node.Server!.Live.Memory.Policy = EvictionPolicy.Find(name)!;
        _calm.Run(500_000);
    }

    private void ChangeLeader(string change)
    {
        var old = _calm.NodeOf(_calm.Leader!);
        var next = _calm.Cluster.Node(change == "move" ? 4 : (old.Number % 3) + 1);
        if (change != "transfer")
        {
            MetaCommand start = change == "split" ? new StartReshard(ReshardKind.Split, [CalmCluster.Shard], [4096], "")
                : new StartMigration(MoveKind.ReplicaMove, CalmCluster.Shard, old.Number, next.Number, "", 50);
            old.OnLoop(core => core.Meta.Propose(start, _ => { }));
            _calm.WaitUntil(() => old.Group(CalmCluster.Shard) is null);
        }
        _calm.MoveLeader((ulong)next.ShardOf("b")!.Value, next);
    }

    /// <summary>Returns the last reply.</summary>
    private string? Call(string commands)
    {
        var connection = new ClientConnection(_calm.Cluster.Node(4), isStandalone: true);
        string? last = null;
        foreach (var line in commands.Split(';'))
            connection.Send(line.Split(' '), reply => last = $"{reply}");
        _calm.WaitUntil(() => connection.IsIdle);
        return last;
    }
}
