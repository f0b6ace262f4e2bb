using System.Net;
using System.Text.RegularExpressions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Users;

public sealed partial class AuditTests : IAsyncLifetime
{
    private static readonly ClusterShape s_shape =
        new() { Nodes = 1, Replicas = 1, Shards = 2, HasStandalonePorts = true };

    private LiveCluster _cluster = null!;
    private RespClient _client = null!;
    private int _linesSeen;

    public async ValueTask InitializeAsync()
    {
        _cluster = await LiveCluster.StartAsync(s_shape);
        _client = await _cluster.ConnectStandaloneAsync();
        _client.Pipeline("acl setuser alice on >hunter2 ~* +@all -swapdb", "auth alice hunter2");
        await ExpectAsync("default|ACL SETUSER|alice|ok|");
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Every_way_to_flush_is_recorded_with_its_user_and_outcome()
    {
        _client.Pipeline("config set loglevel nothing", "set k v", "flushall", "swapdb 0 1");
        await ExpectAsync("alice|CONFIG SET|loglevel|ok|", "alice|FLUSHALL||ok|", "alice|SWAPDB||denied|NOPERM");
        _client.Pipeline("multi", "select 2", "get k", "flushdb", "flushall wrong", "slowlog reset", "exec");
        await ExpectAsync("alice|FLUSHDB|2|ok|", "alice|FLUSHALL||failed|ERR", "alice|SLOWLOG RESET||ok|");
        _client.Pipeline("multi", "flushall", "discard", "watch k", "set k w", "multi", "flushall", "exec");
        await ExpectAsync("alice|FLUSHALL||failed|EXECABORT");
        Assert.StartsWith("-ERR syntax error", _client.Call("eval \"redis.call('flushdb', 3)\" 0"));
        _client.Call("eval \"redis.call('flushdb')\" 0");
        await ExpectAsync("alice|FLUSHDB|2|ok|");
        using (var leaving = await _cluster.ConnectAsync())
            leaving.SendRaw("flushall\r\n");
        await ExpectAsync("default|FLUSHALL||ok|");

        using var api = new AdminApi(_cluster.AdminPorts);
        var address = $"127.0.0.1:{((IPEndPoint)_client.Socket.LocalEndPoint!).Port}";
        var flush = new AuditView("alice", address, "FLUSHALL", "", "ok");
        await Waiting.UntilAsync(
            async () => (await api.EventsAsync()).Any(each => each.Audit == flush), LiveCluster.ReadyTimeout,
            () => "the flush is not in the event log");
        Assert.Contains($"at {address} ran FLUSHALL on n1: ok", await Ctl.RunAsync(_cluster.AdminPorts[0], "events"));
    }

    [Fact]
    public async Task Admin_requests_and_failed_logins_are_recorded_without_secrets()
    {
        await Ctl.RunAsync(_cluster.AdminPorts[0], "maintenance", "n1", "--end");
        await ExpectAsync("default|DELETE /api/v1/nodes/{name}/maintenance|n1|ok|");
        await Ctl.TryRunAsync(_cluster.AdminPorts[0], "drain", "n9");
        await ExpectAsync("default|POST /api/v1/nodes/{name}/drain|n9|failed|404");
        _client.Pipeline("auth alice hunter3", "auth hunter2 alice", "config set hunter2 requirepass");
        await ExpectAsync(
            "alice|login|client port|denied|", "|login|client port|denied|", "alice|CONFIG SET||failed|ERR");

        _client.Call("acl setuser default >hunter4");
        using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", "alice.hunter5") } };
        (await http.DeleteAsync(new Uri($"http://127.0.0.1:{_cluster.AdminPorts[0]}/api/v1/nodes/n1"))).Dispose();
        await ExpectAsync(
            "alice|ACL SETUSER|default|ok|", "alice|login|admin port|denied|",
            "|DELETE /api/v1/nodes/{name}|n1|denied|401");
        Assert.DoesNotContain("hunter", _cluster[0].Output);
    }

    [Fact]
    public async Task A_quiet_node_records_logins_and_denied_accesses_on_request()
    {
        await DisposeAsync();
        (_cluster, _linesSeen) = (await LiveCluster.StartAsync(
            s_shape with { More = ["--audit-access", "--log-level", "error"] }), 0);
        _client = await _cluster.ConnectStandaloneAsync();
        _client.Pipeline("acl setuser bob on >hunter2 ~b* +get +eval", "auth bob hunter2", "get a", "set b hunter3");
        _client.Call("eval \"redis.call('get', 'c')\" 0");

        await ExpectAsync(
            "default|ACL SETUSER|bob|ok|", "bob|login|client port|ok|", "bob|access key|a|denied|NOPERM",
            "bob|access command|set|denied|NOPERM", "bob|access key|c|denied|NOPERM");
        Assert.DoesNotContain("hunter", _cluster[0].Output);
    }

    /// <summary>Compares the lines since the last call, each as its fields without the address.</summary>
    private async Task ExpectAsync(params string[] expected)
    {
        await Waiting.UntilAsync(
            () => Line().Count(_cluster[0].Output) >= _linesSeen + expected.Length, LiveCluster.ReadyTimeout,
            () => _cluster[0].Output);
        var lines = Line().Matches(_cluster[0].Output).Skip(_linesSeen);
        Assert.Equal(expected, lines.Select(line => string.Join('|', line.Groups.Values.Skip(1))));
        _linesSeen += expected.Length;
    }

    [GeneratedRegex("user=\"(.*)\" address=[0-9.:]+ action=\"(.*)\" target=\"(.*)\" outcome=(.*) error=\"(.*)\"")]
    private static partial Regex Line();
}
