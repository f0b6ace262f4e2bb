using ShardStore.Engine;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Commands;

/// <summary>The commands that scripts for maintenance and monitoring send.</summary>
public sealed class MaintenanceCommandTests : IAsyncLifetime
{
    private readonly LocalCluster _cluster = LocalCluster.Start(shardCount: 48);
    private RespClient _client = null!;

    public async ValueTask InitializeAsync() => _client = await _cluster.ConnectAsync();

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public void The_version_follows_the_setting()
    {
        AssertVersion("8.0.5");
        Assert.Contains($"\"modules\", {_client.Call("module list")}", _client.Call("hello"));
        Assert.Equal("+OK", _client.Call("config set redis-version 7.0"));
        AssertVersion("7.0.15");
        Assert.Equal("+OK", _client.Call("config set redis-version 7.4"));
        AssertVersion("7.4.0");
        Assert.EndsWith("'auto' or a version from 7.0 to 8.0.5", _client.Call("config set redis-version 8.2"));
        Assert.Equal("+OK", _client.Call("config set redis-version auto"));
        AssertVersion("8.0.5");

        void AssertVersion(string version)
        {
            Assert.Contains($"\"version\", \"{version}\"", _client.Call("hello"));
            Assert.Contains($"redis_version:{version}\r", _client.Call("info server"));
        }
    }

    [Fact]
    public void Saves_fail_without_a_directory_and_settings_are_accepted_if_the_guarantee_covers_them()
    {
        Script.Run(_client, """
            save -> -ERR this server has no data directory
            bgsave schedule -> -ERR this server has no data directory
            bgsave now -> -ERR syntax error
            bgrewriteaof -> +Background append only file rewriting started
            config set min-replicas-to-write 1 min-replicas-max-lag 5 appendfsync everysec save "900 1" -> +OK
            config get min-slaves-to-write appendfsync -> ["appendfsync", "always", "min-slaves-to-write", "1"]
            """);
        Assert.EndsWith("2 would need 4 or more replicas of each shard",
            _client.Call("config set min-replicas-to-write 2"));
        Assert.Contains($"rdb_last_save_time:{_client.Call("lastsave")[1..]}\r", _client.Call("info persistence"));
    }

    [Fact]
    public void The_doctors_name_what_they_find()
    {
        _client.Pipeline("set a 1", "set b 2");
        Assert.Contains("\"keys.count\", :2,", _client.Call("memory stats"));
        Assert.Contains("\"keys.count\", :2,", _client.Pipeline("multi", "memory stats", "exec")[^1]);
        Assert.DoesNotContain("maxmemory", _client.Call("memory doctor"));
        Assert.Contains("The latency monitor is off", _client.Call("latency doctor"));

        _client.Call("config set maxmemory 1000");
        _cluster.Server.State.Live.Memory.Report(loop: 0, storedBytes: 900);
        _cluster.Server.State.Latency.Add("command", 70);

        Assert.Contains("near or above maxmemory (1000B)", _client.Call("memory doctor"));
        Assert.Contains("command: 1 latency spikes, 70 ms on average", _client.Call("latency doctor"));
        Assert.Contains("70 ms ####", _client.Call("latency graph command"));
    }

    [Theory]
    [InlineData(0, "count 1000", new[] { 0 })]
    [InlineData(0, "", new[] { 0 })]
    [InlineData(20, "count 1000", new[] { 20 })]
    [InlineData(200, "count 100 match k1?", new[] { 10 })]
    [InlineData(200, "count 100 type list", new[] { 0 })]
    public void A_page_of_scan_is_filled_across_shards(int keyCount, string options, int[] sizes)
    {
        _client.Pipeline(Enumerable.Range(0, keyCount).Select(i => $"set k{i} v"));
        Assert.Equal(sizes, Scan(options).Select(page => page.Length));
    }

    [Fact]
    public void Pages_keep_to_the_count_and_together_hold_each_key_once()
    {
        string[] keys = [.. Enumerable.Range(0, 500).Select(i => $"k{i}")];
        _client.Pipeline(keys.Select(key => $"set {key} v"));
        var pages = Scan("count 100");
        Assert.All(pages.SkipLast(1), page => Assert.InRange(page.Length, 70, 100));
        Assert.Equal(keys.Order(), pages.SelectMany(page => page).Order());

        _client.Pipeline("acl setuser app on nopass +@all ~k1?", "auth app any");
        Assert.Equal(keys[10..20], Scan("count 100").SelectMany(page => page).Order());
    }

    [Fact]
    public async Task A_pause_holds_back_writes_until_it_ends()
    {
        using var writer = await _cluster.ConnectAsync();
        Assert.Equal("+OK", _client.Call("client pause 600000 write"));
        writer.SendRaw("get k\r\nset k 1\r\n");
        Assert.Equal("nil", writer.Read());
        Script.Run(_client, "get k -> nil\nclient unpause -> +OK");
        Assert.Equal("+OK", writer.Read());
        Script.Run(_client, """
            client pause 1 -> +OK
            get k -> "1"
            client pause 1 reads -> -ERR CLIENT PAUSE mode must be WRITE or ALL
            """);
    }

    private List<string[]> Scan(string options)
    {
        List<string[]> pages = [];
        for (var cursor = "0"; cursor != "0" || pages.Count == 0;)
        {
            var words = _client.Call($"scan {cursor} {options}").Split('"').Where((_, i) => i % 2 == 1).ToArray();
            cursor = words[0];
            pages.Add(words[1..]);
        }
        return pages;
    }
}
