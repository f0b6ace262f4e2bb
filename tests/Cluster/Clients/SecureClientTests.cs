using ShardStore.Cluster.Tests.Tls;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>Stock clients over TLS, logged in as a user, each beside the same client without TLS.</summary>
[Trait("Category", Categories.Processes)]
public sealed class SecureClientTests(ITestOutputHelper output)
{
    private const string Python = OutsidePrograms.Python;
    private const string RedisPy = OutsidePrograms.RedisPy;

    /// <summary>redis-cli logs in anew for each.</summary>
    private const int OperationsMin = 10;

    /// <summary>Enough to ask most shards.</summary>
    private const int OperationsOnEnd = 48;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly string s_python = Path.Combine(AppContext.BaseDirectory, "Clients", "python_cluster.py");

    /// <summary>How clients tell, without TLS as well, that a node has gone. ioredis tells nobody: it tries again.
    /// </summary>
    private static readonly string[] s_lostNode =
    [
        "RedisClusterException: ", "ConnectionError: ", "TimeoutError: ", "ClusterDownError: ",
        "RedisConnectionException: ", "RedisTimeoutException: ", "Error: ", "Could not connect to Redis",
        // redis-cli prints this line first if the node dies during its login.
        "I/O error\nError: ",
    ];

    [LongToolFact(Python, RedisPy, NodePackages.Node, NodePackages.Npm, RedisCliLoad.Program)]
    public async Task Over_tls_clients_notice_no_move_and_no_new_certificates_and_go_on_without_a_killed_leader()
    {
        await NodePackages.InstallAsync();
        await using var cluster = await TlsCluster.StartSecureAsync();
        using (var admin = await cluster.Nodes.ConnectAsync())
            Assert.Equal("+OK", admin.Call($"acl setuser {ClientPlace.User} on >{ClientPlace.Password} ~* &* +@all"));
        var loads = new Dictionary<string, IClientLoad>();
        try
        {
            await StartAsync(loads, new ClientPlace(cluster.Nodes.Ports[0], null));
            await StartAsync(loads, new ClientPlace(cluster.TlsPorts[0], cluster.Certificates));
            await ThreeNodes.Of(cluster.Nodes).MoveLeadersAsync(1, 5, 9);
            await RenewCertificatesAsync(cluster);
            foreach (var (name, load) in loads)
            {
                await Waiting.UntilAsync(
                    async () => (await load.ReportAsync()).Operations >= OperationsMin, Patience,
                    () => $"{name} has completed fewer than {OperationsMin} operations");
                AssertFlawless(name, await load.ReportAsync());
            }

            await KillLeaderAsync(cluster.Nodes);
            await Task.WhenAll(loads.Select(load => GoesOnAsync(load.Key, load.Value)));
            foreach (var (name, load) in loads)
                AssertLostOneNode(name, await load.StopAsync());
        }
        finally
        {
            foreach (var load in loads.Values)
                await load.DisposeAsync();
        }
    }

    private static async Task StartAsync(Dictionary<string, IClientLoad> loads, ClientPlace place)
    {
        string[] certificates = place.Certificates is { } folder ? [folder] : [];
        var (port, kind) = ($"{place.Port}", place.Prefix);
        loads[$"redis-py {kind}"] = await ScriptLoad.StartAsync(
            Python, [s_python, port, $"{kind}:py", .. certificates]);
        loads[$"ioredis {kind}"] = await ScriptLoad.StartAsync(
            NodePackages.Node, [NodePackages.Script, "ioredis", port, .. certificates]);
        loads[$"StackExchange.Redis {kind}"] = await StackExchangeLoad.StartAsync(place);
        loads[$"redis-cli {kind}"] = new RedisCliLoad(place);
    }

    private static async Task RenewCertificatesAsync(TlsCluster cluster)
    {
        cluster.RenewNodes();
        await Waiting.UntilAsync(
            () => Enumerable.Range(0, cluster.Nodes.Count).All(node => cluster.LoadsOf(node) >= 2), Patience,
            cluster.Nodes.Errors);
    }

    /// <summary>Returns when others lead what the last node led.</summary>
    private static async Task KillLeaderAsync(LiveCluster nodes)
    {
        var killed = $"n{nodes.Count}";
        using var api = new AdminApi(nodes.AdminPorts);
        Assert.Contains(await api.ShardsAsync(), shard => shard.Leader == killed);
        await nodes.KillAsync(nodes.Count - 1);
        await Waiting.UntilAsync(
            async () => (await api.ShardsAsync()).All(shard => shard.Leader is { } leader && leader != killed),
            Patience, nodes.Errors);
    }

    /// <summary>Until it has done something without an error in between.</summary>
    private static async Task GoesOnAsync(string name, IClientLoad load)
    {
        var before = await load.ReportAsync();
        await Waiting.UntilAsync(
            async () =>
            {
                var now = await load.ReportAsync();
                if (now.Failures != before.Failures)
                    before = now;
                return now.Operations >= before.Operations + OperationsOnEnd;
            },
            Patience, () => $"{name} does not get over it: {string.Join('\n', before.Errors)}");
    }

    private static void AssertFlawless(string name, LoadReport report)
    {
        report.CheckValues();
        Assert.True(report.Errors.Count == 0 && report.Wrong.Count == 0,
            $"{name}: {string.Join('\n', report.Errors.Concat(report.Wrong))}");
        Assert.True(report.Operations >= OperationsMin, $"{name}: only {report.Operations} operations");
    }

    private void AssertLostOneNode(string name, LoadReport report)
    {
        output.WriteLine($"{name}: {report.Operations} operations, {report.Failures} errors");
        var allowed = name.StartsWith("ioredis", StringComparison.Ordinal) ? [] : s_lostNode;
        Assert.All(report.Errors, error => Assert.True(
            allowed.Any(start => error.StartsWith(start, StringComparison.Ordinal)), $"{name}: {error}"));
    }
}
