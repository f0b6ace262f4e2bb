using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Backup;

[Collection(nameof(RestoreCollection))]
[Trait("Category", Categories.Slow)]
public sealed class LongValueRestoreTests(RestoreNode node)
{
    private static readonly string s_text = string.Concat(Enumerable.Range(0, 10_000));

    private static readonly string[] s_writes =
    [
        .. Enumerable.Repeat($"append log {s_text}", 12), "setbit log 9000000 1", "pexpireat log 9999999999000",
        $"setrange renewed 300000 {s_text}", "expire renewed 1000", "pexpireat renewed 9999999999000",
        "setbit short 200000 1", "setbit zeros 5000000 0", $"hset page body {s_text} views 1",
        "hpexpireat page 9999999999000 fields 1 body",
    ];

    private static readonly string[] s_reads =
    [
        "dbsize", "digest log", "pexpiretime log", "digest renewed", "pexpiretime renewed", "digest short",
        "digest zeros", "hgetall page", "hpexpiretime page fields 2 body views",
    ];

    [Theory]
    [InlineData("--verify")]
    [InlineData("--verify", "--match", "*")]
    public async Task A_restore_rebuilds_long_values_and_keeps_a_bitmap_sparse(params string[] options)
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Pipeline([.. s_writes, "setbit sparse 4294967295 1", "setbit sparse 2000000000 1"]);
        string[] reads = [.. s_reads, "strlen sparse", "bitcount sparse", "bitpos sparse 1", "getrange sparse -1 -1"];
        var (expected, backup) = (client.Pipeline(reads), await node.BackUpAsync());
        client.Call("flushall");

        await node.RestoreAsync("", backup, options);

        Assert.Equal(expected, client.Pipeline(reads));
        Assert.InRange(long.Parse(client.Call("memory usage sparse")[1..]), 1, 10_000);
    }

    [Fact]
    public async Task An_export_contains_long_values()
    {
        using var client = await node.ConnectToEmptyAsync();
        Assert.DoesNotContain(client.Pipeline(s_writes), reply => reply.StartsWith('-'));
        var (expected, file) = (client.Pipeline(s_reads), node.NewPath());
        await RestoreNode.RunAsync("", "export", "--admin", node.Admin, "--to", file);
        client.Call("flushall");

        await node.ImportAsync("", file);

        Assert.Equal(expected, client.Pipeline(s_reads));
    }

    [Fact]
    public async Task A_bitmap_stays_small_in_an_export_and_after_its_import()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Call("setbit sparse 400000000 1");
        var file = node.NewPath();
        await RestoreNode.RunAsync("", "export", "--admin", node.Admin, "--to", file);
        client.Call("flushall");

        await node.ImportAsync("", file);

        Assert.InRange(new FileInfo(file).Length, 1, 600_000);
        Assert.Equal([":400000000", ":1"], client.Pipeline("bitpos sparse 1", "bitcount sparse"));
        Assert.InRange(long.Parse(client.Call("memory usage sparse")[1..]), 1, 10_000);
    }
}
