using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;
using static ShardStore.Cli.Backup.CommandScripts;

namespace ShardStore.Cli.Backup;

/// <summary>Generates the ordinary commands that create a long string again, or a collection where the bulk commands
/// cannot be used. A small collection takes one RESTORE. A large one is built page by page, because it may exceed both
/// the memory and the largest request.</summary>
internal static class RebuildCommands
{
    /// <summary>The zeros of a Bloom filter or a paged string are not stored, but they are in its dump.</summary>
    public static bool IsSmall(StoredCollection source) => StoredCollection.PageBytes >= source.Type switch
    {
        KeyType.BloomFilter => source.Read("BF.INFO", source.Key, "SIZE").Items.Span[0].Integer,
        KeyType.PagedString => source.Read("STRLEN", source.Key).Integer,
        _ => source.Bytes,
    };

    /// <summary>Creates the collection as <paramref name="key"/>. A large one always replaces that key.</summary>
    public static IEnumerable<KvBytes[]> Of(StoredCollection source, KvBytes key, bool replaces)
    {
        if (IsSmall(source))
        {
            var dump = source.Read("DUMP", source.Key).Bytes;
            KvBytes[] restore = ["RESTORE", key, $"{source.ExpireAtMs}", dump, "ABSTTL"];
            return [replaces ? [.. restore, "REPLACE"] : restore];
        }
        var commands = source.Type == KeyType.Stream
            ? new StreamRebuild(key, StreamState.Of(source)).Commands(Entries(source))
            : source.Type == KeyType.PagedString ? BuildingString(source, key)
            : source.Pages().Where(page => page.Items.Length > 0)
                .SelectMany(page => Adding(source, key, page.Items)).Prepend(["DEL", key]);
        return source.ExpireAtMs == 0 ? commands : commands.Append(["PEXPIREAT", key, $"{source.ExpireAtMs}"]);
    }

    /// <summary>SETBIT gives the string its length without storing the zeros.</summary>
    private static IEnumerable<KvBytes[]> BuildingString(StoredCollection source, KvBytes key)
    {
        yield return ["DEL", key];
        yield return ["SETBIT", key, $"{(8 * source.Read("STRLEN", source.Key).Integer) - 1}", "0"];
        foreach (var (read, _, items) in source.Pages())
        {
            if (items is [var range])
                yield return ["SETRANGE", key, read[2], range.Bytes];
        }
    }

    private static IEnumerable<KvBytes[]> Adding(
        StoredCollection source, KvBytes key, RespReply[] page) => source.Type switch
        {
            KeyType.String => [["APPEND", key, page[0].Bytes]],
            KeyType.Json => [["JSON.SET", key, "$", page[0].Bytes]],
            KeyType.BloomFilter => [["BF.LOADCHUNK", key, page[0].Text, page[1].Bytes]],
            KeyType.List => [["RPUSH", key, .. Words(page)]],
            KeyType.Set => [["SADD", key, .. Words(page)]],
            // ZSCAN returns each score after its member, and ZADD expects it before.
            KeyType.SortedSet => [["ZADD", key, .. Words(page).Reverse()]],
            _ => Together(key, source.ExpiryTimes(page).Where(each => each.ExpireAtMs > 0).Select(
                KvBytes[] (each) => ["HPEXPIREAT", key, $"{each.ExpireAtMs}", "FIELDS", "1", each.Field]))
                .Prepend(["HSET", key, .. Words(page)]),
        };

    private static IEnumerable<(StreamId, KvBytes[])> Entries(StoredCollection stream) =>
        stream.Pages().SelectMany(page => page.Items).Select(entry => entry.Items.ToArray())
            .Select(entry => (StreamId.Parse(entry[0].Bytes.Span), Words(entry[1].Items.ToArray()).ToArray()));

    private static IEnumerable<KvBytes> Words(RespReply[] items) => items.Select(item => new KvBytes(item.Bytes));
}
