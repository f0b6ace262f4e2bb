using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Resp;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Users;

public sealed class RightsTests
{
    [Fact]
    public void Nothing_is_allocated_to_check_a_request()
    {
        var user = UserRules.Apply(
            new User("app"),
            ["on", "%R~r*", "~a?[0-9]*", "&news*", "+@read", "+set", "+@pubsub", "+select|0", "(+incr ~n*)",
                "db=0,1"],
            AllCommands.Table, out _)!;
        var rights = RightsOf(user);
        RespArguments[] requests =
        [
            Request("get", "r1"), Request("set", "ab1", "x", "get"), Request("set", "b", "x"), Request("incr", "n"),
            Request("publish", "news", "x"), Request("select", "0"), Request("mget", "r1", "ab2", "r3"),
        ];
        CommandSpec[] specs = [.. requests.Select(request => AllCommands.Table.Resolve(request.List)!)];
        Assert.Equal(1, Count());
        Assert.Equal(0, Allocation.Bytes(() =>
        {
            for (var i = 0; i < 1000; i++)
                Count();
        }));

        int Count()
        {
            var refused = 0;
            for (var i = 0; i < requests.Length; i++)
                refused += rights.Check(specs[i], requests[i].List, DatabaseSet.Of(1)).IsNone ? 0 : 1;
            return refused;
        }
    }

    [Fact]
    public void Who_may_do_everything_is_known_at_once()
    {
        Assert.True(RightsOf(User.Everybody).HasAll);
        Assert.True(RightsOf(Of("(allkeys allchannels allcommands)")).HasAll);
        Assert.False(RightsOf(Of("~*", "&*", "+@all", "-debug")).HasAll);
        Assert.False(RightsOf(Of("~*", "+@all")).HasAll);
        Assert.False(RightsOf(Of("~*", "&*", "+@all", "db=0")).HasAll);
        Assert.False(RightsOf(Of("%R~*", "&*", "+@all")).HasAll);
    }

    private static User Of(params string[] rules) => UserRules.Apply(new User("app"), rules, AllCommands.Table, out _)!;

    private static RespArguments Request(params string[] words)
    {
        var request = new RespArguments();
        foreach (var word in words)
            request.Add(System.Text.Encoding.ASCII.GetBytes(word));
        return request;
    }

    private static UserRights RightsOf(User user) => new(user, AllCommands.Table);
}
