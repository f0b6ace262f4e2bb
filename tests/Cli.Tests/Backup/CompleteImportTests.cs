using System.Text.RegularExpressions;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Backup;

/// <summary>An import or export does all that was asked, or fails.</summary>
[Collection(nameof(RestoreCollection))]
[Trait("Category", Categories.Slow)]
public sealed class CompleteImportTests(RestoreNode node)
{
    /// <summary>What Valkey 9.1 has saved while it was receiving the slots 3000 to 3400 and 5000.</summary>
    private static readonly byte[] s_slotImport =
        [243, 40, .. "6f16edabea06bc67b0f1699d07a023f150b668ce"u8, .. Convert.FromHexString("024bb84d4853885388")];

    [Theory]
    [InlineData("ping", true)]
    [InlineData("xtrim s maxlen 0", true)]
    [InlineData("ping", false)]
    [InlineData("xtrim s maxlen 0", false)]
    public async Task A_stream_that_is_built_in_parts_keeps_its_groups(string change, bool fitsIntoDump)
    {
        using var client = await node.ConnectToEmptyAsync();
        await using var target = await RestoreTarget.ConnectAsync([node.Endpoint], null, CancellationToken.None);
        client.Pipeline([.. LargeStream.Commands(entryBytes: 1), change]);
        var (before, record) = (Report(), await DumpAsync(target));
        var entries = (await SendAsync(target, "XRANGE", "s", "-", "+")).Items.ToArray()
            .Select(entry => (StreamId.Parse(entry.Items.Span[0].Bytes.Span), (KvBytes[])["f", "x"]));
        var state = record.Visit(fitsIntoDump ? new StreamState() : new StreamState(0));

        foreach (var command in new StreamRebuild("s", state).Commands(entries))
            await SendAsync(target, command);

        Assert.Equal(before, Report());

        string Report() => Regex.Replace(
            client.Call("xinfo stream s full count 0"),
            $"\"(active{(fitsIntoDump ? "" : "|seen")})-time\", :-?\\d+", "");
    }

    [Theory]
    [InlineData("xgroup createconsumer s g new")]
    [InlineData("xclaim s g b 0 4-1 time 5 retrycount 1")]
    [InlineData("xgroup setid s idle 600-1 entriesread 5")]
    [InlineData("xsetid s 600-1 entriesadded 900")]
    public async Task Verification_notices_a_change_of_a_stream(string change)
    {
        using var client = await node.ConnectToEmptyAsync();
        await using var cluster = await RestoreTarget.ConnectAsync([node.Endpoint], null, CancellationToken.None);
        client.Pipeline(LargeStream.Commands(entryBytes: 1));
        var (target, record) = (new ImportTarget(cluster), await DumpAsync(cluster));
        Assert.Empty(await target.FindDifferentAsync([record], server: null, CancellationToken.None));

        client.Call(change);

        Assert.Single(await target.FindDifferentAsync([record], server: null, CancellationToken.None));
    }

    [Fact]
    public async Task Values_that_exceed_a_request_are_imported()
    {
        using var client = await node.ConnectToEmptyAsync();
        var (text, file) = (new string('x', 15_000), node.NewPath());
        client.Pipeline([.. LargeStream.Commands(text.Length), "setrange long 9000000 end", "pexpireat s 9999999999000",
            .. Enumerable.Range(0, 600).Select(i => $"hsetex h pxat {9999999999000 + i} fields 1 {i} {text}")]);
        await RestoreNode.RunAsync("", "export", "--admin", node.Admin, "--to", file);
        client.Call("flushall");

        Assert.Contains("verified 3 keys", await node.ImportAsync("", file, "--verify"));
    }

    [Fact]
    public async Task Binary_json_and_key_metadata_of_redis_are_imported()
    {
        using var client = await node.ConnectToEmptyAsync();
        byte[] json = [7, 1, (byte)'j', .. Convert.FromHexString("8145e25238df912c040508" + "a16161d84042010200")];
        var optional = Write([.. "REDIS0014"u8, .. Metadata(flags: 1), .. json]);
        var required = Write([.. "REDIS0014"u8, .. Metadata(flags: 0), 0, 1, (byte)'k', 1, (byte)'v']);
        json[11] = 5;

        await node.ImportAsync("key metadata of the module KMT1; use --skip-unsupported", required);
        await node.ImportAsync("JSON in encoding 5", Write([.. "REDIS0015"u8, .. json]));
        await node.ImportAsync("", required, "--skip-unsupported", "--verify");
        await node.ImportAsync("", optional, "--merge", "--verify");

        Assert.Equal(["\"v\"", "\"{\"a\":[1,2]}\""], client.Pipeline("get k", "json.get j"));
    }

    [Fact]
    public void Key_metadata_is_removed_from_the_dump_of_a_live_source()
    {
        byte[] dump = [.. Metadata(flags: 0), 0, 1, (byte)'v', .. new byte[DumpFormat.TailBytes]];

        var record = RdbRecord.OfDump("k", RespReply.OfBytes(RespReplyKind.BulkString, dump), expireAtMs: 0);

        Assert.Equal((RdbType.String, "KMT1", 1), (record.Type, record.RequiredMetadata, record.Size().TotalBytes));
    }

    [Fact]
    public async Task Keys_that_valkey_was_still_receiving_are_not_imported()
    {
        using var client = await node.ConnectToEmptyAsync();
        var file = Write([.. "VALKEY080"u8, .. s_slotImport, 0, 3, .. "foo"u8, 0, 0, 4, .. "{b}1"u8, 0]);

        await node.ImportAsync("1 key in slots that the source was still receiving", file);
        await node.ImportAsync("", file, "--skip-unsupported", "--verify");

        Assert.Equal("[\"foo\"]", client.Call("keys *"));
    }

    [Fact]
    public async Task An_import_checks_the_cluster_first_and_copies_again_what_is_missing_when_it_resumes()
    {
        using var client = await node.ConnectToEmptyAsync();
        var path = Write([.. "REDIS0011"u8, 0, 1, (byte)'k', 1, (byte)'v']);
        client.Call("acl setuser default -shardstore.load");
        await node.ImportAsync("would reject the keys", path);
        client.Call("acl setuser default +shardstore.load");
        var cluster = await BackupRun.ClusterIdAsync(new Uri(node.Admin), CancellationToken.None);
        using (var state = new ImportState(path + ".state", cluster, database: null))
        using (var file = RdbFile.Open(path))
            await state.SaveAsync($"file {file.Verify():x16}", new SourcePosition { CopiedBytes = file.Length });

        Assert.Contains("resuming", await node.ImportAsync("", path));

        Assert.Equal("\"v\"", client.Call("get k"));
    }

    [Fact]
    public async Task An_export_that_leaves_out_a_filter_fails_unless_that_is_accepted()
    {
        using var client = await node.ConnectToEmptyAsync();
        client.Call("bf.add seen a");
        string[] export = ["export", "--admin", node.Admin, "--format", "valkey", "--to"];

        await RestoreNode.RunAsync("without 1 of the Bloom filters", [.. export, node.NewPath()]);
        await RestoreNode.RunAsync("", [.. export, node.NewPath(), "--skip-unsupported"]);
    }

    /// <summary>The class KMT1 with the number 5.</summary>
    private static byte[] Metadata(byte flags) => [243, 1, flags, 0xF5, 0xC4, 0x28, 2, 5, 0];

    private static async Task<RdbRecord> DumpAsync(RestoreTarget target) =>
        RdbRecord.OfDump("s", await SendAsync(target, "DUMP", "s"), expireAtMs: 0);

    private static ValueTask<RespReply> SendAsync(RestoreTarget target, params KvBytes[] command) =>
        target.ExecuteAsync("s", command, command[0] == "DUMP" || command[0] == "XRANGE"
            ? RawCommandKind.Read : RawCommandKind.Write, CancellationToken.None);

    private string Write(byte[] content)
    {
        var path = node.NewPath();
        File.WriteAllBytes(path, [.. content, 0xFF, .. new byte[8]]);
        return path;
    }
}
