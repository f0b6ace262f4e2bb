using Xunit;

namespace ShardStore.Client.Tests;

public class NodeAddressTests
{
    [Theory]
    [InlineData("db:7003", "db:7003")]
    [InlineData(" db:7003 ", "db:7003")]
    [InlineData("redis://db:7003/", "db:7003")]
    [InlineData("TCP://db:7003", "db:7003")]
    [InlineData("db", "db:7001")]
    [InlineData("10.0.0.5", "10.0.0.5:7001")]
    [InlineData("[::1]:7003", "[::1]:7003")]
    [InlineData("[::1]", "[::1]:7001")]
    [InlineData("::1", "[::1]:7001")]
    [InlineData("fe80::1:7003", "[fe80::1]:7003")]
    public void An_address_is_taken_as_it_is_meant(string text, string meant) =>
        Assert.Equal(meant, NodeAddress.Parse(text).ToString());

    [Theory]
    [InlineData("")]
    [InlineData(":7001")]
    [InlineData("db:0")]
    [InlineData("db:65536")]
    [InlineData("db:port")]
    [InlineData("http://db:7001")]
    [InlineData("rediss://db:7001")]
    [InlineData("a b")]
    public void What_is_no_address_is_refused_by_name(string text)
    {
        var refused = Assert.Throws<ArgumentException>(() => NodeAddress.Parse(text));
        Assert.StartsWith($"endpoint '{text}' is not host:port", refused.Message);
    }

    [Theory]
    [InlineData("redis://:sesame@db:7001")]
    [InlineData("db:7001,password=sesame")]
    public void The_refusal_does_not_repeat_a_password(string text) =>
        Assert.DoesNotContain("sesame", Assert.Throws<ArgumentException>(() => NodeAddress.Parse(text)).Message);
}
