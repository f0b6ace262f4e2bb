using Xunit;

namespace ShardStore.Client.Tests;

/// <summary>The follower leads other slots, so the map does not list it as a replica.</summary>
public sealed class ZoneTests : IAsyncLifetime
{
    private FakeNode Leader { get; } = new();

    private FakeNode Follower { get; } = new();

    public ValueTask InitializeAsync()
    {
        Leader.Answer = Follower.Answer = (command, _) => command[0] == "GET" ? "$1\r\nv\r\n" : "+OK\r\n";
        Leader.WholeMap = Follower.WholeMap = "*2\r\n"
            + $"*3\r\n:1\r\n:16383\r\n*4\r\n+127.0.0.1\r\n:{Leader.Address.Port}\r\n+one\r\n"
            + "*4\r\n+availability-zone\r\n+a\r\n+shardstore-followers\r\n+three two\r\n"
            + $"*3\r\n:0\r\n:0\r\n*4\r\n+127.0.0.1\r\n:{Follower.Address.Port}\r\n+two\r\n"
            + "*2\r\n+availability-zone\r\n+b\r\n";
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await Leader.DisposeAsync();
        await Follower.DisposeAsync();
    }

    [Theory]
    [InlineData("b", "SET k v", "READONLY, GET k")]
    [InlineData("a", "GET k, SET k v", "")]
    [InlineData("c", "GET k, SET k v", "")]
    [InlineData(null, "GET k, SET k v", "")]
    public async Task Only_reads_go_to_the_follower_in_the_zone(string? zone, string atLeader, string atFollower)
    {
        await using var client = await ConnectAsync(zone);
        Assert.Equal("v", await client.GetStringAsync("k"));
        await client.SetAsync("k", "v");
        Assert.Equal(atLeader, string.Join(", ", Leader.Received));
        Assert.Equal(atFollower, string.Join(", ", Follower.Received));
    }

    [Fact]
    public async Task The_leader_serves_a_read_that_the_follower_cannot()
    {
        Follower.Answer = (command, _) => command[0] == "GET" ? "-TRYAGAIN later\r\n" : "+OK\r\n";
        await using var client = await ConnectAsync("b");
        Assert.Equal("v", await client.GetStringAsync("k"));
        Assert.Equal("GET k", Assert.Single(Leader.Received));
    }

    private Task<ShardStoreClient> ConnectAsync(string? zone) => ShardStoreClient.ConnectAsync(new ClientOptions
    {
        Endpoints = [Leader.Address.ToString()],
        Zone = zone,
        Deadline = TimeSpan.FromMinutes(1),
        ConnectTimeout = TimeSpan.FromMinutes(1),
    });
}
