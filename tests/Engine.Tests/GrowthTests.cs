namespace ShardStore.Engine.Tests;

public sealed class GrowthTests
{
    [Theory]
    [InlineData("set k v", true)]
    [InlineData("append k v", true)]
    [InlineData("get k", false)]
    [InlineData("del k", false)]
    [InlineData("getdel k", false)]
    [InlineData("expire k 9", false)]
    [InlineData("shardstore.once 1 0 1 set k v", true)]
    [InlineData("shardstore.once 1 0 1 del k", false)]
    // Nothing watched, two commands: DEL k, GET k.
    [InlineData("shardstore.exec 0 2 2 del k 2 get k", false)]
    // One key watched, at version 7, a reply that is there already, then DEL and SET.
    [InlineData("shardstore.exec 1 w 7 3 0 +PONG 2 del k 3 set k v", true)]
    [InlineData("shardstore.exec 1 w 7 2 0 +PONG 2 del k", false)]
    public void What_may_store_more_needs_room(string line, bool needsRoom)
    {
        var call = Replicas.Request(line);
        Assert.Equal(needsRoom, ShardCommands.MayGrow(call.Spec, call.Arguments.List));
    }
}
