using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine.Tests;

public sealed class KeySpecTests
{
    private static readonly CommandTable s_table =
        new(ShardCommands.Table, ("test", [new("extra", 1, CommandFlags.None)]));

    [Theory]
    [InlineData("get a", "a:Read")]
    [InlineData("mset a 1 b 2", "a:Write b:Write")]
    [InlineData("bitop and d a b", "d:Write a:Read b:Read")]
    [InlineData("rename a b", "a:All b:Write")]
    [InlineData("object encoding a", "a:Any")]
    [InlineData("dbsize", "")]
    [InlineData("shardstore.once 1 1 1 copy a b replace", "a:Read b:Write")]
    [InlineData("set a get", "a:Write")]
    [InlineData("set a 1 get", "a:All")]
    [InlineData("bitfield a get u8 0", "a:Read")]
    [InlineData("blpop a b 0", "a:All b:All")]
    [InlineData("eval script 2 a b argument", "a:All b:All")]
    [InlineData("eval script 0 argument", "")]
    [InlineData("eval script 3 a b", "")]
    [InlineData("eval script -1 a", "")]
    [InlineData("zunionstore d 2 a b weights 1 2", "d:Write a:Read b:Read")]
    [InlineData("xread count 2 streams a b 0 0", "a:Read b:Read")]
    [InlineData("xread count 2 block 0", "")]
    [InlineData("xread count 2 streams", "")]
    public void The_keys_of_a_call_are_found_with_the_permissions_they_need(string line, string expected)
    {
        var call = new RespArguments();
        foreach (var word in line.Split(' '))
            call.Add(Encoding.ASCII.GetBytes(word));
        var arguments = call.List;
        var spec = s_table.Unwrap(s_table.Resolve(arguments)!, ref arguments)!;

        var found = new List<string>();
        foreach (var (index, keys) in spec.KeysOf(arguments))
            found.Add($"{Encoding.ASCII.GetString(arguments[index])}:{keys.NeedsOf?.Invoke(arguments) ?? keys.Needs}");

        Assert.Equal(expected, string.Join(' ', found));
    }

    [Fact]
    public void An_extended_table_keeps_the_ordinals_and_continues_them() => Assert.Equal(
        Enumerable.Range(1, ShardCommands.Table.WithSubcommands.Count + 1),
        s_table.WithSubcommands.Select(spec => spec.Ordinal));
}
