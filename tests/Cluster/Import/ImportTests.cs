using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Import;

/// <summary>Each RDB file beside this class was saved by the server that it is named after.</summary>
[Collection(nameof(ImportCollection))]
[Trait("Category", Categories.Slow)]
public sealed class ImportTests(StandaloneNodes nodes) : ImportTestBase(nodes)
{
    /// <summary>The last ones span shards, or extend a TTL that has almost expired.</summary>
    private static readonly string[] s_writes =
    [
        "incr n{0}", "rpush l{0} {1}", "hset h{0} f{1} {1}", "sadd s{0} {1} x{1}", "spop s{0}", "zincrby z{0} 1.5 m{1}",
        "xadd x{0} maxlen ~ 5 * f {1}", "xgroup create x{0} g 0", "xreadgroup group g c count 1 streams x{0} >",
        "pfadd p{0} {1}", "pfcount p{0}", "set e{0} {1} ex 9000", "expire h{0} 9000", "mset a{0} 1 b{1} 2",
        "del a{0} n{1}", "rpoplpush l{0} l{1}", "rename n{0} n{1}", "sunionstore s{0} s{1}", "set t{0} 1 px 20",
        "persist t{0}",
    ];

    private readonly Random _random = new(1);

    [Theory]
    [InlineData("redis-8.8.rdb")]
    [InlineData("valkey-9.1.rdb")]
    public async Task Files_of_newer_servers_are_imported(string name)
    {
        using var client = await Nodes.ConnectToEmptyAsync();

        var output = (await ImportAsync(Path.Combine(AppContext.BaseDirectory, "Import", name), "--verify")).Checked();

        Assert.Contains("verified 10 keys", output);
        Expect(client, """
            expiretime string -> :9999999999
            lrange list 0 -1 -> ["a", "1", "-70000"]
            smismember set a b c -> [:1, :1, :0]
            smembers integers -> ["1", "70000"]
            zrange sorted 0 -1 withscores -> ["b", "-inf", "a", "1.5"]
            zcard large-sorted -> :1
            hgetall hash -> ["a", "1"]
            hexpiretime expiring fields 2 a b -> [:9999999999, :-1]
            hexpiretime large-expiring fields 2 a b -> [:9999999999, :-1]
            xrange stream - + -> [["1-1", ["a", "b"]], ["3-3", ["e", "f"]]]
            xpending stream group -> [:2, "1-1", "3-3",…
            """);
    }

    [Fact]
    public async Task Documents_and_filters_are_exported_and_imported()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        client.Pipeline("""json.set doc $ '{"b":[1.0,{}],"a":9007199254740993}'""", "bf.add small a",
            "bf.insert large capacity 7000000 items a");
        var path = Path.Combine(Folder, "out.rdb");
        Assert.Equal(0, (await InProcessCommand.RunAsync("export", "--admin", Admin, "--to", path)).ExitCode);
        client.Call("flushall");

        Assert.Contains("verified 3 keys", (await ImportAsync(path, "--verify")).Checked());

        Expect(client, """
            json.get doc -> "{"b":[1.0,{}],"a":9007199254740993}"
            bf.mexists small a b -> [:1, :0]
            bf.mexists large a b -> [:1, :0]
            """);
    }

    [Fact]
    public async Task A_filter_of_valkey_is_reported_by_name()
    {
        var path = Path.Combine(Folder, "filter.rdb");
        byte[] module = [0x81, .. Convert.FromBase64String("bloomfltrAE="), 0];
        File.WriteAllBytes(path, [.. "REDIS0011"u8, 7, 4, .. "seen"u8, .. module, 0xFF, .. new byte[8]]);

        var import = await ImportAsync(path);

        Assert.NotEqual(0, import.ExitCode);
        Assert.Contains("cannot import the filter 'seen'", import.Output);
    }

    /// <summary>This source has no dumps, so a key that was copied instead of replayed would be lost.</summary>
    [Fact]
    public async Task Newer_commands_are_replayed()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        using var source = new ScriptedSource(
            "MSETEX 2 a 1 b 2 XX PXAT 9999999999000", "SET a 3 IFEQ PXAT", "XADD stream MAXLEN = 9 IDMP p 1 9-0 f v",
            "HSETEX hash FNX PXAT 9999999999000 FIELDS 1 b 2", "XACKDEL stream group IDS 1 1-1",
            "XADD stream IDMP p 1 * f duplicate");

        (await ImportAsync(source.Url)).Checked();

        Expect(client, """
            mget a b -> ["3", "2"]
            expiretime b -> :9999999999
            hexpiretime hash fields 2 a b -> [:-1, :9999999999]
            xrange stream - + -> [["3-3", ["e", "f"]], ["9-0", ["f", "v"]]]
            """);
    }

    [ToolFact(RedisProcess.Path)]
    [Trait("Category", Categories.Processes)]
    public async Task A_server_is_followed_across_a_crash_of_the_import_and_the_export_has_the_same_content()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        using var redis = await StartRedisAsync();
        using var source = await RespClient.ConnectAsync(redis.Port);
        var url = $"redis://127.0.0.1:{redis.Port}/0";
        source.Pipeline([.. Writes(2000), "function load " + Library, "select 3", "set other 1", "select 0"]);
        (await ImportAsync(url)).AssertRefused(1, "1 key in database 3", "--skip-unsupported");
        Expect(client, "dbsize -> :0");

        await using (var following = NodeProcess.Start(Arguments(url, "--follow", "--skip-unsupported")))
        {
            await WriteUntilAppliedAsync("first");
            await WriteUntilAppliedAsync("second");
            await following.KillAsync();
        }
        source.Pipeline([.. Writes(50), "select 3", "flushdb", "select 0"]);
        Assert.Contains("values and TTLs are equal", (await ImportAsync(url, "--verify")).Checked());

        var export = await InProcessCommand.RunAsync(
            "export", "--admin", Admin, "--to", Path.Combine(Folder, "out.rdb"));
        Assert.True(export.ExitCode == 0, export.Errors);
        using var loaded = await StartRedisAsync("--dbfilename", "out.rdb");
        using var copy = await RespClient.ConnectAsync(loaded.Port);
        Expect(copy, $"debug digest -> {source.Call("debug digest")}\nfcall one 0 -> :1");
        client.Pipeline("set extra 1", "append second x");
        (await ImportAsync(url, "--verify")).AssertRefused(1, "2 of", "'extra'", "'second'");

        Task WriteUntilAppliedAsync(string marker) => Waiting.UntilAsync(
            () =>
            {
                source.Pipeline([.. Writes(100), $"incr {marker}"]);
                return int.TryParse(client.Call($"get {marker}").Trim('"'), out var rounds) && rounds >= 20;
            },
            Waiting.EndTimeout, () => "the import does not follow");
    }

    private IEnumerable<string> Writes(int count) => Enumerable.Range(0, count).Select(
        _ => string.Format(null, s_writes[_random.Next(s_writes.Length)], _random.Next(50), _random.Next(50)));
}
