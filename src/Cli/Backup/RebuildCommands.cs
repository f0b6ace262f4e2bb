using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;
using static ShardStore.Cli.Backup.CommandScripts;

namespace ShardStore.Cli.Backup;

/// <summary>Generates the commands that create a collection again. A small one takes one RESTORE. A large one is built
/// page by page, because it may exceed both the memory and the largest request.</summary>
internal static class RebuildCommands
{
    private const int PendingPerPage = 512;

    /// <summary>The empty parts of a Bloom filter are not stored, but they are in its dump.</summary>
    public static bool IsSmall(StoredCollection source) => StoredCollection.PageBytes >= (
        source.Type == KeyType.BloomFilter
            ? source.Read("BF.INFO", source.Key, "SIZE").Items.Span[0].Integer : source.Bytes);

    /// <summary>Creates the collection as <paramref name="key"/>. A large one always replaces that key.</summary>
    public static IEnumerable<KvBytes[]> Of(StoredCollection source, KvBytes key, bool replaces)
    {
        if (IsSmall(source))
        {
            var dump = source.Read("DUMP", source.Key).Bytes;
            KvBytes[] restore = ["RESTORE", key, $"{source.ExpireAtMs}", dump, "ABSTTL"];
            return [replaces ? [.. restore, "REPLACE"] : restore];
        }
        var commands = source.Pages().Where(page => page.Items.Length > 0)
            .SelectMany(page => Adding(source, key, page.Items)).Prepend(["DEL", key]);
        if (source.Type == KeyType.Stream)
            commands = commands.Concat(StreamState(source, key));
        return source.ExpireAtMs == 0 ? commands : commands.Append(["PEXPIREAT", key, $"{source.ExpireAtMs}"]);
    }

    private static IEnumerable<KvBytes[]> Adding(
        StoredCollection source, KvBytes key, RespReply[] page) => source.Type switch
        {
            KeyType.Json => [["JSON.SET", key, "$", page[0].Bytes]],
            KeyType.BloomFilter => [["BF.LOADCHUNK", key, page[0].Text, page[1].Bytes]],
            KeyType.List => [["RPUSH", key, .. Words(page)]],
            KeyType.Set => [["SADD", key, .. Words(page)]],
            // ZSCAN returns each score after its member, and ZADD expects it before.
            KeyType.SortedSet => [["ZADD", key, .. Words(page).Reverse()]],
            KeyType.Stream => Together(key, page.Select(entry => entry.Items.ToArray()).Select(
                KvBytes[] (entry) => ["XADD", key, entry[0].Bytes, .. Words(entry[1].Items.ToArray())])),
            _ => Together(key, source.ExpiryTimes(page).Where(each => each.ExpireAtMs > 0).Select(
                KvBytes[] (each) => ["HPEXPIREAT", key, $"{each.ExpireAtMs}", "FIELDS", "1", each.Field]))
                .Prepend(["HSET", key, .. Words(page)]),
        };

    private static IEnumerable<KvBytes[]> StreamState(StoredCollection source, KvBytes key)
    {
        foreach (var group in source.Read("XINFO", "GROUPS", source.Key).Items.ToArray())
        {
            var name = Field(group, "name");
            yield return ["XGROUP", "CREATE", key, name, Field(group, "last-delivered-id"), "MKSTREAM", "ENTRIESREAD",
                Field(group, "entries-read")];
            foreach (var consumer in source.Read("XINFO", "CONSUMERS", source.Key, name).Items.ToArray())
                yield return ["XGROUP", "CREATECONSUMER", key, name, Field(consumer, "name")];
            foreach (var command in Claims(source, key, name))
                yield return command;
        }
        var stream = source.Read("XINFO", "STREAM", source.Key);
        yield return ["XSETID", key, Field(stream, "last-generated-id"), "ENTRIESADDED", Field(stream, "entries-added"),
            "MAXDELETEDID", Field(stream, "max-deleted-entry-id")];
    }

    private static IEnumerable<KvBytes[]> Claims(StoredCollection source, KvBytes key, KvBytes group)
    {
        for (var from = "-"; ;)
        {
            var pending = source.Read("XPENDING", source.Key, group, from, "+", $"{PendingPerPage}").Items.ToArray();
            var claims = pending.Select(entry => entry.Items.ToArray()).Select(KvBytes[] (entry) => entry[2].Integer < 0
                ? ["XNACK", key, group, "FAIL", "IDS", "1", entry[0].Bytes, "RETRYCOUNT", entry[3].Text, "FORCE"]
                : ["XCLAIM", key, group, entry[1].Bytes, "0", entry[0].Bytes, "IDLE", entry[2].Text,
                    "RETRYCOUNT", entry[3].Text, "FORCE", "JUSTID"]);
            foreach (var command in Together(key, claims))
                yield return command;
            if (pending.Length < PendingPerPage)
                yield break;
            from = "(" + pending[^1].Items.Span[0].Text;
        }
    }

    private static IEnumerable<KvBytes> Words(RespReply[] items) => items.Select(item => new KvBytes(item.Bytes));

    private static KvBytes Field(RespReply map, string name) =>
        map.Items.ToArray().Chunk(2).First(pair => pair[0].Text == name)[1] switch
        {
            { IsNull: true } => "-1",
            { Kind: RespReplyKind.Integer } number => number.Text,
            var text => new KvBytes(text.Bytes),
        };
}
