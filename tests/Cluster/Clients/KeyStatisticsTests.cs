using System.Text.RegularExpressions;
using ShardStore.Client;
using ShardStore.Cluster.Tests.Dashboard;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>Slot statistics, hot keys and big keys on three processes.</summary>
[Trait("Category", Categories.Slow)]
public sealed class KeyStatisticsTests(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_leader_of_a_slot_reports_its_keys_and_traffic()
    {
        var slot = HashSlot.Of("a"u8);
        var range = $"cluster slot-stats slotsrange {slot} {slot}";
        var leaders = 0;
        for (var node = 0; node < nodes.Cluster.Count; node++)
        {
            using var client = await nodes.Cluster.ConnectAsync(node);
            if (client.Call("set a hello") != "+OK")
            {
                Assert.DoesNotContain("key-count", client.Call(range));
                continue;
            }
            leaders++;
            client.Call("get a");
            await Waiting.UntilAsync(
                () => Numbers(client.Call(range)) is [_, 1, ..], Patience, () => client.Call(range));
            // Valkey counts the same 51 and 16 bytes for these two commands.
            Assert.True(Numbers(client.Call(range)) is [_, 1, > 0, 51, 16, 6], client.Call(range));
            Assert.Equal(10 * 6, Numbers(client.Call("cluster slot-stats orderby CPU-USEC asc limit 10")).Length);
            Assert.Equal("+OK", client.Call("config resetstat"));
            Assert.Equal([slot, 1, 0, 0, 0, 6], Numbers(client.Call(range)));

            client.Call("set {a}b v");
            client.Call("set {a}c v");
            await Waiting.UntilAsync(
                () => Numbers(client.Call("cluster slot-stats orderby key-count limit 1")) is [var top, 3, ..]
                    && top == slot, Patience, () => client.Call(range));
        }
        Assert.Equal(1, leaders);
    }

    [Theory]
    [InlineData("slotsrange 5", "ERR unknown subcommand or wrong number")]
    [InlineData("slotsrange 5 2", "ERR Start slot number 5 is greater than end slot number 2")]
    [InlineData("slotsrange 0 16384", "ERR Invalid or out of range slot")]
    [InlineData("slotsrange -1 x", "ERR Invalid or out of range slot")]
    [InlineData("orderby size", "ERR Unrecognized sort metric")]
    [InlineData("orderby key-count limit 0", "ERR Limit has to lie in between 1 and 16384")]
    [InlineData("orderby key-count limit", "ERR syntax error")]
    [InlineData("orderby key-count asc desc", "ERR Multiple filters")]
    public async Task Wrong_arguments_get_the_errors_of_Valkey(string arguments, string error)
    {
        using var client = await nodes.Cluster.ConnectAsync();

        Assert.StartsWith("-" + error, client.Call("cluster slot-stats " + arguments));
    }

    [Fact]
    public async Task Any_node_names_the_hottest_and_the_biggest_key()
    {
        await using var client = await ConnectAsync();
        await client.SetAsync("big\u001b[2J", new byte[3 << 20]);
        foreach (var port in nodes.Cluster.AdminPorts)
        {
            await UntilShownAsync(
                () => Ctl.RunAsync(port, "bigkeys", "--limit", "1"), "\"big\\x1b[2J\"", "3 MiB");
            await UntilShownAsync(
                async () =>
                {
                    await LoadAsync(client, "hot key");
                    return await Ctl.RunAsync(port, "hotkeys");
                },
                "\"hot key\"");
        }
    }

    [ToolFact(BrowserPage.Browser)]
    public async Task The_dashboard_shows_key_names_as_text()
    {
        const string hot = "<img src=x id=planted>";
        const string big = "<b id=planted>big</b>";
        await using var client = await ConnectAsync();
        await client.SetAsync(big, new byte[100_000]);
        await using var page = await BrowserPage.OpenAsync(nodes.Cluster.AdminPorts[0], "/workload");
        await page.WaitTextAsync("3 of 3 nodes up");

        await UntilShownAsync(
            async () =>
            {
                await LoadAsync(client, hot);
                if (await page.TextAsync() is var text && !text.Contains(big) && !text.Contains("Scanning"))
                    await page.ClickButtonAsync("Find the biggest keys");
                return await page.TextAsync();
            },
            hot, big);

        Assert.Equal("0", await page.RunAsync("document.querySelectorAll('#planted').length.toString()"));
    }

    private static long[] Numbers(string reply) =>
        [.. Regex.Matches(reply, @":(\d+)").Select(each => long.Parse(each.Groups[1].Value))];

    /// <summary>Every twentieth read is for the hot key.</summary>
    private static Task LoadAsync(ShardStoreClient client, string hot) => Task.WhenAll(Enumerable.Range(0, 400).Select(
        async i => await client.GetAsync(i % 20 == 0 ? hot : $"cold:{i}")));

    private static Task UntilShownAsync(Func<Task<string>> show, params string[] expected)
    {
        var shown = "";
        return Waiting.UntilAsync(
            async () => (shown = await show()) is var text && expected.All(text.Contains), Patience, () => shown);
    }

    private Task<ShardStoreClient> ConnectAsync() =>
        ShardStoreClient.ConnectAsync(new ClientOptions { Endpoints = nodes.Cluster.Endpoints });
}
