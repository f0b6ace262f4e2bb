using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class ReadOnlyScriptTests
{
    private const string Get = "return(redis.call('get',KEYS[1]))";

    private readonly CalmCluster _calm = new(configure: shape => shape with { HasLeases = false });

    public ReadOnlyScriptTests() => Assert.Equal(["OK"], Call("SET b old"));

    [Theory]
    [InlineData("EVAL_RO", "")]
    [InlineData("EVAL", "#!lua flags=no-writes\n")]
    public void A_read_only_script_waits_only_for_the_writes_of_its_own_connection(string command, string header)
    {
        StopRaftMessages();
        var writer = Send("SET b new", $"EVAL_RO {Get} 1 b");
        _calm.Run(10_000);

        var (reader, replies) = (Connect(), new List<string>());
        reader.Send([command, header + Get, "1", "b"], reply => replies.Add($"{reply}"));
        reader.Flush();
        _calm.Run(100_000);

        Assert.Equal(["old"], replies);
        Assert.Empty(writer);
        _calm.Cluster.Network.Mute.Clear();
        _calm.WaitUntil(() => writer.Count == 2);
        Assert.Equal(["OK", "new"], writer);
    }

    [Fact]
    public void A_script_that_has_only_read_is_confirmed_without_a_round_of_heartbeats()
    {
        StopRaftMessages();
        var replies = Send($"EVAL {Get} 1 b");
        _calm.Run(100_000);

        Assert.Equal(["old"], replies);
    }

    [Fact]
    public void A_read_only_script_does_not_see_a_key_expire_that_an_uncommitted_write_keeps()
    {
        Call("PEXPIRE b 60");
        StopRaftMessages();
        var writer = Send("PERSIST b");
        _calm.Run(80_000);
        var replies = Send($"EVAL_RO {Get} 1 b");
        _calm.Run(20_000);

        _calm.Cluster.Network.Mute.Clear();
        _calm.WaitUntil(() => replies.Count + writer.Count == 2);
        Assert.Equal(["1", "old"], [.. writer, .. replies]);
    }

    [Fact]
    public void A_pipeline_keeps_its_order_around_a_read_only_script_that_is_too_long_for_the_loop()
    {
        var (quick, slow) = ($"EVAL_RO {Get} 1 b", $"EVAL_RO for\ti=1,3e6\tdo\tend\t{Get} 1 b");

        var replies = Call(quick, slow, quick, quick, "SET b new", slow, quick);

        Assert.Equal(["old", "old", "old", "old", "OK", "new", "new"], replies);
    }

    private void StopRaftMessages() =>
        _calm.Cluster.Network.Mute.Add((_calm.NodeOf(_calm.Leader!).Number, CalmCluster.Shard));

    private ClientConnection Connect() => new(_calm.NodeOf(_calm.Leader!), isStandalone: false);

    private List<string> Send(params string[] lines)
    {
        var (client, replies) = (Connect(), new List<string>());
        foreach (var line in lines)
            client.Send(line.Split(' '), reply => replies.Add($"{reply}"));
        client.Flush();
        return replies;
    }

    private List<string> Call(params string[] lines)
    {
        var replies = Send(lines);
        _calm.WaitUntil(() => replies.Count == lines.Length);
        return replies;
    }
}
