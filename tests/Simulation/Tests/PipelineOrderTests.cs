using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Storage;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>A pipeline writes a result in one shard, and then signals that in another. The nodes run with
/// pipeline-order writes and read-mode lease, whose reads take the shortest path.</summary>
public sealed class PipelineOrderTests
{
    private const string Result = "a";
    private const string Signal = "b";
    private const string AnyCommand = "EVAL return(redis.call(unpack(ARGV))) 1 b";
    private const long StallMicros = 100_000;

    private readonly CalmCluster _calm =
        new(configure: shape => shape with { PipelineOrder = PipelineOrder.Writes, HasLeases = true });
    private readonly ReplicaGroup _results;

    public PipelineOrderTests()
    {
        Assert.Equal("OK", Call(Connect(1), $"MSET {Result} old {Signal} busy"));
        _calm.Run(StallMicros);
        _results = Cluster.Nodes.Select(node => node.GroupOf(Result)).First(group => group?.IsReadyLeader == true)!;
        Assert.NotEqual(_calm.Leader!.Id, _results.Id);
    }

    public static TheoryData<string> Readers =>
        [.. SignalKinds.Readers.Select(reader => reader.Name).Except([SignalKinds.PipelinedReads])];

    private SimulatedCluster Cluster => _calm.Cluster;

    private long TimedOutCount => Cluster.Alive.Sum(node => node.Core!.Gateway.Holds.TimedOutCount);

    [Theory]
    [InlineData("SET b ready", "GET b", "ready")]
    [InlineData("DEL b", "SET b mine NX", "OK")]
    [InlineData("SET b ready", "EVAL return(redis.call('get',KEYS[1])) 1 b", "ready")]
    [InlineData("SET b ready", "EVAL_RO return(redis.call('get',KEYS[1])) 1 b", "ready")]
    [InlineData("EVAL redis.call('set','b','ready') 1 {b}other", "GET b", "ready")]
    [InlineData("SET b ready", "MGET b {a}missing", "ready")]
    [InlineData("SET b ready", "KEYS b", "b")]
    [InlineData("SET b ready", "SCAN 0 COUNT 1000", "0")]
    public void No_client_sees_the_signal_before_the_result(string signal, string poll, string expected)
    {
        foreach (var (writer, reader) in Cluster.Nodes.SelectMany(one => Cluster.Nodes.Select(other => (one, other))))
        {
            // The first call of a script would not even be sent before the result is committed.
            Call(Connect(writer.Number), signal);
            Assert.Equal("OK", Call(Connect(1), $"MSET {Result} old {Signal} busy"));
            Publish(writer.Number, signal);
            var seen = Send(Connect(reader.Number), poll);
            _calm.Run(StallMicros / 2);
            Assert.Empty(seen);
            Cluster.Network.Deaf.Clear();
            _calm.WaitUntil(() => seen.Count > 0);
            Assert.Equal(expected, seen[0]);
            Assert.Equal("new", Call(Connect(reader.Number), $"GET {Result}"));
        }
        Assert.Equal(0, TimedOutCount);
    }

    [Theory]
    [MemberData(nameof(Readers))]
    public void Every_kind_of_reader_sees_a_busy_pipeline_in_order(string reader)
    {
        // It takes a while until an MGET has to lock its keys between the two writes.
        var (bursts, rounds) = reader == "MGET" ? (5, 80) : (1, 16);
        for (var i = 0; i < bursts; i++)
        {
            var (data, signal) = ($"{{a}}{i}", $"{{b}}{i}");
            var burst = new SignalBurst(Cluster, reader) { DataTag = data, SignalTag = signal, RoundCount = rounds };
            burst.Start(Cluster.Node(4), Cluster.Nodes.Take(3));
            _calm.WaitUntil(() => burst.IsDone);
            burst.Check();
            Assert.InRange(burst.SeenCount, 1, int.MaxValue);
        }
        Assert.Equal(0, TimedOutCount);
    }

    [Theory]
    [InlineData("MGET b a")]
    [InlineData("EVAL redis.call('dbsize')return(redis.call('mget','b','a')) 0")]
    public void A_read_across_shards_ends_and_keeps_the_order_although_its_keys_are_always_held(string read)
    {
        Assert.Equal("OK", Call(Connect(1), "MSET a 0 b 0"));
        foreach (var node in Cluster.Nodes.Concat(Cluster.Nodes))
            Write(Connect(node.Number));
        var (reader, startMicros) = (Connect(3), _calm.World.NowMicros);
        for (var i = 0; i < 5; i++)
        {
            int[]? seen = null;
            reader.Send(read.Split(' '), reply =>
                seen = [.. reply!.Value.Items.ToArray().Select(item => int.Parse(item.Text))]);
            _calm.WaitUntil(() => seen is not null);
            Assert.InRange(seen![0], 0, seen[1]);
        }
        Assert.InRange(_calm.World.NowMicros - startMicros, 0, 3_000_000);
        Assert.NotEqual(0, Cluster.Node(3).Core!.Transactions.LockCount);
        Assert.Equal(0, TimedOutCount);

        static void Write(ClientConnection writer)
        {
            writer.Configure("INCR", Result);
            writer.Send(["INCR", Signal], _ => Write(writer));
        }
    }

    [Theory]
    [InlineData(false, "PUBLISH done ready")]
    [InlineData(false, "MULTI;PUBLISH done ready;EXEC")]
    [InlineData(true, "MULTI;PUBLISH done ready;EXEC")]
    [InlineData(true, AnyCommand + " PUBLISH done ready")]
    public void A_message_follows_the_earlier_write(bool isStandalone, string signal)
    {
        var writer = new ClientConnection(isStandalone ? Cluster.Node(4) : _calm.NodeOf(_results), isStandalone);
        Assert.Equal("busy", Call(Connect(writer.Node.Number), AnyCommand + " GET b"));
        var pushes = 0;
        Send(new(Cluster.Node(1), isStandalone: true) { OnPush = _ => pushes++ }, "HELLO 3", "SUBSCRIBE done");
        StallResults();
        Send(writer, [$"SET {Result} new", .. signal.Split(';')]);
        _calm.Run(StallMicros);
        Assert.Equal(1, pushes);
        Cluster.Network.Deaf.Clear();
        _calm.WaitUntil(() => pushes == 2);
        Assert.Equal(0, TimedOutCount);
    }

    [Fact]
    public void A_script_that_has_pushed_before_is_not_sent_until_the_earlier_writes_are_committed()
    {
        Assert.Equal("1", Call(Connect(4), AnyCommand + " RPUSH {b}jobs first"));
        StallResults();
        Send(Connect(4), $"SET {Result} new", AnyCommand + " RPUSH {b}jobs second");
        _calm.Run(StallMicros);
        Assert.Equal("1", Call(Connect(1), "LLEN {b}jobs"));
    }

    [Fact]
    public void The_cluster_port_of_each_replica_waits_too_and_other_keys_do_not()
    {
        Publish(writer: 4, "SET b ready");
        var seen = Enumerable.Range(1, 3).Select(node =>
        {
            var connection = new ClientConnection(Cluster.Node(node), isStandalone: false);
            connection.Configure("READONLY");
            return Send(connection, "GET b");
        }).ToArray();
        Assert.Equal("1", Call(Connect(1), "INCR {b}other"));
        _calm.Run(StallMicros / 2);
        Assert.All(seen, Assert.Empty);
        Cluster.Network.Deaf.Clear();
        _calm.WaitUntil(() => seen.All(replies => replies is ["ready"]));
        Assert.Equal(0, TimedOutCount);
    }

    [Fact]
    public void A_new_leader_of_the_signal_waits_too()
    {
        Publish(writer: 4, "SET b ready");
        var (old, next) = (_calm.Leader!, Cluster.Node((_calm.NodeOf(_calm.Leader!).Number % 3) + 1));
        _calm.NodeOf(old).OnLoopOf(old.Id, host =>
        {
            old.Raft.TransferLeadership(next.Group(old.Id)!.Raft.Self, host.NowMicros);
            host.MarkDirty(old);
        });
        _calm.WaitUntil(() => next.Group(old.Id)!.IsReadyLeader);
        var seen = Send(new ClientConnection(next, isStandalone: false), "GET b");
        _calm.Run(StallMicros / 4);
        Assert.Empty(seen);
        Cluster.Network.Deaf.Clear();
        _calm.WaitUntil(() => seen is ["ready"]);
    }

    [Fact]
    public void A_replica_whose_store_is_replaced_meanwhile_waits_too()
    {
        StallResults();
        var node = Cluster.Node((_calm.NodeOf(_calm.Leader!).Number % 3) + 1);
        var replica = node.Group(_calm.Leader!.Id)!;
        Send(Connect(4), $"SET {Result} new", "SET b ready");
        node.OnLoopOf(replica.Id, _ => replica.Break(new StorageCorruptException("store", 0, "a bit"), waiting: null));
        _calm.WaitUntil(() => replica.IsBroken);
        _calm.WaitUntil(() => !replica.IsBroken);
        var connection = new ClientConnection(node, isStandalone: false);
        connection.Configure("READONLY");
        var seen = Send(connection, "GET b");
        _calm.Run(StallMicros / 4);
        Assert.Empty(seen);
        Cluster.Network.Deaf.Clear();
        _calm.WaitUntil(() => seen is ["ready"]);
        Assert.Equal(0, TimedOutCount);
    }

    [Fact]
    public void The_keys_are_released_after_the_node_of_the_pipeline_has_failed()
    {
        Publish(writer: 4, "SET b ready");
        Cluster.Node(4).Crash(losesPower: false, "the node of the pipeline fails");
        Cluster.Network.Deaf.Clear();
        Assert.Equal("ready", Call(Connect(1), "GET b"));
        Assert.NotEqual(0, TimedOutCount);
    }

    [Fact]
    public void With_the_order_shard_the_signal_does_not_wait()
    {
        Cluster.Node(4).Server!.Live.PipelineOrder = PipelineOrder.Shard;
        Publish(writer: 4, "SET b ready");
        Assert.Equal("ready", Call(Connect(1), "GET b"));
    }

    [Fact]
    public void Pipelines_and_transactions_that_use_the_same_keys_in_any_order_never_wait_for_a_timeout()
    {
        const int Rounds = 30;
        string[][] pipelines =
        [
            ["INCR a", "INCR b"], ["INCR b", "GET b", "INCR a", "GET b"], ["MULTI", "INCR a", "INCR b", "EXEC"],
            ["INCR b", "INCR a", "MGET a b"], ["INCR b", "EVAL redis.call('get','b')redis.call('incr','a') 1 a"],
        ];
        Assert.Equal("2", Call(Connect(1), "DEL a b"));
        var left = 0;
        foreach (var (node, lines) in Cluster.Nodes.SelectMany(node => pipelines.Select(lines => (node, lines))))
        {
            left++;
            Repeat(Connect(node.Number), lines, Rounds);
        }
        var expected = $"{left * Rounds}";
        for (var before = left; left > 0; before = left)
            _calm.WaitUntil(() => left < before);
        Assert.Equal((expected, expected), (Call(Connect(1), "GET a"), Call(Connect(1), "GET b")));
        Assert.Equal(0, TimedOutCount);

        void Repeat(ClientConnection connection, string[] lines, int rounds)
        {
            foreach (var line in lines[..^1])
                connection.Send(line.Split(' '), reply => Assert.False(reply!.Value.IsError));
            connection.Send(lines[^1].Split(' '), _ =>
            {
                if (rounds > 1)
                    Repeat(connection, lines, rounds - 1);
                left -= rounds > 1 ? 0 : 1;
            });
        }
    }

    /// <summary>Returns when the signal is applied. The result is not committed until its followers hear again.
    /// </summary>
    private void Publish(int writer, string signal)
    {
        StallResults();
        var applied = _calm.Leader!.Raft.AppliedIndex;
        Send(Connect(writer), $"SET {Result} new", signal);
        _calm.WaitUntil(() => _calm.Leader!.Raft.AppliedIndex > applied);
    }

    private void StallResults()
    {
        // The last steps of an earlier MSET are entries too.
        _calm.Run(StallMicros);
        foreach (var node in Cluster.Nodes.Where(node => node != _calm.NodeOf(_results)))
            Cluster.Network.Deaf.Add((node.Number, _results.Id));
    }

    private ClientConnection Connect(int node) => new(Cluster.Node(node), isStandalone: true);

    private static List<string?> Send(ClientConnection connection, params string[] lines)
    {
        var replies = new List<string?>();
        foreach (var line in lines)
        {
            connection.Send(line.Split(' '), reply =>
                replies.Add(reply is { Items.IsEmpty: false } array ? array.Items.Span[0].Text : $"{reply}"));
        }
        connection.Flush();
        return replies;
    }

    private string? Call(ClientConnection connection, string line)
    {
        var replies = Send(connection, line);
        _calm.WaitUntil(() => replies.Count > 0);
        _calm.Run(StallMicros / 10);
        return replies[0];
    }
}
