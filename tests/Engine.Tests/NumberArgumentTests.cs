namespace ShardStore.Engine.Tests;

/// <summary>The replies are those of Redis 8.8.</summary>
public sealed class NumberArgumentTests
{
    [Theory]
    [InlineData("0x10", 16)]
    [InlineData("-0X1.8P1", -3)]
    [InlineData("+0x.8", 0.5)]
    [InlineData("0x1e", 30)]
    [InlineData("0x1.8p-1075", double.Epsilon)]
    [InlineData("0x1.00000000000008p0", 1)]
    [InlineData("0x1.00000000000018p0", 1.0000000000000004)]
    [InlineData("0x1.000000000000080000000001p0", 1.0000000000000002)]
    [InlineData("0x100000000000000000000", 1.2089258196146292e24)]
    [InlineData("0x0p99999999999", 0)]
    [InlineData("0e99999999999", 0)]
    [InlineData("1e0000000000001", 10)]
    [InlineData("-Infinity", double.NegativeInfinity)]
    public void Scores_are_parsed_like_strtod(string text, double expected) =>
        Assert.Equal(expected, Score.Parse(System.Text.Encoding.ASCII.GetBytes(text), CommandLevel.Current));

    [Theory]
    [InlineData("\"\"")]
    [InlineData("\" 5\"")]
    [InlineData("nan")]
    [InlineData("0x")]
    [InlineData("0x.")]
    [InlineData("0x1p")]
    [InlineData("0x1p1024")]
    [InlineData("0x1p-1075")]
    [InlineData("1e309")]
    [InlineData("1e-400")]
    public void Invalid_scores_are_rejected(string text) =>
        Script.Run($"zadd z {text} a -> -ERR value is not a valid float");

    [Fact]
    public void Ranges_and_cursors_are_less_strict() => Script.Run(
        """
        zadd z 0 a 5 b inf c -> :3
        zcount z "" " 5" -> :2
        zcount z ( 1e400 -> :2
        zcount z -1e400 1e-400 -> :1
        zcount z (0x4 "5\x00x" -> :1
        zcount z " " 1 -> -ERR min or max is not a float
        zcount z nan 1 -> -ERR min or max is not a float
        zscan z +0 match b -> ["0", ["b", "5"]]
        zscan z " -0" match b -> ["0", ["b", "5"]]
        zscan z -1 -> -ERR invalid cursor
        zscan z "" -> -ERR invalid cursor
        """);

    [Fact]
    public void Increments_may_have_5119_characters() => Script.Run(
        $"""
        incrbyfloat n 1.{new string('0', 5117)} -> "1"
        incrbyfloat n 1.{new string('0', 5118)} -> -ERR value is not a valid float
        incrbyfloat n 0.{new string('0', 5050)}1e5051 -> "2"
        incrbyfloat n 1e-4960 -> -ERR value is not a valid float
        """);

    [Theory]
    [InlineData("zadd z 0x10 a")]
    [InlineData("zincrby z 0x10 a")]
    [InlineData("zunionstore d 1 z weights 0x2")]
    [InlineData("zremrangebyscore z ( 1e400")]
    [InlineData("geoadd g 0x10 0x10 a")]
    [InlineData("geosearchstore d z fromlonlat 1 1 byradius 0x10 km")]
    [InlineData("sort l store d")]
    [InlineData("blpop l 0x1")]
    [InlineData("incrbyfloat n 0e9999")]
    [InlineData("hincrbyfloat h f 0x0p99999999999")]
    [InlineData("zscan z +0")]
    public void An_entry_of_release_12_still_rejects_what_that_release_rejected(string line)
    {
        var shard = new Replicas();
        shard.Write("zadd z 1 a", "rpush l 0x10");

        Assert.StartsWith("-ERR", shard.WriteAt(CommandLevel.Release12, line));
        Assert.DoesNotContain("ERR", shard.WriteAt(CommandLevel.Release13, line));
        Assert.True(shard.AreEqual);
    }

    [Fact]
    public void An_entry_of_release_12_still_rounds_a_tiny_score_to_zero() =>
        Assert.Equal(":1", new Replicas().WriteAt(CommandLevel.Release12, "zadd z 1e-400 a"));
}
