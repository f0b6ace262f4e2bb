using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>With the default settings, a connection's commands take effect in order, also across shards. The keys a and
/// b are in different shards.</summary>
public sealed class StrictOrderTests
{
    // In one zone, a node without a replica sends its reads to the leader.
    private readonly CalmCluster _calm = new(zones: "aaaa");

    public static TheoryData<string> Readers => [.. SignalKinds.Readers.Select(reader => reader.Name)];

    private SimulatedCluster Cluster => _calm.Cluster;

    [Theory]
    [MemberData(nameof(Readers))]
    public void Every_kind_of_reader_sees_a_busy_pipeline_in_order(string reader)
    {
        var burst = new SignalBurst(Cluster, reader) { DataTag = "{a}", SignalTag = "{b}", RoundCount = 16 };
        burst.Start(Cluster.Node(4), Cluster.Nodes.Take(3));
        _calm.WaitUntil(() => burst.IsDone);
        burst.Check();
        Assert.InRange(burst.SeenCount, 1, int.MaxValue);
    }

    [Theory]
    [InlineData("SET b ready", "GET b", "ready")]
    [InlineData("DEL b", "EXISTS b", "0")]
    [InlineData("HSET {b}hash field ready", "HGET {b}hash field", "ready")]
    [InlineData("PEXPIRE b 1", "EXISTS b", "0")]
    public void A_read_that_is_delayed_does_not_see_a_flag_whose_data_the_next_read_has_missed(
        string signal, string poll, string expected)
    {
        var (reader, flags) = SeparateLeaders();
        Call(Connect(flags), "MSET a old b busy");
        Call(reader, poll, "GET a");
        _calm.Run(100_000);

        Cluster.Network.Clog(reader.Node.Number, flags.Number, 300_000);
        var seen = Send(reader, poll, "GET a");
        _calm.Run(20_000);
        Call(Connect(Cluster.Node((flags.Number % 3) + 1)), "SET a new", signal);
        _calm.WaitUntil(() => reader.IsIdle);

        Assert.Equal([expected, "new"], seen);
    }

    [Fact]
    public void Reads_of_keys_that_do_not_change_are_sent_once_although_their_shards_are_written()
    {
        var (reader, flags) = SeparateLeaders();
        Call(reader, "MSET a 1 b 2");
        var reads = Repeat(10, "GET a", "GET b", "GET {b}none");
        Call(reader, reads);
        var (core, writer) = (reader.Node.Core!, Connect(flags));
        var (forwarded, transactions) = (core.Gateway.ForwardedCount, core.Transactions.CompletedCount);

        Send(writer, Repeat(5, "INCR {b}other"));
        Call(reader, reads);

        Assert.InRange(core.Gateway.ForwardedCount - forwarded, 20, 30);
        Assert.Equal(transactions, core.Transactions.CompletedCount);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public void A_flag_is_never_set_while_its_data_cannot_be_written(int pairs)
    {
        var (writer, flags) = SeparateLeaders();
        Call(writer, "MSET a old b busy");
        _calm.Run(100_000);
        var data = writer.Node.GroupOf("a")!.Id;
        foreach (var node in Cluster.Nodes)
            Cluster.Network.Deaf.Add((node.Number, data));

        var replies = Send(writer, Repeat(pairs, "SET a new", "SET b ready"));
        for (var seconds = 0; seconds < 90 && !writer.IsIdle; seconds++)
            _calm.Run(1_000_000);

        Assert.Equal(2 * pairs, replies.Count);
        Assert.DoesNotContain("OK", replies);
        Assert.Equal(["busy"], Call(Connect(flags), "GET b"));
    }

    [Fact]
    public void A_read_follows_the_earlier_write_to_another_shard()
    {
        var (one, other) = (Connect(Cluster.Node(1)), Connect(Cluster.Node(4)));
        for (var round = 1; round <= 20; round++)
        {
            var (first, second) = (Send(one, $"SET a {round}", "GET b"), Send(other, $"SET b {round}", "GET a"));
            _calm.WaitUntil(() => one.IsIdle && other.IsIdle);
            Assert.Contains($"{round}", (string[])[first[1], second[1]]);
        }
    }

    /// <summary>Connects to node 4, which then leads the shard of a and has no replica of that of b.</summary>
    private (ClientConnection Client, SimulatedNode LeaderOfB) SeparateLeaders()
    {
        var node = Cluster.Node(4);
        _calm.MoveLeader(node.GroupOf("a")!.Id, node);
        _calm.Run(500_000);
        Assert.Null(node.GroupOf("b"));
        return (Connect(node), _calm.NodeOf(_calm.Leader!));
    }

    private static ClientConnection Connect(SimulatedNode node) => new(node, isStandalone: true);

    private static string[] Repeat(int count, params string[] lines) =>
        [.. Enumerable.Repeat(lines, count).SelectMany(all => all)];

    private static List<string> Send(ClientConnection connection, params string[] lines)
    {
        var replies = new List<string>();
        foreach (var line in lines)
            connection.Send(line.Split(' '), reply => replies.Add($"{reply}"));
        connection.Flush();
        return replies;
    }

    private List<string> Call(ClientConnection connection, params string[] lines)
    {
        var replies = Send(connection, lines);
        _calm.WaitUntil(() => connection.IsIdle);
        return replies;
    }
}
