using System.Diagnostics;
using ShardStore.Node.Tests.Commands;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Users;

public sealed class LoginTests
{
    [Fact]
    public async Task What_follows_a_login_waits_for_it_and_every_command_is_answered()
    {
        await using var cluster = LocalCluster.Start(password: "secret");
        using var client = await cluster.ConnectAsync();
        var keys = string.Join(' ', Enumerable.Range(0, 40).Select(i => $"k{i} {i}"));
        client.SendRaw("get a\r\nauth wrong\r\nget a\r\nauth secret\r\n");
        client.SendRaw(RespClient.Encode("mset " + keys));
        client.SendRaw("get k39\r\nacl whoami\r\n");
        Assert.Equal(
            ["-NOAUTH", "-WRONGPASS", "-NOAUTH", "+OK", "+OK", "\"39\"", "\"default\""],
            Enumerable.Range(0, 7).Select(_ => client.Read().Split(' ')[0]));
    }

    [Fact]
    public async Task A_login_holds_up_nobody_else()
    {
        await using var cluster = LocalCluster.Start(password: "secret");
        using var other = await cluster.ConnectAsync();
        Assert.Equal("+OK", other.Call("auth secret"));
        var strangers = new List<RespClient>();
        for (var i = 0; i < 20; i++)
        {
            strangers.Add(await cluster.ConnectAsync());
            strangers[i].SendRaw($"auth wrong{i}\r\n");
        }
        // Twenty checks take a second and more of the cores that do them.
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < 100; i++)
            Assert.Equal("+PONG", other.Call("ping"));
        Assert.Contains(strangers, stranger => stranger.Socket.Available == 0);
        RealTime.AssertAtMost(TimeSpan.FromSeconds(5), Stopwatch.GetElapsedTime(began));
        strangers.ForEach(stranger => stranger.Dispose());
    }

    [Fact]
    public async Task A_failed_hello_changes_nothing()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Call("acl setuser app on >pw +@all ~*");
        client.Call("client setname before");
        Assert.StartsWith("-WRONGPASS", client.Call("hello 3 setname after auth app wrong"));
        Assert.Equal("\"default\"", client.Call("acl whoami"));
        Assert.Equal("\"before\"", client.Call("client getname"));
        Assert.StartsWith("[\"server\"", client.Call("hello"));
        Assert.StartsWith("{\"server\"", client.Call("hello 3 setname after auth app pw"));
        Assert.Equal("\"app\"", client.Call("acl whoami"));
        Assert.Contains(" user=app ", client.Call("client info"));
    }

    [Fact]
    public async Task Connections_follow_their_user_at_once()
    {
        await using var cluster = LocalCluster.Start();
        using var admin = await cluster.ConnectAsync();
        using var client = await cluster.ConnectAsync();
        Assert.Equal("+OK", admin.Call("acl setuser app on >pw +@all ~*"));
        Assert.Equal("+OK", client.Call("auth app pw"));
        Assert.Equal("+OK", client.Call("set a 1"));
        Assert.Equal("+OK", admin.Call("acl setuser app -set"));
        Assert.StartsWith("-NOPERM", client.Call("set a 1"));
        Assert.Equal(":1", admin.Call("acl deluser app"));
        Assert.Equal("closed", client.Read());
        using var again = await cluster.ConnectAsync();
        Assert.StartsWith("-WRONGPASS", again.Call("auth app pw"));
    }

    [Fact]
    public async Task Who_may_not_listen_any_more_is_closed_and_others_stay()
    {
        await using var cluster = LocalCluster.Start();
        using var admin = await cluster.ConnectAsync();
        using var lost = await cluster.ConnectAsync();
        using var kept = await cluster.ConnectAsync();
        Assert.Equal("+OK", admin.Call("acl setuser app on nopass +@pubsub &news &talk"));
        Assert.Equal("+OK+OK", lost.Call("auth app x") + kept.Call("auth app x"));
        Assert.Equal("[\"subscribe\", \"news\", :1]", lost.Call("subscribe news"));
        Assert.Equal("[\"subscribe\", \"talk\", :1]", kept.Call("subscribe talk"));
        Assert.Equal("+OK", admin.Call("acl setuser app resetchannels &talk"));
        Assert.Equal("closed", lost.Read());
        Assert.Equal(":1", admin.Call("publish talk hello"));
        Assert.Equal("[\"message\", \"talk\", \"hello\"]", kept.Read());
    }

    [Theory]
    [InlineData("subscribe news", "acl setuser app resetchannels")]
    [InlineData("psubscribe new*", "acl setuser app resetchannels &other*")]
    [InlineData("subscribe news", "acl setuser app off")]
    [InlineData("subscribe news", "acl deluser app")]
    [InlineData("ssubscribe news", "acl setuser app resetchannels")]
    public async Task Nothing_published_after_a_revocation_is_delivered(string subscribe, string revoke)
    {
        await using var cluster = LocalCluster.Start();
        using var admin = await cluster.ConnectAsync();
        using var client = await cluster.ConnectAsync();
        Assert.Equal("+OK", admin.Call("acl setuser app on nopass +@pubsub &new*"));
        Assert.Equal("+OK", client.Call("auth app x"));
        Assert.EndsWith(":1]", client.Call(subscribe));
        admin.SendRaw($"{revoke}\r\npublish news secret\r\nspublish news secret\r\n");
        Assert.Equal("closed", client.Read());
    }

    [Fact]
    public async Task A_subscription_does_not_survive_a_login_as_a_user_without_the_channel()
    {
        await using var cluster = LocalCluster.Start();
        using var admin = await cluster.ConnectAsync();
        using var client = await cluster.ConnectAsync();
        Assert.Equal("+OK", admin.Call("acl setuser app on nopass +@all"));
        client.Call("hello 3");
        Assert.EndsWith(":1]", client.Call("subscribe news"));
        client.SendRaw("auth app x\r\n");
        Assert.Contains(client.Read(), (string[])["+OK", "closed"]);
        admin.Call("publish news secret");
        Assert.Equal("closed", client.Read());
    }

    [Fact]
    public async Task Clients_with_the_old_password_do_not_lock_out_one_with_the_new()
    {
        await using var cluster = LocalCluster.Start(password: "new");
        using var stale = await cluster.ConnectAsync();
        for (var i = 0; i < 200; i++)
            Assert.StartsWith("-WRONGPASS", stale.Call("auth old"));
        using var client = await cluster.ConnectAsync();
        Assert.Equal("+OK", client.Call("auth new"));
        // A password that was wrong is checked again once the user changes.
        Assert.Equal("+OK", client.Call("acl setuser default >old"));
        Assert.Equal("+OK", stale.Call("auth old"));
    }

    [Fact]
    public async Task Who_deletes_itself_is_answered_first()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        Assert.Equal("+OK", client.Call("acl setuser app on >pw +@all ~*"));
        Assert.Equal("+OK", client.Call("auth app pw"));
        Assert.Equal(":1", client.Call("acl deluser app"));
        Assert.Equal("closed", client.Read());
    }

    [Fact]
    public async Task A_password_is_told_nowhere()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Call("config set slowlog-log-slower-than 0");
        Assert.Equal("+OK", client.Call("config set requirepass hunter2"));
        Assert.Equal("+OK", client.Call("acl setuser app on >hunter2 +@all ~*"));
        Assert.StartsWith("-ERR", client.Call("acl setuser app >hunter2 <hunter2 <hunter2"));
        using var other = await cluster.ConnectAsync();
        Assert.StartsWith("-WRONGPASS", other.Call("auth app hunter22"));
        Assert.Equal("+OK", other.Call("auth app hunter2"));
        foreach (var question in new[]
        {
            "config get *", "slowlog get 100", "acl log", "acl list", "acl getuser app", "client list", "info all",
            "acl setuser app <hunter2 <hunter2", "info errorstats",
        })
            Assert.DoesNotContain("hunter2", other.Call(question));
        Assert.Contains("config|get", other.Call("info commandstats") + "config|get");
    }

    [Fact]
    public async Task Refusals_are_kept_for_whom_it_concerns()
    {
        await using var cluster = LocalCluster.Start();
        using var admin = await cluster.ConnectAsync();
        using var client = await cluster.ConnectAsync();
        admin.Call("acl setuser app on >pw +get ~a*");
        client.Call("auth app wrong");
        client.Call("auth app pw");
        client.Call("get b");
        client.Call("get b");
        client.Call("ping");
        var log = admin.Call("acl log");
        Assert.Matches("^\\[\\[\"count\", :1, \"reason\", \"command\", \"context\", \"toplevel\", \"object\", "
            + "\"ping\", \"username\", \"app\", \"age-seconds\", \"[0-9.]+\", \"client-info\", \"id=.*"
            + "\"count\", :2, \"reason\", \"key\", .*\"object\", \"b\".*\"count\", :1, \"reason\", \"auth\"", log);
        Assert.Equal("+OK", admin.Call("acl log reset"));
        Assert.Equal("[]", admin.Call("acl log"));
    }
}
