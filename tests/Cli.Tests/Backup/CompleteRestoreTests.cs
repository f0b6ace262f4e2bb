using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Engine;
using ShardStore.Storage;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Cli.Tests.Backup;

/// <summary>A restore does all that was asked, or fails, and it fails before the first write where it can.</summary>
[Collection(nameof(RestoreCollection))]
[Trait("Category", Categories.Slow)]
public sealed class CompleteRestoreTests(RestoreNode node)
{
    private const string Library = "\"#!lua name=lib\\nredis.register_function('one', function() return 1 end)\"";
    private static readonly string s_long = new('x', 100_000);

    [Fact]
    public async Task A_missing_database_permission_or_memory_is_found_before_the_first_write()
    {
        using var client = await node.ConnectToEmptyAsync();
        using var store = new SampleStore();
        store.Put("large", new byte[3 << 20]);
        store.Store.Put(Databases.KeysOf(20), "far"u8, [1], 0, 1 << 12);
        var backup = node.NewPath();
        using (var source = store.Checkpoint())
            await SampleBackup.WriteAsync(backup, source);

        await node.RestoreAsync("cannot use database 20", backup);
        client.Call("acl setuser default -shardstore.load");
        await node.RestoreAsync("would reject the keys", backup, "--match", "l*", "--dry-run");
        client.Pipeline("acl setuser default +shardstore.load", "config set maxmemory 2mb");
        await node.RestoreAsync("needs at least 3", backup, "--match", "l*", "--merge");
        await node.RestoreAsync("contains no users", backup, "--dry-run", "--with-users");
        Assert.Equal([":0", "+OK"], client.Pipeline("dbsize", "config set maxmemory 0"));

        Assert.Contains("restored 1 keys", await node.RestoreAsync("", backup, "--match", "l*"));
    }

    [Fact]
    public async Task A_flipped_byte_in_any_part_of_a_file_is_found_before_the_first_write()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline(Enumerable.Range(0, 50).Select(i => $"set key-{i} {s_long[..(i + 1)]}"));
        var backup = await node.BackUpAsync();
        client.Call("flushall");
        var file = Directory.GetFiles(backup, "*.ssb").Single();
        var bytes = await File.ReadAllBytesAsync(file);
        for (var part = 0; part < 16; part++)
        {
            var changed = (byte[])bytes.Clone();
            changed[part * (bytes.Length - 1) / 15] ^= 0x10;
            await File.WriteAllBytesAsync(file, changed);

            var run = await CliRun.OfAsync("ctl", "--admin", node.Admin, "restore", "--from", backup);

            Assert.Equal(1, run.ExitCode);
            Assert.Contains(file, Assert.Single(run.Errors.TrimEnd('\n').Split('\n')));
        }
        Assert.Equal(":0", client.Call("dbsize"));
    }

    [Fact]
    public async Task A_resumed_restore_leaves_no_partial_value_and_refuses_another_time_or_backup()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline(Enumerable.Repeat(0, 300).Select(_ => "rpush jobs " + s_long[..1000]));
        var backup = await node.BackUpAsync();
        client.Pipeline("del jobs", "acl setuser default -renamenx");
        await node.RestoreAsync("NOPERM", backup, "--match", "jobs");
        await node.RestoreAsync("omit --at", backup, "--match", "jobs", "--resume", "--at", "10m");

        // A restore that is killed cannot delete its partial value.
        client.Pipeline($"rpush {StagedKey.NameFor("jobs"u8)} x", "rpush jobs new");
        await node.RestoreAsync("", backup, "--match", "jobs", "--resume");
        Assert.Equal(["[\"jobs\"]", "[\"new\"]"], client.Pipeline("keys *", "lrange jobs 0 -1"));

        client.Call("del jobs");
        await node.RestoreAsync("NOPERM", backup, "--match", "jobs");
        await node.RestoreAsync("has been replaced", await node.BackUpAsync(backup), "--match", "jobs", "--resume");
    }

    [Fact]
    public async Task Excluded_keys_of_any_size_and_database_are_left_out_and_counted()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline(Enumerable.Repeat(0, 300).Select(_ => "rpush ann:jobs " + s_long[..1000]));
        client.Pipeline("set bob 1", "set c* 1", "set cy 1", "set dan 1", $"rpush {StagedKey.NameFor("bob"u8)} x");
        client.Pipeline("select 3", "set bob 3", "select 0");
        var (backup, list) = (await node.BackUpAsync(), node.NewPath());
        await File.WriteAllTextAsync(list, "\uFEFFbob\r\n\r\nc*\r\nunknown");
        string[] exclusions = ["--exclude", "ann:*", "--exclude-file", list, "--exclude", "d?n"];
        client.Call("flushall");

        Assert.Matches("restored 1 keys.* 6 keys excluded", await node.RestoreAsync("", backup, exclusions));
        Assert.Equal(["[\"cy\"]", "+OK", ":0", "+OK"], client.Pipeline("keys *", "select 3", "dbsize", "select 0"));

        client.Call("set bob new");
        await node.RestoreAsync("", backup, [.. exclusions, "--merge", "--verify"]);
        Assert.Equal([":2", "\"new\""], client.Pipeline("dbsize", "get bob"));
        Assert.Contains(" 1 keys excluded", await node.RestoreAsync("", backup, [.. exclusions, "--match", "c*"]));
    }

    [Fact]
    public async Task Functions_that_cannot_be_read_fail_the_restore_after_the_keys()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline("set k 1", "function load " + Library);
        var backup = await node.BackUpAsync();
        client.Pipeline("flushall", "function flush");
        Assert.Contains("restored 1 function", await node.RestoreAsync("", backup, "--verify"));
        client.Pipeline("flushall", "function flush");
        foreach (var file in Directory.GetFiles(backup, "metadata-*"))
            await File.AppendAllTextAsync(file, " ");

        await node.RestoreAsync("the keys were restored, but not any functions", backup);

        Assert.Equal("\"1\"", client.Call("get k"));
        await node.RestoreAsync("", backup, "--match", "*");
    }

    [Fact]
    public async Task Large_values_keep_every_part_and_verification_notices_each_change()
    {
        using var client = await node.ConnectToEmptyAsync();
        foreach (var name in "dcbae")
            client.Call([.. $"hset h {name} {s_long}".Split(' ').Select(Encoding.ASCII.GetBytes)]);
        client.Pipeline([.. LargeStream.Commands(entryBytes: 500), "hpexpireat h 9999999999000 fields 1 b",
            "hset small a 1 b 2", "set k 1", "pexpireat s 9999999999000", "bf.insert f capacity 300000 items a"]);
        string[] reads = ["xinfo stream s full count 0", "hkeys h", "hpexpiretime h fields 2 a b", "bf.info f"];
        var (before, backup) = (client.Pipeline(reads), await node.BackUpAsync());
        client.Call("flushall");

        await node.RestoreAsync("", backup, "--verify");

        Assert.Equal(before, client.Pipeline(reads));
        Assert.StartsWith("[:600,", client.Call("xpending s g"));
        await AssertChangesAreNoticedAsync(client, backup);
        client.Call("xack s g 590-1");
        await MarkAsFinishedAsync(backup);
        await node.RestoreAsync("s was written and acknowledged", backup, "--resume", "--verify");
    }

    private async Task AssertChangesAreNoticedAsync(RespClient client, string backup)
    {
        (string Key, KeyType Type, string Lines)[] changes =
        [
            ("s", KeyType.Stream, "xgroup createconsumer s g new"), ("s", KeyType.Stream, "xgroup setid s idle 5-1"),
            ("s", KeyType.Stream, "xnack s g fail ids 1 30-1 retrycount 9"), ("s", KeyType.Stream, "xsetid s 9999-1"),
            ("h", KeyType.Hash, "hpersist h fields 1 b"), ("h", KeyType.Hash, "hset h extra 1"),
            ("small", KeyType.Hash, "hdel small a;hset small a 1"), ("f", KeyType.BloomFilter, "bf.add f b"),
        ];
        var file = BackupFolder.OpenToRead(backup).Shards[0];
        using var unpacked = await UnpackedShard.OpenAsync(
            Path.Combine(backup, file.File), file, node.NewPath(), CancellationToken.None);
        await using var target = await RestoreTarget.ConnectAsync([node.Endpoint], null, CancellationToken.None);
        var shard = new OfflineKeys(unpacked.Store);
        foreach (var (key, type, lines) in changes)
        {
            var source = new StoredCollection(shard, key, type, Bytes: 0, ExpireAtMs: 0) { NowMs = target.NowMs };
            source = source with { ExpireAtMs = Math.Max(0, source.Read("PEXPIRETIME", key).Integer) };
            var comparison = new CollectionComparison(source, target, CancellationToken.None);
            Assert.True(await comparison.HasSameValueAsync(), lines);
            client.Pipeline([$"copy {key} {{{key}}}kept", .. lines.Split(';')]);
            Assert.False(await comparison.HasSameValueAsync(), lines);
            Assert.Equal("+OK", client.Call($"rename {{{key}}}kept {key}"));
        }
    }

    /// <summary>A resumed restore compares a finished shard without writing it again.</summary>
    private async Task MarkAsFinishedAsync(string backup)
    {
        var journal = new RestoreJournal(new RestoreOptions
        {
            Admin = new Uri(node.Admin),
            From = new(backup, null, null),
            Tls = null!,
            TemporaryDirectory = node.Folder,
        });
        var cluster = await BackupRun.ClusterIdAsync(new Uri(node.Admin), CancellationToken.None);
        var timeMs = BackupFolder.OpenToRead(backup).Started.ToUnixTimeMilliseconds();
        journal.Save(journal.Begin(cluster, timeMs) with { ShardsDone = 1 });
    }
}

/// <summary>The stream s, whose group has more than a page of pending entries. Some are released, and some were trimmed
/// or deleted at its start, in its middle and at its end.</summary>
internal static class LargeStream
{
    public static string[] Commands(int entryBytes) =>
    [
        .. Enumerable.Range(1, 600).Select(i => $"xadd s {i}-1 f {new string('x', entryBytes)}"),
        "xgroup create s g 0", "xreadgroup group g b count 10 streams s >", "xreadgroup group g a streams s >",
        "xclaim s g b 0 2-1 20-1 time 1000 retrycount 7", "xnack s g fail ids 2 3-1 30-1",
        "xgroup createconsumer s g unused", "xgroup create s idle $", "xtrim s minid 4", "xdel s 20-1 21-1 600-1",
    ];
}
