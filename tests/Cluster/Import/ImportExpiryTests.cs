using ShardStore.Cli.Import;
using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Engine;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Import;

/// <summary>The TTLs of keys and of hash fields.</summary>
[Collection(nameof(ImportCollection))]
[Trait("Category", Categories.Slow)]
public sealed class ImportExpiryTests(StandaloneNodes nodes) : ImportTestBase(nodes)
{
    /// <summary>Valkey's DUMP of the hash a=1, b=7, whose fields expire at 9999999999 and 9999999998.</summary>
    private const string ValkeyDump = "16020161c001189c724e180900000162c0073098724e180900005000e276e54dc4f80983";

    [ToolFact(RedisProcess.Path)]
    [Trait("Category", Categories.Processes)]
    public async Task Writes_that_arrive_after_their_key_has_expired_leave_the_values_and_ttls_of_the_source()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        using var redis = await StartRedisAsync();
        using var source = await RespClient.ConnectAsync(redis.Port);
        var url = $"redis://127.0.0.1:{redis.Port}";
        // The source sends DEL only when it notices the expiry, which can take long.
        source.Pipeline("debug set-active-expire 0", "set copied 1");
        await using (var following = NodeProcess.Start(Arguments(url, "--follow")))
        {
            await UntilAppliedAsync("following");
            following.Pause();
            await WriteAndLetExpireAsync("lagging");
            following.Resume();
            // The first marker may be in the same batch as the writes, and can then be applied before them.
            await UntilAppliedAsync("read");
            await UntilAppliedAsync("caught-up");
            ExpectSameAsSource("lagging");
            await following.StopAsync();
        }
        await WriteAndLetExpireAsync("resumed");

        (await ImportAsync(url)).Checked();

        ExpectSameAsSource("resumed");

        Task UntilAppliedAsync(string key) => Waiting.UntilAsync(
            () => source.Call($"set {key} 1") == "+OK" && client.Call($"exists {key}") == ":1",
            Waiting.EndTimeout, () => "the import does not follow");

        Task WriteAndLetExpireAsync(string tag)
        {
            string[] writes = ["incr K", "append K x", "rpush K 1", "sadd K 1", "hincrby K f 1", "zincrby K 1 m",
                "xadd K * f v", "pfadd K 1", "setbit K 1 1"];
            source.Pipeline(["multi", .. writes.SelectMany((write, i) => new[] { write, "pexpire K 200", write, write }
                .Select(line => line.Replace("K", $"{{{tag}}}{i}"))),
                .. $$"""
                rpush {{{tag}}}queue old
                pexpire {{{tag}}}queue 200
                rpush {{{tag}}}queue new
                lmove {{{tag}}}queue {{{tag}}}taken left left
                set {{{tag}}}lock 1 px 200
                set {{{tag}}}lock 2 pxat 9999999999000 xx
                set {{{tag}}}kept 5 px 200
                incr {{{tag}}}kept
                pexpireat {{{tag}}}kept 9999999999000
                """.Split('\n'), "set timer 1 px 200", "exec"]);
            return Waiting.UntilAsync(() => source.Call("exists timer") == ":0", Waiting.EndTimeout, () => "no expiry");
        }

        void ExpectSameAsSource(string tag) => Expect(client, $$"""
            exists {{string.Join(' ', Enumerable.Range(0, 9).Select(i => $"{{{tag}}}{i}"))}} {{{tag}}}queue -> :0
            lrange {{{tag}}}taken 0 -1 -> ["old"]
            mget {{{tag}}}lock {{{tag}}}kept -> ["2", "6"]
            expiretime {{{tag}}}lock -> :9999999999
            expiretime {{{tag}}}kept -> :9999999999
            """);
    }

    [Theory]
    [InlineData("HPEXPIREAT expiring 1000 FIELDS 1 b", "HINCRBY expiring b 1")]
    [InlineData("HPEXPIREAT expiring 1000 FIELDS 1 b", "HPEXPIREAT expiring 9999999998000 FIELDS 1 b")]
    [InlineData("PEXPIREAT expiring 9999999999000", "HPEXPIREAT expiring 1000 FIELDS 2 a b", "HSET expiring c 1")]
    [InlineData("HSETEX expiring PXAT 9999999998000 FIELDS 1 b 7")]
    [InlineData("HSETEX expiring KEEPTTL FIELDS 1 b 7")]
    public async Task A_hash_of_valkey_is_copied_again_if_a_write_cannot_be_replayed(params string[] writes)
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        using var valkey = new ScriptedSource(writes) { Dump = ValkeyDump };

        (await ImportAsync(valkey.Url)).Checked();

        Expect(client, """
            hexpiretime large-expiring fields 2 a b -> [:9999999999, :-1]
            hgetall expiring -> ["a", "1", "b", "7"]
            hexpiretime expiring fields 2 a b -> [:9999999999, :9999999998]
            """);
    }

    [Fact]
    public async Task An_export_for_valkey_stores_field_ttls_as_valkey_does()
    {
        using var client = await Nodes.ConnectToEmptyAsync();
        client.Pipeline("function flush", "hset h a 1 b 7", "hexpireat h 9999999999 fields 1 a");
        var path = Path.Combine(Folder, "out.rdb");

        var export = await InProcessCommand.RunAsync("export", "--admin", Admin, "--to", path, "--format", "valkey");

        Assert.True(export.ExitCode == 0, export.Errors);
        Assert.Equal("VALKEY080"u8.ToArray(), File.ReadAllBytes(path)[..9]);
        using var file = RdbFile.Open(path);
        file.Verify();
        var hash = Assert.Single(file.Records());
        Assert.Equal(RdbType.ValkeyExpiringHash, hash.Type);
        Assert.Equal("020161c001189c724e180900000162c007ffffffffffffffff", Convert.ToHexStringLower(hash.Value.Span));
    }
}
