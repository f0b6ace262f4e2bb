namespace ShardStore.Node.Tests.Commands;

/// <summary>JSON documents and Bloom filters in the features that all types share.</summary>
public sealed class ModuleTypeTests
{
    [Fact]
    public async Task Transactions_change_them_and_subscribers_are_notified()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var events = await cluster.ConnectAsync();
        client.Call("config set notify-keyspace-events Kd");
        events.Call("subscribe __keyspace@0__:k");

        var replies = client.Pipeline(
            "multi", "json.set k $ [1]", "json.numincrby k $[0] 2", "json.del k", "bf.add k a", "exec");

        Assert.Equal("[+OK, \"[3]\", :1, :1]", replies[^1]);
        foreach (var name in (string[])["json.set", "json.numincrby", "json.del", "bloom.reserve", "bloom.add"])
            Assert.EndsWith($"\"{name}\"]", events.Read());
    }

    [Theory]
    [InlineData("+@json", "json.mget a1 a2 $", "bf.add a 1")]
    [InlineData("+@bloom -@write", "bf.exists a 1", "bf.add a 1")]
    [InlineData("+@all", "json.mset a1 $ 1 a2 $ 2", "json.mset a1 $ 1 b $ 2")]
    [InlineData("+@all", "msetex 2 a1 b a2 b ex 1", "msetex 2 a1 1 b 2")]
    [InlineData("+@all %W~w", "hsetex w fields 1 f 1", "hgetdel w fields 1 f")]
    public async Task Rules_cover_their_commands_and_keys(string rules, string allowed, string denied)
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Call($"acl setuser app ~a* {rules}");
        Assert.Equal("+OK", client.Call($"acl dryrun app {allowed}"));
        Assert.Contains("no permissions", client.Call($"acl dryrun app {denied}"));
    }
}
