using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>The tenant shop has the databases 3 and 4, and the tenant blog has database 5.</summary>
public sealed class StorageQuotaTests
{
    private const int BytesMax = 20_000;
    private const int KeyBytes = 500;
    private const string Full = "OOM tenant 'shop' has reached its storage quota of 20000 bytes; delete keys, or raise "
        + "its bytesMax in the policy";
    private const string Aborted = "EXECABORT Transaction discarded because of: " + Full;

    private static readonly string s_value = new('v', KeyBytes - "k000".Length);

    private readonly CalmCluster _calm = new();

    public StorageQuotaTests() => SetQuota(BytesMax);

    private SimulatedCluster Cluster => _calm.Cluster;

    // The keys a and b are in different shards.
    [Fact]
    public void Only_writes_that_may_grow_a_full_tenant_are_refused()
    {
        Call(0, "SET a 1");
        Call(3, "SET a 1", "SET b 1", "RPUSH list 1 2");
        Fill(database: 4, BytesMax);

        Assert.All(
            ["SET a 2", "RPUSH list 3", "MSET a 2 b 2", "COPY a b", "SHARDSTORE.ONCE 1 0 1 SET a 2", "SWAPDB 0 4",
                "EVAL redis.call('del','a');redis.pcall('set','a',2) 1 a",
                "EVAL redis.call('del','a');redis.call('set','b',2345) 2 a b",
                "EVAL #!lua\tflags=allow-oom\nredis.call('set','a',2) 1 a"],
            line => Assert.Equal(Full, Call(3, line)));
        Assert.All(
            ["MOVE a 4", "COPY a {a}2 DB 4", "EVAL redis.call('select',3);redis.call('set','a',2) 1 a"],
            line => Assert.Equal(Full, Call(0, line)));
        Assert.Equal(Aborted, Call(3, "MULTI", "DEL a", "SET a 2", "EXEC"));
        Assert.Equal(Aborted, Call(0, "MULTI", "SET a 2", "SELECT 3", "SET b 2", "EXEC"));
        Assert.Equal(("1", "1"), (Call(3, "GET a"), Call(0, "GET a")));

        Assert.All(
            ["COPY a {a}2 DB 0", "EXPIRE a 1000", "LPOP list", "MOVE a 4", "MOVE b 0", "DEL a list",
                "EVAL redis.call('select',0);return(redis.call('incr','n')) 1 n"],
            line => Assert.Equal("1", Call(3, line)));
        Assert.Equal("2", Call(3, "MULTI", "SELECT 5", "MSET a 2 b 2", "EXEC", "GET b"));
    }

    [Theory]
    [InlineData("EVAL redis.call('del','a');redis.call('xadd','{a}log','*','f','v') 1 a")]
    [InlineData("EVAL redis.call('xadd','b','*','f','v');redis.call('del','a') 2 a b")]
    [InlineData("MULTI", "DEL a", "XADD {a}log * f v", "EXEC")]
    [InlineData("MULTI", "XADD b * f v", "DEL a", "EXEC")]
    public void A_full_tenant_may_add_less_than_it_frees(params string[] cleanup)
    {
        Call(3, $"SETRANGE a {BytesMax} x");
        AwaitExchange();
        Assert.Equal(Full, Call(3, "XADD b * f v"));
        Call(3, cleanup);
        Assert.Equal(("0", "1"), (Call(3, "EXISTS a"), Call(3, "EXISTS b {a}log")));
    }

    [Fact]
    public void Short_requests_cannot_store_a_multiple_of_the_quota()
    {
        string[][] huge =
        [
            ["SETRANGE a 500000 x"], ["EVAL redis.call('set','a',string.rep('x',500000)) 1 a"],
            ["MULTI", "SETRANGE a 500000 x", "EXEC"], ["MULTI", "SET b 1", "SETRANGE a 500000 x", "EXEC"],
        ];
        Assert.All(huge, lines => Assert.Contains("OOM tenant 'shop' has no room for 5000", Call(3, lines)));
        // A bitmap is sparse, so only the pages with bits count.
        var fields = Enumerable.Range(1, 125).Select(page => $" SET u8 #{(page * 4080) - 1} 1");
        Assert.Contains("OOM tenant 'shop' has no room for 51", Call(3, "BITFIELD a" + string.Concat(fields)));
        Assert.Equal("1", Call(3, "SETBIT a 4000000 1", "DEL a"));
        Assert.Equal("0", Call(3, "DBSIZE"));

        Call(3, $"SETRANGE a {BytesMax - KeyBytes} x");
        foreach (var copy in (string[])["COPY a {a}#", "BITOP NOT {a}# a", "EVAL redis.call('copy','a','{a}#') 1 a"])
        {
            AwaitExchange();
            Assert.Equal(Full, Call(3, [.. Enumerable.Range(0, 10).Select(i => copy.Replace("#", $"{i}"))]));
            Assert.Equal("1", Call(3, "DEL {a}0", "DBSIZE"));
        }
    }

    [Fact]
    public void Deleting_keys_or_raising_the_quota_lets_the_tenant_write_again()
    {
        Call(3, "RPUSH list " + string.Join(' ', Enumerable.Repeat(s_value, BytesMax / s_value.Length)));
        AwaitExchange();
        Assert.Equal(Full, Call(3, "SET a 1"));

        Call(3, "DEL list");
        Fill(database: 3, BytesMax);
        Assert.Equal(Full, Call(3, "SET a 1"));

        SetQuota(BytesMax + 1);
        Assert.Equal("OK", Call(3, "SET a 1"));
        Call(3, "FLUSHDB");
        AwaitExchange();
        Assert.All(Cluster.Nodes, node => Assert.Equal(0, StoredBytes(node, database: 3)));
    }

    [Fact]
    public void A_tenant_exceeds_its_quota_by_less_than_it_writes_in_three_exchanges()
    {
        var reachedMicros = 0L;
        for (var key = 1; Call(3, $"SET k{key:D3} {s_value}") == "OK"; key++)
        {
            if (key == BytesMax / KeyBytes)
                reachedMicros = _calm.World.NowMicros;
            Assert.True(key < 1000);
        }
        Assert.InRange(_calm.World.NowMicros - reachedMicros, 0, 3 * TenantExchange.PeriodMicros);
    }

    [Fact]
    public void Quotas_follow_the_data_while_there_is_no_controller()
    {
        foreach (var node in Cluster.Nodes)
            Cluster.Network.Mute.Add((node.Number, BootstrapLayout.MetaGroup));
        _calm.WaitUntil(() => Cluster.Nodes.All(node => !node.Core!.Meta.IsLeader));
        AwaitExchange();

        Fill(database: 3, BytesMax);
        Assert.Equal(Full, Call(3, "SET a 1"));
        Call(3, "DEL k000");
        AwaitExchange();
        Assert.Equal("OK", Call(3, "SET a 1"));
        Assert.DoesNotContain(Cluster.Nodes, node => node.Core!.Meta.IsLeader);
    }

    /// <summary>A shard that was left out would open the full tenant, and one that counted twice would close the other.
    /// </summary>
    [Fact]
    public void Quotas_hold_through_failovers_moves_splits_and_merges()
    {
        Fill(database: 3, BytesMax);
        Fill(database: 5, BytesMax - KeyBytes);
        var (moves, reshards, refusals) = (new MovePlan(Cluster), new ReshardPlan(Cluster), 0);
        moves.Start();
        reshards.Start();
        // A crash can make a split fail.
        for (var round = 0; round < 4 || (round < 20 && !Cluster.Node(1).Core!.Meta.State.Reshards.Records.Values
            .Any(each => each.Stage == ReshardStage.Done)); round++)
        {
            var victim = Cluster.Nodes.FirstOrDefault(node => round % 2 == 0 && node.Core!.Meta.IsLeader)
                ?? Cluster.Nodes.MaxBy(node => node.Core!.Routing.LedShards.Length)!;
            victim.Crash(losesPower: false, "failover");
            Probe(() => refusals++);
            victim.Start();
            // Its loops close the databases at their next tick after the first totals have arrived.
            _calm.WaitUntil(
                () => victim.Core!.Hosts.All.All(host => host.Admission.Quotas.HasFull));
            Probe(() => refusals++);
        }
        moves.Stop();
        reshards.Stop();
        _calm.WaitUntil(() => _calm.IsAtRest);
        AwaitExchange();

        var state = Cluster.Node(1).Core!.Meta.State;
        Assert.Contains(state.Reshards.Records.Values, each => each.Stage == ReshardStage.Done);
        Assert.Contains(state.Migrations.Values, each => each.Stage == MigrationStage.Done);
        Assert.InRange(refusals, 50, int.MaxValue);
        Assert.All(Cluster.Nodes, node =>
            Assert.Equal([BytesMax, BytesMax - KeyBytes], [StoredBytes(node, 3), StoredBytes(node, 5)]));
    }

    private static long StoredBytes(SimulatedNode node, int database) =>
        node.Core!.Hosts.Tenants.Directory.OfDatabase(database).Totals.StoredBytes;

    private void Probe(Action onRefused)
    {
        for (var i = 0; i < 20; i++, _calm.Run(60_000))
        {
            if (Cluster.Node(Cluster.RandomNode()) is not { IsServing: true } node)
                continue;
            var connection = new ClientConnection(node, isStandalone: true);
            string[] overwrite = ["SET", $"k{i:D3}", s_value];
            connection.Configure("SELECT", "5");
            connection.Send(overwrite, reply => Assert.DoesNotContain("OOM", reply?.Text ?? ""));
            connection.Configure("SELECT", "3");
            var gateway = node.Core!.Gateway;
            var retriesBefore = gateway.RetryCount;
            connection.Send(overwrite, reply =>
            {
                // A write that may have reached a failed leader is never refused.
                Assert.True(reply is not { IsError: false } || gateway.RetryCount > retriesBefore);
                if (reply?.Text == Full)
                    onRefused();
            });
            connection.Close();
        }
    }

    private void SetQuota(long bytesMax)
    {
        var policy = new SetPolicy($$"""
            {"tenants": [{"name": "shop", "users": ["shop"], "databases": [3, 4], "bytesMax": {{bytesMax}} },
                {"name": "blog", "users": ["blog"], "databases": [5], "bytesMax": {{BytesMax}} }]}
            """);
        Cluster.Node(1).OnLoop(core => core.Meta.Propose(policy, result => Assert.True(result.Ok, result.Error)));
        AwaitExchange();
    }

    private void Fill(int database, int bytes)
    {
        AwaitExchange();
        var lines = Enumerable.Range(0, bytes / KeyBytes).Select(i => $"SET k{i:D3} {s_value}");
        Assert.Equal("OK", Call(database, [.. lines]));
        AwaitExchange();
    }

    private void AwaitExchange() => _calm.Run(4 * TenantExchange.PeriodMicros);

    /// <summary>Returns the last reply.</summary>
    private string? Call(int database, params string[] lines)
    {
        var connection = new ClientConnection(Cluster.Node(Cluster.RandomNode()), isStandalone: true);
        string? last = null;
        connection.Configure("SELECT", $"{database}");
        foreach (var line in lines)
            connection.Send([.. line.Split(' ').Select(word => word.Replace('\t', ' '))], reply => last = reply?.Text);
        _calm.WaitUntil(() => connection.IsIdle);
        connection.Close();
        return last;
    }
}
