using System.Text;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Users;

/// <summary>Rules that name commands which Redis has and ShardStore lacks.</summary>
public sealed class AbsentCommandTests
{
    [Theory]
    [InlineData("+hlen -lpush +eval")]
    [InlineData("+config|rewrite -cluster|failover +script|load -xinfo|stream")]
    [InlineData("+hexpire +json.get -ft.dropindex +@json")]
    [InlineData("+hget|profile")]
    public async Task They_are_kept_and_grant_nothing_else(string rules)
    {
        await using var cluster = LocalCluster.Start();
        using var admin = await cluster.ConnectAsync();
        Assert.Equal("+OK", admin.Call($"acl setuser app on nopass ~* +get {rules}"));
        Assert.Contains($"\"-@all +get {rules}\"", admin.Call("acl getuser app"));
        Assert.Equal("+OK", admin.Call("acl dryrun app get a"));
        foreach (var command in (string[])["set a 1", "config get a", "cluster info"])
            Assert.Contains("no permissions", admin.Call($"acl dryrun app {command}"));
    }

    [Theory]
    [InlineData("-flushal")]
    [InlineData("+script|foo")]
    [InlineData("-hget|profile")]
    [InlineData("-shardstore.typo")]
    [InlineData("+.get")]
    [InlineData("+")]
    public void A_typo_is_still_rejected(string rule)
    {
        Assert.Null(UserRules.Apply(new User("app"), [rule], AllCommands.Table, out var error));
        Assert.EndsWith("Unknown command or category name in ACL", error);
    }

    /// <summary>Otherwise a rule that denies the subcommand would be accepted and have no effect.</summary>
    [Fact]
    public void A_command_that_has_subcommands_in_redis_has_them_here() => Assert.DoesNotContain(
        RedisCommandNames.All.Where(name => name.Contains('|')),
        name => AllCommands.Table.Find(Encoding.ASCII.GetBytes(name.Split('|')[0])) is { Subcommands: [] });
}
