using System.Security.Cryptography;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Tests.Commands;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Users;

/// <summary>What a user is refused, and in which words.</summary>
public sealed class RefusalTests
{
    /// <summary>The password "pw", with a hash that is quick to compute.</summary>
    private static readonly StoredPassword s_password =
        StoredPassword.Of(SHA256.HashData("pw"u8), beside: StoredPassword.ForValidation);

    private const string NoCommand = "-NOPERM this user has no permissions to run the '";
    private const string NoKey = "-NOPERM this user has no permissions to access one of the keys used as arguments";
    private const string NoChannel =
        "-NOPERM this user has no permissions to access one of the channels used as arguments";
    private const string NoLogin = "-NOAUTH Authentication required.";

    [Theory]
    [InlineData("ping", NoLogin)]
    [InlineData("get a", NoLogin)]
    [InlineData("multi", NoLogin)]
    [InlineData("subscribe c", NoLogin)]
    [InlineData("acl whoami", NoLogin)]
    [InlineData("client list", NoLogin)]
    [InlineData("cluster slots", NoLogin)]
    [InlineData("info", NoLogin)]
    [InlineData("shardstore.once 1 1 1 set a b", NoLogin)]
    [InlineData("reset", "+RESET")]
    [InlineData("quit", "+OK")]
    [InlineData("auth wrong", "-WRONGPASS invalid username-password pair or user is disabled.")]
    [InlineData("auth nobody secret", "-WRONGPASS invalid username-password pair or user is disabled.")]
    [InlineData("auth a b c", "-ERR syntax error")]
    [InlineData("hello 3 auth default wrong", "-WRONGPASS invalid username-password pair or user is disabled.")]
    [InlineData("hello 3 auth default", "-ERR Syntax error in HELLO option 'auth'")]
    [InlineData("hello 4 auth default secret", "-NOPROTO unsupported protocol version")]
    public async Task Before_login(string command, string answer)
    {
        await using var cluster = LocalCluster.Start(password: "secret");
        using var client = await cluster.ConnectAsync();
        Assert.Equal(answer, client.Call(command));
    }

    [Theory]
    [InlineData("get b", NoKey)]
    [InlineData("get r1", "nil")]
    [InlineData("set r1 x", NoKey)]
    [InlineData("set w1 x", "+OK")]
    [InlineData("set w1 x get", NoKey)]
    [InlineData("mget a1 a2 b", NoKey)]
    [InlineData("rename a1 b", NoKey)]
    [InlineData("watch b", NoKey)]
    [InlineData("object encoding b", NoKey)]
    [InlineData("memory usage b", NoKey)]
    [InlineData("flushall", NoKey)]
    [InlineData("randomkey", NoKey)]
    [InlineData("shardstore.once 1 1 1 set b x", NoKey)]
    [InlineData("shardstore.once 1 1 1 mset a1 x b x", NoKey)]
    [InlineData("shardstore.once 1 1 1 set a1 x", "+OK")]
    [InlineData("shardstore.once 1 1 1 append a1 x", NoCommand + "append' command")]
    [InlineData("append a1 x", NoCommand + "append' command")]
    [InlineData("config get *", NoCommand + "config|get' command")]
    [InlineData("client id", NoCommand + "client|id' command")]
    [InlineData("publish other x", NoChannel)]
    [InlineData("publish news1 x", ":0")]
    [InlineData("spublish other x", NoChannel)]
    [InlineData("subscribe news1 other", NoChannel)]
    [InlineData("ssubscribe other", NoChannel)]
    [InlineData("psubscribe *", NoChannel)]
    [InlineData("psubscribe news1*", NoChannel)]
    [InlineData("psubscribe news*", ">[\"psubscribe\", \"news*\", :1]")]
    public async Task After_login(string command, string answer)
    {
        await using var cluster = LocalCluster.Start();
        using var client = await LoggedInAsync(cluster);
        Assert.Equal(answer, client.Call(command));
    }

    [Fact]
    public async Task A_transaction_is_refused_at_queueing_and_again_when_the_rules_have_changed()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await LoggedInAsync(cluster);
        using var admin = await cluster.ConnectAsync();
        Assert.Equal("+OK", client.Call("multi"));
        Assert.Equal(NoKey, client.Call("get b"));
        Assert.Equal("-EXECABORT Transaction discarded because of previous errors.", client.Call("exec"));
        Assert.Equal("+OK +QUEUED +QUEUED +QUEUED", string.Join(' ', new[]
            { "multi", "set a1 1", "get r1", "publish news1 x" }.Select(line => client.Call(line))));
        Assert.Equal("+OK", admin.Call("acl setuser app -set resetchannels"));
        const string changed = "-NOPERM ACLs rules changed between the moment the transaction was accumulated and the "
            + "EXEC call. This command is no longer allowed for the following reason: ";
        Assert.Equal(
            $"[{changed}no permission to execute the command or subcommand, nil, {changed}no permission to access one "
            + "of the channels used as arguments]", client.Call("exec"));
    }

    [Fact]
    public async Task Lists_of_keys_leave_out_what_the_user_has_no_rule_about()
    {
        await using var cluster = LocalCluster.Start(shardCount: 3);
        using var admin = await cluster.ConnectAsync();
        foreach (var key in new[] { "a1", "a2", "b1", "b2", "r1", "x" })
            Assert.Equal("+OK", admin.Call($"set {key} 1"));
        using var client = await LoggedInAsync(cluster);
        Assert.Equal(["\"a1\"", "\"a2\"", "\"r1\""], client.Call("keys *").Trim('[', ']').Split(", ").Order());
        var seen = new SortedSet<string>(StringComparer.Ordinal);
        var cursor = "0";
        do
        {
            var page = client.Call($"scan {cursor} count 100").Trim('[', ']').Split(", [");
            cursor = page[0].Trim('"');
            seen.UnionWith(page[1].Split(", ", StringSplitOptions.RemoveEmptyEntries));
        }
        while (cursor != "0");
        Assert.Equal(["\"a1\"", "\"a2\"", "\"r1\""], seen);
        Assert.Equal(NoKey, await InTransactionAsync(client, "keys *"));
    }

    private static Task<string> InTransactionAsync(RespClient client, string line)
    {
        Assert.Equal("+OK", client.Call("multi"));
        return Task.FromResult(client.Call(line));
    }

    private static async Task<RespClient> LoggedInAsync(LocalCluster cluster)
    {
        using var admin = await cluster.ConnectAsync();
        Assert.Equal("+OK", admin.Call($"acl setuser app on {s_password} ~a* %R~r* %W~w* &news* -@all +@read +@write "
            + "+@keyspace +@transaction +@pubsub -append -client"));
        var client = await cluster.ConnectAsync();
        Assert.StartsWith("{", client.Call("hello 3 auth app pw"));
        return client;
    }
}
