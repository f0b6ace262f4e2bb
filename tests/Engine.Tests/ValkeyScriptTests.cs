namespace ShardStore.Engine.Tests;

public class ValkeyScriptTests
{
    [Theory]
    [InlineData("return server == redis", ":1")]
    [InlineData("return server.call('incr', '{b}')", ":1")]
    [InlineData("return redis.SERVER_NAME .. server.VALKEY_VERSION", "$11\r\nvalkey7.2.5")]
    [InlineData("return server.VALKEY_VERSION_NUM == 0x070205", ":1")]
    [InlineData("return type(os.clock())", "$6\r\nnumber")]
    public void A_script_has_the_names_of_Valkey(string code, string reply) =>
        Assert.Equal(reply, new ScriptedShard().Eval(code));

    [Fact]
    public void A_library_has_them_at_its_top_level_and_in_its_functions() => Assert.Equal("$7\r\nvalkey1",
        new ScriptedShard().Call(ScriptedShard.Library("local name = server.SERVER_NAME "
            + "server.register_function('f', function() return name .. server.call('incr', '{b}') end)")));
}
