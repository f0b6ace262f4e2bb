using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Admin;

/// <summary>Requests go to n2, which also asks n1. The nodes n3 and n4 are down.</summary>
public sealed class KeyEndpointTests : IAsyncLifetime
{
    private static readonly string s_long = "app:" + new string('x', 300);
    private UsersBench _bench = null!;

    public async ValueTask InitializeAsync()
    {
        _bench = await UsersBench.StartAsync();
        _bench.Cluster.Pass(60, heard: [1, 2]);
        _bench.ControllerSource.Hot = [Hot("app:one", 900), Hot("secret", 700)];
        _bench.OtherSource.Hot = [Hot("app:two", 800), Hot(s_long, 600)];
    }

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task The_hot_keys_of_all_nodes_are_merged_and_absent_nodes_are_named()
    {
        var view = await GetAsync("hot?limit=3", AdminJson.Default.HotKeysView, ":secret");

        Assert.Equal(["app:one n1", "app:two n2", "secret n1"], view.Keys.Select(row => $"{row.Key.Name} {row.Node}"));
        Assert.Equal(["n3", "n4"], view.MissingNodes);
    }

    [Theory]
    [InlineData("+admin|view", "- - - -")]
    [InlineData("+admin|operate ~*", "- - - -")]
    [InlineData("+admin|view +@read %W~*", "- - - -")]
    [InlineData("+admin|view +@read ~app:*", "app:one app:two - -")]
    [InlineData("+admin|view (+get %R~secret)", "- - secret -")]
    [InlineData("+admin|backup", "app:one app:two secret app:xxx")]
    public async Task Only_a_user_who_may_read_a_key_sees_its_name(string rules, string expected)
    {
        var selector = rules.IndexOf(" (", StringComparison.Ordinal);
        string[] words = selector < 0 ? rules.Split(' ') : [rules[..selector], rules[(selector + 1)..]];
        await _bench.SetAsync("user", ["on", ">pw", .. words]);
        _bench.ControllerSource.Inventory = TestSource.InventoryOf(("app:one", 9000), ("secret", 7000));
        _bench.OtherSource.Inventory = TestSource.InventoryOf(("app:two", 8000), (s_long, 6000));

        var hot = await GetAsync("hot", AdminJson.Default.HotKeysView, "user:pw");
        var big = await GetAsync("big", AdminJson.Default.BigKeysView, "user:pw");

        Assert.Equal(expected, Names(hot.Keys.Select(row => row.Key)));
        Assert.Equal(expected, Names(big.Keys.Select(row => row.Key)));
    }

    [Fact]
    public async Task A_node_that_is_still_scanning_is_named_until_it_has_finished()
    {
        _bench.OtherSource.Inventory = new TaskCompletionSource<KeyInventory>().Task;
        var before = await GetAsync("big", AdminJson.Default.BigKeysView, ":secret");
        _bench.OtherSource.Inventory = TestSource.InventoryOf(("k", 5));
        var after = await GetAsync("big", AdminJson.Default.BigKeysView, ":secret");

        Assert.Equal(["n2"], before.ScanningNodes);
        Assert.Equal("n1", Assert.Single(before.Keys).Node);
        Assert.Empty(after.ScanningNodes);
        Assert.Equal(("k", 6), (after.Keys[1].Key.Name, after.Keys[1].Bytes));
    }

    [Theory]
    [InlineData("hot?limit=0")]
    [InlineData("big?limit=101")]
    [InlineData("hot?count=5")]
    public async Task A_wrong_parameter_is_rejected(string path)
    {
        var problem = await _bench.Other.RefusedAsync(
            HttpMethod.Get, "/api/v1/keys/" + path, null, UsersBench.HeadersOf(":secret"));

        Assert.Equal(400, problem.Status);
        Assert.Contains("limit", problem.Detail);
    }

    private static HotKey Hot(string key, double reads) => new(KeyName.Of(Encoding.UTF8.GetBytes(key)), reads, 0, 0.1);

    private static string Names(IEnumerable<KeyView> keys) =>
        string.Join(' ', keys.Select(key => key.Name?[..Math.Min(7, key.Name.Length)] ?? "-"));

    private async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, string login)
    {
        using var answer = await _bench.Other.SendAsync(
            HttpMethod.Get, "/api/v1/keys/" + path, null, UsersBench.HeadersOf(login));
        var body = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, body);
        return JsonSerializer.Deserialize(body, type)!;
    }
}
