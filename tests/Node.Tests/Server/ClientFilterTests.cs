using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Server;

public sealed class ClientFilterTests
{
    [Fact]
    public async Task Client_kill_closes_only_the_connections_that_match_every_filter()
    {
        await using var cluster = LocalCluster.Start();
        using var admin = await cluster.ConnectAsync();
        using var plain = await cluster.ConnectAsync();
        using var named = await cluster.ConnectAsync();
        using var subscriber = await cluster.ConnectAsync();
        plain.Call("ping");
        named.Call("client setname worker");
        subscriber.Call("subscribe news");
        Assert.Matches("^\"id=[^\n]* flags=P [^\n]*\n\"$", admin.Call("client list type pubsub"));
        Script.Run(admin,
            """
            client kill type replica -> :0
            client kill type master -> :0
            client kill maxage 1000 -> :0
            client kill idle 1000 -> :0
            client kill type pubsub name worker -> :0
            client kill type pubsub user default -> :1
            client kill name worker -> :1
            client kill type NORMAL -> :1
            client kill type normal -> :0
            client kill type normal skipme no -> :1
            """);
        Assert.All([admin, plain, named, subscriber], client => Assert.Equal("closed", client.Read()));
    }

    [Fact]
    public async Task Client_kill_by_age_waits_until_the_connection_is_old_enough()
    {
        await using var cluster = LocalCluster.Start();
        using var admin = await cluster.ConnectAsync();
        var age = System.Diagnostics.Stopwatch.StartNew();
        using var young = await cluster.ConnectAsync();
        var id = young.Call("client id")[1..];
        Assert.True(SpinWait.SpinUntil(
            () => admin.Call($"client kill maxage 1 id {id}") == ":1", TimeSpan.FromSeconds(20)));
        Assert.True(age.Elapsed >= TimeSpan.FromSeconds(1));
        Assert.Equal("closed", young.Read());
    }

    [Fact]
    public Task Invalid_filters_are_refused() => Script.RunAsync(
        """
        client kill type foo -> -ERR Unknown client type 'foo'
        client list type foo -> -ERR Unknown client type 'foo'
        client kill user nobody -> -ERR No such user 'nobody'
        client kill id 0 -> -ERR client-id should be greater than 0
        client list id x -> -ERR Invalid client ID
        client kill maxage x -> -ERR maxage is not an integer or out of range
        client kill maxage 0 -> -ERR maxage should be greater than 0
        client kill skipme maybe -> -ERR syntax error
        client kill type normal id -> -ERR syntax error
        client kill 127.0.0.1:1 -> -ERR No such client
        """);
}
