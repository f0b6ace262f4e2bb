using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Simulation.Clients;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class ScriptDatabaseRuleTests
{
    private const string NoDatabase = "ERR ACL failure in script: No permissions to access database";

    private readonly CalmCluster _calm = new();

    /// <summary>Node 4 has no replica of the key b, so it forwards the script. The key a is in another shard.</summary>
    [Theory]
    [InlineData("1 b")]
    [InlineData("2 a b")]
    public void A_script_is_checked_in_the_database_that_it_has_selected(string keys)
    {
        var node = _calm.Cluster.Node(4);
        var rules = ImmutableSortedDictionary<string, string>.Empty
            .Add("default", "on nopass ~* db=3 +@all (~* db=1 +select +exists)");
        node.OnLoop(core => core.Meta.Propose(new SetUsers(rules, Replaces: 0), _ => { }));
        _calm.WaitUntil(() => _calm.Cluster.Nodes.All(each => each.Server!.Users.Accounts.Version == 1));
        var connection = new ClientConnection(node, isStandalone: true);
        connection.Configure("SELECT", "3");

        Assert.StartsWith(NoDatabase, Run("redis.call('select', 2)"));
        Assert.StartsWith(NoDatabase, Run("redis.call('move', 'b', 2)"));
        Assert.Equal("0", Run("return redis.acl_check_cmd('select', 2) and 1 or 0"));
        Assert.Equal("0", Run("redis.call('select', 1) return redis.call('exists', 'b')"));
        Assert.StartsWith("ERR The user", Run("redis.call('select', 1) redis.call('del', 'b')"));

        string? Run(string script)
        {
            string? text = null;
            connection.Send(["EVAL", script, .. keys.Split(' ')], reply => text = reply?.Text);
            _calm.WaitUntil(() => connection.IsIdle);
            return text;
        }
    }
}
