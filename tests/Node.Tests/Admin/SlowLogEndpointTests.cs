using System.Text.Json;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server;

namespace ShardStore.Node.Tests.Admin;

/// <summary>Requests go to n2, which also asks n1. The nodes n3 and n4 are down.</summary>
public sealed class SlowLogEndpointTests : IAsyncLifetime
{
    private UsersBench _bench = null!;

    public async ValueTask InitializeAsync()
    {
        _bench = await UsersBench.StartAsync();
        _bench.Cluster.Pass(60, heard: [1, 2]);
        _bench.ControllerSource.Slow = [Entry(30, [0x1b, 0xff]), Entry(10, [.. "old"u8])];
        _bench.OtherSource.Slow = [Entry(20, [.. "<b>"u8])];
    }

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Theory]
    [InlineData("+admin|view +slowlog|get", 200)]
    [InlineData("+admin|view +slowlog|len", 403)]
    [InlineData("+admin|operate +admin|backup +@read ~*", 403)]
    [InlineData("+slowlog", 403)]
    public async Task The_entries_of_all_nodes_are_shown_only_to_users_who_may_run_slowlog_get(string rules, int status)
    {
        await _bench.SetAsync("user", ["on", ">pw", .. rules.Split(' ')]);

        using var answer = await _bench.Other.SendAsync(
            HttpMethod.Get, "/api/v1/slowlog?limit=2", null, UsersBench.HeadersOf("user:pw"));

        var body = await answer.Content.ReadAsStringAsync();
        Assert.Equal(status, (int)answer.StatusCode);
        if (status != 200)
        {
            Assert.Contains("ACL SETUSER user +", body);
            return;
        }
        var view = JsonSerializer.Deserialize(body, AdminJson.Default.SlowLogView)!;
        Assert.Equal(
            [@"n1 get \x1b\xff", "n2 get <b>"],
            view.Entries.Select(entry => $"{entry.Node} {string.Join(' ', entry.Arguments)}"));
        Assert.Equal(["n3", "n4"], view.MissingNodes);
    }

    private static SlowLog.Entry Entry(long atSeconds, byte[] key) =>
        new(atSeconds, atSeconds, 25_000, [[.. "get"u8], key], "127.0.0.1:5000", "");
}
