using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Server.Admission;
using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>The tenant slow is delayed above its maximum, and the tenant strict gets errors. The keys a and b are in
/// different shards.</summary>
public sealed class TenantRateTests
{
    private const int UnitsMax = 400;
    private const long Second = 1_000_000;
    private const string Throttled = "SHARDSTORE.THROTTLED tenant 'strict' exceeds its 400 units/s; retry later";

    private readonly CalmCluster _calm = new(loops: 2);

    public TenantRateTests()
    {
        var users = ImmutableSortedDictionary.CreateRange(
            ((string[])["default", "slow", "strict"]).Select(name => KeyValuePair.Create(name, "on nopass ~* +@all")));
        Cluster.Node(1).OnLoop(core => core.Meta.Propose(new SetUsers(users, Replaces: 0), _ => { }));
        SetMaximum(UnitsMax);
    }

    private SimulatedCluster Cluster => _calm.Cluster;

    [Fact]
    public void A_maximum_follows_the_load_to_another_node_although_the_controller_fails()
    {
        var controller = Cluster.Nodes.First(node => node.Core!.Meta.IsLeader);
        var others = Cluster.Nodes.Where(node => node != controller).ToArray();
        var before = new Load(Connect(others[0], "slow"), "GET a");
        _calm.Run(2 * Second);
        Assert.InRange(RateOf(2 * Second, before), 0.9 * UnitsMax, 1.1 * UnitsMax);

        before.Stop();
        controller.Crash(losesPower: false, "failover");
        var after = new Load(Connect(others[1], "slow"), "GET a");
        _calm.Run(5 * Second);
        Assert.InRange(RateOf(2 * Second, after), 0.9 * UnitsMax, 1.1 * UnitsMax);
    }

    /// <summary>The tenant always waits somewhere in its transactions, which use the keys of the other client.
    /// </summary>
    [Fact]
    public void A_maximum_holds_through_failovers_moves_and_splits_and_blocks_no_transaction()
    {
        const string transfer = "MULTI;INCR a;DECR b;EXEC";
        const double unitsPerCommand = (2 + (2 * RequestUnits.Write)) / 4.0;
        Load[] slow = [.. ((int[])[1, 1, 2]).Select(node => new Load(Connect(Cluster.Node(node), "slow"), transfer))];
        var (moves, reshards) = (new MovePlan(Cluster), new ReshardPlan(Cluster));
        var other = new Load(Connect(Cluster.Node(1), "default"), "MULTI;INCR b;DECR a;EXEC", depth: 1);
        _calm.Run(2 * Second);
        moves.Start();
        reshards.Start();
        foreach (var victim in (SimulatedNode[])[Cluster.Node(3), Cluster.Node(4)])
        {
            victim.Crash(losesPower: false, "failover");
            Assert.InRange(RateOf(3 * Second, slow) * unitsPerCommand, 0, 1.35 * UnitsMax);
            victim.Start();
            Assert.InRange(RateOf(3 * Second, slow) * unitsPerCommand, 0, 1.35 * UnitsMax);
        }
        moves.Stop();
        reshards.Stop();
        _calm.Run(4 * Second);
        Assert.InRange(RateOf(3 * Second, slow) * unitsPerCommand, 0.9 * UnitsMax, 1.1 * UnitsMax);
        Assert.InRange(RateOf(Second, other), 4, double.MaxValue);

        Load[] all = [.. slow, other];
        Array.ForEach(all, load => load.Stop());
        _calm.WaitUntil(() => all.All(load => load.Connection.IsIdle) && _calm.IsAtRest);
        var balances = Call(other.Connection, "GET a", "GET b");
        Assert.Equal(0, balances.Sum(text => int.Parse(text!, provider: null)));
        var state = Cluster.Node(1).Core!.Meta.State;
        Assert.Contains(state.Reshards.Records.Values, each => each.Stage == ReshardStage.Done);
        Assert.Contains(state.Migrations.Values, each => each.Stage == MigrationStage.Done);
    }

    [Fact]
    public void A_tenant_in_debt_can_log_in_and_check_health_and_resumes_when_its_maximum_is_lifted()
    {
        SetMaximum(20);
        var waiting = Connect(Cluster.Node(1), "slow");
        Call(waiting, $"SETRANGE a {128 << 10} x");
        waiting.Send(["GET", "b"], _ => { });
        var startMicros = _calm.World.NowMicros;
        Assert.Equal(["PONG", "OK"], Call(Connect(Cluster.Node(1), "slow"), "PING", "SELECT 1").AsEnumerable());
        Assert.Equal(["OK"], Call(Connect(Cluster.Node(1), "default"), "SET b 1").AsEnumerable());
        Assert.InRange(_calm.World.NowMicros - startMicros, 0, Second);
        _calm.Run(2 * Second);
        Assert.False(waiting.IsIdle);

        SetMaximum(0);
        Assert.True(waiting.IsIdle);
    }

    [Fact]
    public void Errors_never_hit_the_state_of_a_connection_or_a_part_of_a_transaction()
    {
        var client = Connect(Cluster.Node(1), "strict");
        Assert.DoesNotContain(Throttled, Call(client, ["MULTI", .. Enumerable.Repeat("INCR a", 200), "EXEC"]));

        var replies = Call(client, "GET a", "SELECT 0", "MULTI", "INCR a", "INCR a", "EXEC", "PING");
        Assert.Equal([Throttled, "OK", "OK", Throttled, Throttled], replies[..5].AsEnumerable());
        Assert.StartsWith("EXECABORT", replies[5], StringComparison.Ordinal);
        Assert.Equal("PONG", replies[6]);
        replies = Call(client, "CLIENT SETNAME worker", "CLIENT GETNAME", "GET a");
        Assert.Equal(["OK", "worker", Throttled], replies.AsEnumerable());

        // Refused requests add no debt, so a client that keeps trying still gets its rate.
        var load = new Load(client, "GET a", depth: 8);
        _calm.Run(4 * Second);
        Assert.InRange(RateOf(2 * Second, load), 0.9 * UnitsMax, 1.1 * UnitsMax);
        load.Stop();
        _calm.Run(Second);
        Assert.Equal(["200"], Call(client, "GET a").AsEnumerable());
    }

    [Fact]
    public void A_light_client_on_another_node_shortens_the_queues_of_bulk_loads()
    {
        var node = Cluster.Node(1);
        SetMaximum(0);
        var watch = node.Server!.Admission.Watch;
        Assert.True(IsBulkOnlyAfterWaiting());
        Call(Connect(Cluster.Node(2), "default"), "GET a");
        Assert.False(IsBulkOnlyAfterWaiting());
        _calm.Run(BulkWatch.LightMemoryMicros + Second);
        Assert.True(IsBulkOnlyAfterWaiting());

        bool IsBulkOnlyAfterWaiting()
        {
            watch.OnWaiting(node.Clock.Reading);
            _calm.Run(Second / 2);
            return watch.IsBulkOnly(node.Clock.Reading);
        }
    }

    [Theory]
    [InlineData(true, "0")]
    [InlineData(false, "1")]
    public void A_delayed_write_is_dropped_only_if_its_client_has_gone(bool isGone, string exists)
    {
        var client = Connect(Cluster.Node(1), "slow");
        Call(client, $"SETRANGE a {128 << 10} x");
        client.Send(["SET", "b", "late"], _ => { });
        _calm.Run(Second / 10);
        client.Socket.IsAbandoned = isGone;
        client.Close();
        _calm.Run(2 * Second);
        Assert.Equal(exists, Call(Connect(Cluster.Node(1), "default"), "EXISTS b")[0]);
    }

    [Fact]
    public void A_refused_write_takes_the_rest_of_its_pipeline_with_it()
    {
        var (client, replies) = (Connect(Cluster.Node(1), "strict"), new List<string?>());
        for (var piece = 0; piece < 30; piece++, _calm.Run(5_000))
        {
            for (var i = 0; i < 10; i++)
                client.Send(["SET", "a", "1"], reply => replies.Add(reply?.Text));
        }
        _calm.WaitUntil(() => client.IsIdle);
        Assert.Equal([Throttled], replies.SkipWhile(reply => reply == "OK").Distinct());
        Assert.Equal("OK", Call(client, "SET a 2")[0]);
    }

    [Fact]
    public void Handshakes_use_no_quota()
    {
        for (var i = 0; i < 8; i++)
        {
            var client = Connect(Cluster.Node(1), "strict");
            Call(client, "COMMAND", "INFO server");
            Assert.Equal("0", Call(client, "EXISTS a")[0]);
        }
    }

    [Fact]
    public void Bursts_through_one_node_get_the_whole_rate()
    {
        var client = Connect(Cluster.Node(1), "strict");
        Call(client, "GET a");
        for (var burst = 0; burst < 8; burst++)
        {
            _calm.Run(Second / 2);
            Assert.DoesNotContain(Throttled, Call(client, [.. Enumerable.Repeat("GET a", UnitsMax * 9 / 20)]));
        }
    }

    /// <summary>Each request causes about 100 units, of which a burst covers 20.</summary>
    [Theory]
    [InlineData("COPY a {a}2 REPLACE")]
    [InlineData("COPY a b REPLACE")]
    [InlineData("SUNIONSTORE {s}2 s")]
    [InlineData("EVAL for\ti=1,25\tdo\tredis.call('set','b',i)end 1 b")]
    public void Caused_work_is_paid_off_at_the_whole_rate_before_the_next_request(string line)
    {
        SetMaximum(40);
        var members = string.Join(' ', Enumerable.Range(0, 50).Select(i => $"{i:D500}"));
        Call(Connect(Cluster.Node(1), "default"), line[0] == 'S' ? $"SADD s {members}" : $"SETRANGE a {25 << 10} x");
        foreach (var node in (SimulatedNode[])[Cluster.Node(1), Cluster.Node(2)])
        {
            var (client, answeredMicros) = (Connect(node, "slow"), 0L);
            client.Send(line.Split(' '), _ => answeredMicros = _calm.World.NowMicros);
            Call(client, "EXISTS a");
            Assert.InRange(_calm.World.NowMicros - answeredMicros, 1.8 * Second, 3.5 * Second);
        }
    }

    [Fact]
    public void A_lasting_connection_gets_its_share_beside_short_ones_on_any_loop()
    {
        const int webClients = 8;
        var node = Cluster.Node(1);
        Load[] workers = [.. ((int[])[0, 1])
            .Select(loop => new Load(Connect(node, "slow", loop), "SET a 1", depth: 1))];
        _calm.Run(3 * Second);
        for (var i = 0; i < webClients; i++)
            SendOnNewConnection();
        _calm.Run(Second);
        var share = (double)UnitsMax / RequestUnits.Write / (webClients + workers.Length);
        Assert.All(workers, worker => Assert.InRange(RateOf(18 * Second, worker), 0.7 * share, 1.5 * share));

        void SendOnNewConnection()
        {
            var web = Connect(node, "slow", loop: 0);
            web.Send(["SET", "b", "1"], _ => SendOnNewConnection());
            web.Close();
        }
    }

    private static ClientConnection Connect(SimulatedNode node, string user, int? loop = null)
    {
        var connection = new ClientConnection(node, isStandalone: true, loop);
        connection.Configure("AUTH", user, "any");
        return connection;
    }

    private void SetMaximum(int unitsMax)
    {
        var policy = new SetPolicy($$"""
            {"tenants": [{"name": "slow", "users": ["slow"], "unitsMax": {{unitsMax}} },
                {"name": "strict", "users": ["strict"], "unitsMax": {{unitsMax}}, "excess": "error"}]}
            """);
        Cluster.Node(1).OnLoop(core => core.Meta.Propose(policy, result => Assert.True(result.Ok, result.Error)));
        _calm.Run(Second);
    }

    private string?[] Call(ClientConnection connection, params string[] lines)
    {
        var replies = new List<string?>();
        foreach (var line in lines)
            connection.Send(line.Split(' '), reply => replies.Add(reply?.Text));
        _calm.WaitUntil(() => connection.IsIdle);
        return [.. replies];
    }

    /// <summary>Returns the replies per second that are not errors.</summary>
    private double RateOf(long micros, params Load[] loads)
    {
        var before = loads.Sum(load => load.Served);
        _calm.Run(micros);
        return (loads.Sum(load => load.Served) - before) * 1e6 / micros;
    }

    /// <summary>Keeps a number of copies of some commands in progress.</summary>
    private sealed class Load
    {
        private readonly string[][] _commands;
        private bool _isStopped;

        public Load(ClientConnection connection, string commands, int depth = 16)
        {
            (Connection, _commands) = (connection, [.. commands.Split(';').Select(line => line.Split(' '))]);
            for (var i = 0; i < depth; i++)
                Send();
        }

        public ClientConnection Connection { get; }

        public int Served { get; private set; }

        public void Stop() => _isStopped = true;

        private void Send()
        {
            foreach (var command in _commands)
                Connection.Send(command, reply => OnReply(reply, isLast: command == _commands[^1]));
        }

        private void OnReply(RespReply? reply, bool isLast)
        {
            Served += reply is { IsError: false } ? 1 : 0;
            if (isLast && !_isStopped && Connection.IsOpen)
                Send();
        }
    }
}
