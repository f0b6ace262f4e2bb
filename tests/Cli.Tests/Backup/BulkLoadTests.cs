using System.Text.Json;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Loading;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Backup;

[Collection(nameof(RestoreCollection))]
[Trait("Category", Categories.Slow)]
public sealed class BulkLoadTests(RestoreNode node)
{
    private static readonly string[] s_writes =
    [
        .. Enumerable.Range(0, 3_000).Select(i => $"set s{i} {new string('v', 100)}{i} pxat 9999999999000"),
        .. Enumerable.Range(0, 300).Select(i => $"hset h{i} a {i} b 2"),
        .. Enumerable.Range(0, 40).Select(i => $"set long{i} {new string('v', 60_000)}"),
        "hpexpireat h7 9999999999000 fields 1 a", "json.set j $ [1,2]", "xadd x idmp p 1 * f v",
    ];

    private static readonly string[] s_reads =
        ["dbsize", "get s2999", "pexpiretime s0", "hgetall h299", "hpexpiretime h7 fields 2 a b", "json.get j"];

    [Fact]
    public async Task A_restore_and_an_import_give_the_same_keys()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline(s_writes);
        var (expected, backup, file) = (client.Pipeline(s_reads), await node.BackUpAsync(), node.NewPath());
        await RestoreNode.RunAsync("", "export", "--admin", node.Admin, "--to", file);
        client.Call("flushall");

        var restored = await node.RestoreAsync("", backup, "--verify");
        Assert.Equal(expected, client.Pipeline(s_reads));
        client.Pipeline("del s1 h1", "set s2 newer");
        var matched = await node.RestoreAsync("", backup, "--match", "*", "--verify");
        Assert.Equal("\"newer\"", client.Call("get s2"));
        client.Call("flushall");
        await node.ImportAsync("", file, "--verify");

        Assert.Equal(expected, client.Pipeline(s_reads));
        Assert.Contains("0 expired, 3342 read back", restored);
        Assert.Matches("restored 2 keys .* 2 read back, 3340 existing keys kept", matched);
    }

    [Theory]
    [InlineData("-shardstore.load")]
    [InlineData("-shardstore.compare")]
    public async Task A_user_without_the_bulk_commands_is_rejected_before_the_first_write(string rule)
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Call("set k v");
        var backup = await node.BackUpAsync();
        client.Pipeline("flushall", "acl setuser default " + rule);

        await node.RestoreAsync("the user needs +admin|operate, +shardstore.load, +shardstore.compare", backup);

        Assert.Equal(":0", client.Call("dbsize"));
    }

    [Fact]
    public async Task A_restored_stream_still_recognizes_a_repeated_message()
    {
        using var client = await node.ConnectToEmptyAsync();
        var (id, backup) = (client.Call("xadd x idmp p 1 * f v"), await node.BackUpAsync());
        client.Call("flushall");

        await node.RestoreAsync("", backup);

        Assert.Equal([id, ":1"], client.Pipeline("xadd x idmp p 1 * f v", "xlen x"));
    }

    [Fact]
    public async Task A_restore_whose_keys_are_evicted_fails()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline(Enumerable.Range(0, 400).Select(i => $"set k{i} {new string('v', 30_000)}"));
        var backup = await node.BackUpAsync();
        client.Pipeline("flushall", "config set maxmemory-policy allkeys-random", "config set maxmemory 2mb");
        try
        {
            await node.RestoreAsync("cannot be read back", backup);
        }
        finally
        {
            client.Call("config set maxmemory-policy noeviction");
        }
    }

    [Fact]
    public async Task An_import_that_cannot_finish_a_large_value_keeps_the_old_one()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline(Enumerable.Range(0, 160).Select(i => $"rpush jobs {new string('v', 60_000)}"));
        var file = node.NewPath();
        await RestoreNode.RunAsync("", "export", "--admin", node.Admin, "--to", file);
        // The list is built under another name, and its last step fails.
        client.Pipeline("del jobs", "rpush jobs old", "acl setuser default -rename");

        await node.ImportAsync("could not write the key 'jobs'", file, "--merge");
        Assert.Equal([":1", ":1"], client.Pipeline("llen jobs", "dbsize"));

        client.Call("acl setuser default +@all");
        await node.ImportAsync("", file, "--merge", "--verify");
        Assert.Equal([":160", ":1"], client.Pipeline("llen jobs", "dbsize"));
    }

    [Fact]
    public async Task Only_an_operator_may_load()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline(
            "acl setuser writer reset on ~* +@write", "acl setuser loader reset on ~a +@write +admin|operate");

        var replies = client.Pipeline(
            "acl dryrun writer shardstore.load keep a r", "acl dryrun loader shardstore.load keep a r",
            "acl dryrun loader shardstore.load keep a r b r", "acl deluser writer loader");

        Assert.Equal([true, false, true, false], replies.Select(reply => reply.Contains("no permissions")));
    }

    [Fact]
    public async Task An_import_names_an_rdb_version_that_it_cannot_read()
    {
        using var client = await node.ConnectToEmptyAsync();
        var path = node.NewPath();
        await File.WriteAllBytesAsync(path, [.. "REDIS0015"u8, 29, 1, (byte)'k', 0, 0xFF, .. new byte[8]]);

        await node.ImportAsync("at offset 9 has the RDB type 29", path);
        await node.ImportAsync("has RDB version 15, and the newest version that can be read completely is 14", path);
    }

    [Fact]
    public void Verification_notices_a_different_user_setting_or_policy()
    {
        Dictionary<string, string> users = new() { ["app"] = "on ~* +get" }, settings = new() { ["maxmemory"] = "1" };
        var policy = JsonElement.Parse("""{ "format": 1, "mode": "off" }""");
        MetadataComparison.RequireUsers(users, new UsersRestoredView(1, false) { Users = users });
        MetadataComparison.RequirePolicy(policy, JsonElement.Parse("""{ "mode": "off", "format": 1 }"""));

        Action[] comparisons =
        [
            () => MetadataComparison.RequireUsers(
                users, new(1, false) { Users = new Dictionary<string, string> { ["app"] = "on ~* +set" } }),
            () => MetadataComparison.RequireSettings(settings, new Dictionary<string, string>()),
            () => MetadataComparison.RequirePolicy(policy, JsonElement.Parse("""{ "format": 1 }""")),
        ];

        Assert.All(comparisons, compare => Assert.Throws<BackupException>(compare));
    }

    [Theory]
    [InlineData(500e6, 3, 1)]
    [InlineData(5e9, 3, 7)]
    [InlineData(50e9, 3, 12)]
    [InlineData(600e9, 3, 50)]
    [InlineData(5e9, 1, 1)]
    public void A_load_asks_for_more_shards_only_if_it_is_large(double bytes, int nodes, int shards) =>
        Assert.Equal(shards, ShardPreparation.ShardsFor((long)bytes, nodes, shardBytesMax: 16e9));

    [Fact]
    public void Shards_are_restored_together_only_as_far_as_there_is_room()
    {
        long[] sizes = [1, 1, 1, 1, 50, 6, 6, 1];
        var shards = Array.ConvertAll(sizes, bytes => new SourceShard(new ShardRange(1, 0, 0), bytes, null!, null!));

        var groups = ShardGroup.Divide(shards, countMax: 3, bytesMax: 10);

        Assert.Equal([(0, 3), (3, 1), (4, 1), (5, 1), (6, 2)], groups.Select(each => (each.Start, each.Shards.Count)));
    }
}
