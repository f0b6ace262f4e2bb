using ShardStore.Client;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Users;

/// <summary>Users of a real cluster, through the clients that people use.</summary>
[Trait("Category", Categories.Slow)]
public sealed class UserTests
{
    private const string Python = OutsidePrograms.Python;
    private const string RedisPy = OutsidePrograms.RedisPy;
    private const string Rules = "on >pw ~app:* &* +@read +@write +@connection +@transaction +cluster +command +info";
    private const string NoKey = "NOPERM this user has no permissions to access one of the keys used as arguments";

    [Fact]
    public async Task All_nodes_know_a_user_and_so_does_one_that_was_down()
    {
        await using var cluster = await LiveCluster.StartAsync();
        using var admin = await cluster.ConnectAsync();
        Assert.Equal("+OK", admin.Call($"acl setuser app {Rules}"));
        await using var client = await ShardStoreClient.ConnectAsync(new ClientOptions
        {
            Endpoints = cluster.Endpoints,
            User = "app",
            Password = "pw",
            Deadline = LiveCluster.ReadyTimeout,
            AttemptsMax = 100,
        });
        await WriteAsync(client, "before");
        await AssertRevocationIsImmediateAsync(cluster, admin);
        await cluster.KillAsync(2);
        await WriteAsync(client, "without");
        Assert.Equal("+OK", admin.Call("acl setuser late on >secret ~* +@all"));
        Assert.Equal(":1", admin.Call("acl deluser app"));
        cluster.Start(2);
        await cluster.WaitReadyAsync();
        using var returned = await cluster.ConnectAsync(2);
        await Waiting.UntilAsync(
            () => Task.FromResult(returned.Call("auth late secret") == "+OK"), TimeSpan.FromSeconds(20),
            () => returned.Call("acl list"));
        Assert.StartsWith("-WRONGPASS", returned.Call("auth app pw"));
        Assert.Contains("WRONGPASS", $"{(await client.SetAsync("app:after", "x")).Error}");
    }

    [ToolFact(Python, RedisPy)]
    public async Task Redis_py_and_redis_cli_log_in_and_hear_what_they_may_not()
    {
        await using var cluster = await LiveCluster.StartAsync();
        using var admin = await cluster.ConnectAsync(1);
        Assert.Equal("+OK", admin.Call($"acl setuser app {Rules}"));
        var script = $"""
            from redis.cluster import RedisCluster
            from redis.exceptions import NoPermissionError
            c = RedisCluster(host="127.0.0.1", port={cluster.Ports[0]}, username="app", password="pw")
            for i in range(100): c.set(f"app:{'{'}i{'}'}", i)
            print(sum(int(c.get(f"app:{'{'}i{'}'}")) for i in range(100)))
            try: c.get("other")
            except NoPermissionError as refused: print(refused)
            """;
        var python = (await ToolProcess.RunAsync(Python, "-c", script)).Checked();
        Assert.Equal($"4950\n{NoKey["NOPERM ".Length..]}\n", python);
        var shell = await ToolProcess.RunAsync(
            OutsidePrograms.RedisCli, "-c", "-p", $"{cluster.Ports[2]}", "--no-auth-warning",
            "--user", "app", "-a", "pw",
            "get", "x");
        Assert.Contains(NoKey, shell.Output);
    }

    [Fact]
    [Trait("Category", Categories.Processes)]
    public async Task A_cluster_is_closed_from_its_first_moment_on_also_after_all_nodes_were_killed()
    {
        var password = Path.GetTempFileName();
        await File.WriteAllTextAsync(password, "secret\n");
        await using var cluster = await LiveCluster.BeginAsync(
            new ClusterShape { More = ["--password-file", password], UsesProcesses = true });
        await AssertClosedAsync(cluster, "secret");
        // Only read while there is nothing on record.
        File.Delete(password);
        using (var admin = await cluster.ConnectAsync())
        {
            Assert.Equal("+OK", admin.Call("auth secret"));
            Assert.Equal("+OK", admin.Call("config set requirepass newer"));
            for (var node = 0; node < cluster.Count; node++)
                await cluster.KillAsync(node);
        }
        for (var node = 0; node < cluster.Count; node++)
            cluster.Start(node);
        await AssertClosedAsync(cluster, "newer");
        for (var node = 0; node < cluster.Count; node++)
            Assert.DoesNotContain("secret", cluster[node].Output + cluster[node].Errors);
    }

    [Fact]
    public async Task A_node_that_missed_the_first_password_serves_nobody_without_it()
    {
        await using var cluster = await LiveCluster.StartAsync();
        await using (var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints }))
            Assert.True((await client.SetAsync("a", "1")).EnsureDone());
        await cluster.KillAsync(2);
        using (var admin = await cluster.ConnectAsync())
            Assert.Equal("+OK", admin.Call("config set requirepass secret"));
        await cluster.KillAsync(0);
        await cluster.KillAsync(1);
        cluster.Start(2);
        using var early = await cluster.ConnectAtOnceAsync(2);
        foreach (var command in (string[])["get a", "config get *", "info", "client list", "subscribe a", "acl list"])
            Assert.StartsWith("-CLUSTERDOWN", early.Call(command));
        Assert.Equal("+PONG", early.Call("ping"));
        cluster.Start(0);
        cluster.Start(1);
        await Waiting.UntilAsync(
            () => Task.FromResult(IsClosed(early)), LiveCluster.ReadyTimeout, cluster.Errors);
        await AssertClosedAsync(cluster, "secret");
    }

    /// <summary>No other node honors a permission after the OK that revoked it.</summary>
    private static async Task AssertRevocationIsImmediateAsync(LiveCluster cluster, RespClient admin)
    {
        for (var round = 0; round < 10; round++)
        {
            Assert.Equal("+OK", admin.Call("acl setuser brief on nopass +@all &*"));
            using var subscriber = await cluster.ConnectAsync(1 + (round % 2));
            using var reader = await cluster.ConnectAsync(2 - (round % 2));
            Assert.Equal("+OK+OK", subscriber.Call("auth brief x") + reader.Call("auth brief x"));
            Assert.EndsWith(":1]", subscriber.Call("subscribe news"));
            Assert.Equal("+OK", admin.Call("acl setuser brief resetchannels -ping"));
            Assert.StartsWith("-NOPERM", reader.Call("ping"));
            admin.Call("publish news secret");
            Assert.Equal("closed", subscriber.Read());
        }
    }

    private static bool IsClosed(RespClient client)
    {
        try
        {
            var answer = client.Call("get a");
            Assert.True(answer == "closed" || answer.StartsWith("-CLUSTERDOWN", StringComparison.Ordinal), answer);
            return answer == "closed";
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <summary>Each node refuses its first client, and lets it in with the password.</summary>
    private static async Task AssertClosedAsync(LiveCluster cluster, string password)
    {
        for (var node = 0; node < cluster.Count; node++)
        {
            using var client = await LogInAsync(cluster, node, password);
            await Waiting.UntilAsync(
                () => Task.FromResult(client.Call("dbsize").StartsWith(':')), LiveCluster.ReadyTimeout,
                cluster.Errors);
        }
    }

    /// <summary>A node that hears of users it had missed ends the connections from before.</summary>
    private static async Task<RespClient> LogInAsync(LiveCluster cluster, int node, string password)
    {
        RespClient? client = null;
        await Waiting.UntilAsync(
            async () =>
            {
                client?.Dispose();
                client = await cluster.ConnectAtOnceAsync(node);
                return Answers("get a", "-NOAUTH Authentication required.") && Answers($"auth {password}", "+OK");
            },
            LiveCluster.ReadyTimeout, cluster.Errors);
        return client!;

        bool Answers(string command, string answer)
        {
            try
            {
                var given = client.Call(command);
                Assert.True(given == answer || given == "closed", $"{command}: {given}");
                return given == answer;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    private static async Task WriteAsync(ShardStoreClient client, string name)
    {
        for (var i = 0; i < 100; i++)
            Assert.True((await client.SetAsync($"app:{name}:{i}", name)).EnsureDone());
        Assert.Contains(NoKey, (await client.SetAsync("other", "x")).Error?.Message);
    }
}
