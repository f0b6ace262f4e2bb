using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>The clocks of a leader's virtual machine stand still while the other replicas elect a new leader.</summary>
public sealed class PausedMachineTests
{
    private const long PauseMicros = 3_000_000;

    [Theory]
    [InlineData("GET b", true)]
    [InlineData("GET b", false)]
    [InlineData("EVAL return(redis.call('get','b')) 1 b", true)]
    [InlineData("EVAL return(redis.call('get','b')) 1 b", false)]
    public void Only_a_read_under_a_lease_returns_the_old_value(string read, bool hasLeases)
    {
        var calm = new CalmCluster(hasLeases: hasLeases);
        var paused = calm.NodeOf(calm.Leader!);
        var client = new ShardConnection(paused);
        Assert.Equal(["+OK", "old"], [Call(client, "SET b old"), Call(client, read)]);
        foreach (var other in calm.Cluster.Nodes.Where(node => node != paused))
        {
            calm.Cluster.Network.Block(other.Number, paused.Number);
            calm.Cluster.Network.Block(paused.Number, other.Number);
        }
        var resumesMicros = calm.World.NowMicros + PauseMicros;
        paused.Pause(PauseMicros);
        paused.Clock.Miss(PauseMicros);
        var others = calm.Cluster.Nodes.Where(node => node != paused).ToArray();
        calm.WaitUntil(() => others.Any(node => node.Group(CalmCluster.Shard) is { IsReadyLeader: true }));
        var leader = others.First(node => node.Group(CalmCluster.Shard) is { IsReadyLeader: true });
        Assert.Equal("+OK", Call(new ShardConnection(leader), "SET b new"));
        calm.World.Events.RunUntil(resumesMicros);

        Assert.Equal(hasLeases, Call(client, read) == "old");

        string Call(ShardConnection connection, string line)
        {
            var replies = connection.Send(line);
            calm.WaitUntil(() => replies[0] is not null);
            return replies[0];
        }
    }

    [Fact]
    public void Every_node_serves_reads_and_expires_keys_without_leases()
    {
        var calm = new CalmCluster(hasLeases: false);
        var clients = calm.Cluster.Nodes.Select(node => new ClientConnection(node, isStandalone: true)).ToArray();
        Call(clients[0], "MSET", "a", "1", "b", "2");
        Call(clients[0], "SET", "{b}short", "3", "PX", "100");
        calm.WaitUntil(() => calm.Leader!.Shard!.Store.KeyCount == 1);

        Assert.All(clients, client => Assert.Equal(
            ("2", "2", "2"),
            (Call(client, "GET", "b"), Call(client, "EXISTS", "a", "b"), Call(client, "DBSIZE"))));

        string? Call(ClientConnection client, params string[] words)
        {
            RespReply? answer = null;
            client.Send(words, reply => answer = reply);
            client.Flush();
            calm.WaitUntil(() => answer is not null);
            return answer!.Value.Text;
        }
    }
}
