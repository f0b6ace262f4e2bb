using ShardStore.Node.Shards.Routing;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Commands;

/// <summary>A command is checked and applied at the level of the map that accepted it.</summary>
public sealed class CommandLevelTests
{
    [Fact]
    public async Task New_commands_wait_for_the_last_node_to_know_them()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        var map = cluster.Map;
        cluster.Map = new ShardMap(map.Epoch, map.ClusterId, map.Nodes, map.Shards) { Level = 0 };
        const string behind = "requires release 1.0.0; upgrade all nodes, and then run 'ctl upgrade finalize'";
        const string unfinalized = "requires release 1.3.0; upgrade all nodes, and then run 'ctl upgrade finalize'";
        Script.Run(client,
            $"""
            setbit k 0 1 -> -ERR 'setbit' {behind}
            shardstore.once 1 1 1 setbit k 0 1 -> -ERR 'setbit' {behind}
            multi -> +OK
            getbit k 0 -> -ERR 'getbit' {behind}
            exec -> -EXECABORT Transaction discarded because of previous errors.
            incrbyfloat n 0x10 -> -ERR value is not a valid float
            set k v -> +OK
            move k 1 -> -ERR 'move' {unfinalized}
            copy k k db 1 -> -ERR syntax error
            """);
        cluster.Map = map;
        Script.Run(client, "setbit k 7 1 -> :0\nget k -> \"w\"\nincrbyfloat n 0x10 -> \"16\"");
        Safety.Check(cluster.Local!.ReplicasAreEqual(), "the replicas differ");
    }
}
