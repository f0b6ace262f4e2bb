using System.Text.RegularExpressions;

namespace ShardStore.Engine.Tests;

public sealed class HashOrderTests
{
    [Theory]
    [InlineData(300, "hkeys h")]
    [InlineData(512, "hgetall h")]
    [InlineData(512, "hscan h 0")]
    [InlineData(512, "dump h")]
    public void Up_to_512_fields_keep_the_order_of_insertion(int count, string read)
    {
        var shard = new Replicas();
        string[] names = [.. Enumerable.Range(0, count).Select(i => $"field{i * 7919 % 1000:D3}")];
        shard.Write([.. names.Select(name => $"hset h {name} {new string('v', 64)}")]);

        Assert.NotEqual(names, NamesIn(shard.WriteAt(CommandLevel.Release12, read)));
        Assert.Equal(names, NamesIn(shard.Read(read)));
        Assert.Equal(names, NamesIn(shard.WriteAt(CommandLevel.Release13, read)));
    }

    private static string[] NamesIn(string reply) =>
        [.. Regex.Matches(reply, @"field\d{3}").Select(each => each.Value)];
}
