using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Tests.Commands;
using ShardStore.Resp;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Users;

/// <summary>The rules db=, alldbs and resetdbs. The texts are those of Valkey 9.1.</summary>
public sealed class DatabaseRuleTests : IAsyncLifetime
{
    private const string NoDatabase = "-NOPERM No permissions to access database";

    private readonly LocalCluster _cluster = LocalCluster.Start();
    private RespClient _admin = null!;
    private RespClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        (_admin, _client) = (await _cluster.ConnectAsync(), await _cluster.ConnectAsync());
        Change("on nopass ~* &* +@all db=3,1");
        Assert.StartsWith("{", _client.Call("hello 3 auth app any"));
    }

    public async ValueTask DisposeAsync()
    {
        _admin.Dispose();
        _client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("alldbs", "off resetchannels -@all")]
    [InlineData("db=1 reset", "off resetchannels -@all")]
    [InlineData("~db=1 &resetdbs", "off ~db=1 resetchannels &resetdbs -@all")]
    [InlineData("db=5 DB=03,1,1", "off resetchannels db=1,3 -@all")]
    [InlineData("resetdbs", "off resetchannels resetdbs -@all")]
    [InlineData("(&* db=49)", "off resetchannels -@all (&* db=49 -@all)")]
    public void Only_a_restriction_is_stored(string rules, string stored)
    {
        var user = UserRules.Apply(new User("app"), rules.Split(' '), AllCommands.Table, out _)!;
        Assert.Equal(stored, user.TellRules());
        Assert.Equal(stored, UserRules.Read("app", stored).TellRules());
    }

    [Fact]
    public void Invalid_lists_are_refused()
    {
        const string error = "-ERR Error in ACL SETUSER modifier";
        Assert.All(["db=", "db=1,", "db=,1", "db=a", "db+=1"],
            rule => Assert.Equal($"{error} '{rule}': Syntax error", _admin.Call($"acl setuser app {rule}")));
        Assert.All(["-1", "50"], number => Assert.Equal(
            $"{error} 'db={number}': The provided database ID is out of range: {number} is not between 0 and 49",
            _admin.Call($"acl setuser app db={number}")));
    }

    [Fact]
    public void A_connection_starts_in_database_0_and_must_select_its_own()
    {
        Assert.All(
            ["get a", "dbsize", "keys *", "scan 0", "randomkey", "flushdb", "watch a", "move a 1", "copy a b db 1",
                "eval return 0", "cluster getkeysinslot 0 1", "cluster countkeysinslot 0", "clusterscan 0"],
            line => Assert.Equal(NoDatabase, _client.Call(line)));
        Assert.Equal(["+PONG", ":0", ":0", "+OK", "nil"],
            _client.Pipeline("ping", "publish c m", "spublish c m", "select 1", "get a"));
    }

    [Fact]
    public void Every_command_that_runs_on_a_shard_needs_a_database()
    {
        var rights = _cluster.Server.State.Users.Accounts.Find("app")!.Rights;
        var arguments = new RespArguments();
        Enumerable.Range(0, 8).ToList().ForEach(_ => arguments.Add(0));
        Assert.All(
            AllCommands.Table.WithSubcommands.Where(spec => spec is { IsListed: true, RunsOnShard: true }),
            spec => Assert.Equal(RefusalKind.Database, rights.Check(spec, arguments.List, DatabaseSet.Of(0)).Kind));
    }

    [Fact]
    public void Commands_that_reach_other_databases_need_those_too()
    {
        Assert.Equal(["+OK", "+OK"], _client.Pipeline("select 1", "set a 1"));
        Assert.All(
            ["select 2", "move a 2", "copy a b db 2", "copy a b db 3 replace db 2", "swapdb 1 2", "swapdb 2 1",
                "flushall", "monitor", "sync", "slowlog get", "shardstore.once 1 1 1 move a 2"],
            line => Assert.Equal(NoDatabase, _client.Call(line)));
        Assert.StartsWith("-ERR DB index is out of range", _client.Call("select 16"));
        Assert.StartsWith("-NOPERM BCAST", _client.Call("client tracking on bcast"));
        Assert.Equal([":1", ":1", "+OK"], _client.Pipeline("copy a 2 db 3", "move a 3", "flushdb"));
    }

    [Fact]
    public void The_keys_of_other_databases_are_not_counted()
    {
        _admin.Pipeline("mset {a}1 1 {a}2 2", "select 1", "set a 1");
        Assert.Contains("db0:keys=2", _admin.Call("info keyspace"));
        Assert.Matches("# Keyspace\\s+db1:keys=1,[^:]*$", _client.Call("info keyspace"));
        Assert.Matches("\"keys.count\"\\W+1\\b", _client.Call("memory stats"));
        Assert.DoesNotContain("db0", _client.Pipeline("multi", "info", "exec")[^1]);
        _client.Call("select 1");
        Assert.All(
            ["cluster slot-stats slotsrange 0 16383", "shardstore.hash a", "save", "bgsave"],
            line => Assert.Equal(NoDatabase, _client.Call(line)));

        Change("(+ping alldbs)");
        Assert.DoesNotContain("db0", _client.Call("info keyspace"));
        Change("(+info db=0)");
        Assert.Contains("db0:keys=2", _client.Call("info keyspace"));
    }

    [Fact]
    public async Task The_channels_that_the_user_may_not_use_are_not_listed()
    {
        using var subscriber = await _cluster.ConnectAsync();
        subscriber.Pipeline("subscribe app:news", "subscribe shop:news");
        Change("resetchannels &app:*");

        Assert.Equal("""["app:news"]""", _client.Call("pubsub channels"));
        Assert.Equal("""["shop:news", :0]""", _client.Call("pubsub numsub shop:news"));
    }

    [Fact]
    public void Commands_that_read_change_or_stop_the_shared_functions_and_scripts_need_all_databases()
    {
        _client.Call("select 1");
        Assert.All(
            ["function load replace code", "function delete library", "function flush", "function restore dump",
                "function kill", "function list", "function dump", "function stats", "script flush", "script kill"],
            line => Assert.Equal(NoDatabase, _client.Call(line)));
    }

    [Fact]
    public void A_transaction_is_checked_in_the_databases_that_it_selects()
    {
        Assert.Equal(["+OK", "+QUEUED", "+QUEUED", "[+OK, +OK]"],
            _client.Pipeline("multi", "select 3", "set a 1", "exec"));
        Assert.Equal(["+OK", NoDatabase, "+OK"], _client.Pipeline("multi", "select 2", "discard"));

        _client.Pipeline("multi", "get a", "select 1", "get a");
        Change("db=1");
        Assert.EndsWith("no permission to access the database, +OK, nil]", _client.Call("exec"));
    }

    [Fact]
    public void A_list_of_keys_has_only_those_that_are_allowed_in_its_database()
    {
        _admin.Pipeline("select 1", "set a 1", "set b 1");
        Change("resetkeys ~a (db=2 ~* +@all)");
        Assert.Equal(["+OK", "[\"a\"]"], _client.Pipeline("select 1", "keys *"));
    }

    [Fact]
    public void Keyspace_notifications_of_other_databases_are_not_delivered()
    {
        _admin.Call("config set notify-keyspace-events EA");
        _client.Call("psubscribe *");
        _admin.Pipeline("set hidden 1", "select 3", "set own 1");
        Assert.Equal(">[\"pmessage\", \"*\", \"__keyevent@3__:set\", \"own\"]", _client.Read());
    }

    [Fact]
    public async Task A_blocked_client_that_has_lost_its_database_gets_no_element()
    {
        _client.Call("select 1");
        _client.SendRaw(RespClient.Encode("blpop q 0"));
        Assert.True(SpinWait.SpinUntil(
            () => _admin.Call("info clients").Contains("blocked_clients:1", StringComparison.Ordinal), 60_000));
        Change("db=3");
        using var producer = await _cluster.ConnectAsync();
        producer.Pipeline("select 1", "rpush q job");
        Assert.Equal(NoDatabase, _client.Read());
        Assert.Equal(["+OK", ":1"], _admin.Pipeline("select 1", "llen q"));
    }

    [Theory]
    [InlineData("monitor")]
    [InlineData("client tracking on bcast")]
    public void A_client_that_observes_all_databases_is_closed_when_it_loses_one(string command)
    {
        Change("alldbs");
        Assert.Equal("+OK", _client.Call(command));
        Change("db=0");
        Assert.True(SpinWait.SpinUntil(
            () => !_admin.Call("client list").Contains("user=app", StringComparison.Ordinal), 60_000));
    }

    [Fact]
    public void The_rules_and_their_refusals_are_reported()
    {
        Assert.Contains("\"channels\", \"&*\", \"databases\", \"db=1,3\"", _admin.Call("acl getuser app"));
        Assert.DoesNotContain("databases", _admin.Call("acl getuser default"));
        Assert.Equal("\"User app has no permissions to access database 2\"", _admin.Call("acl dryrun app select 2"));
        _client.Pipeline("get a", "select 2");
        Assert.Matches("\"database\".*\"object\", \"2\".*\"database\".*\"object\", \"get\"", _admin.Call("acl log"));
    }

    private void Change(string rules) => Assert.Equal("+OK", _admin.Call($"acl setuser app {rules}"));
}
