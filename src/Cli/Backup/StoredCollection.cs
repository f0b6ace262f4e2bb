using System.Buffers;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>A collection in an unpacked shard, which is read with ordinary commands as of one moment. All collections
/// of a shard share its machine, and take turns.</summary>
internal sealed record StoredCollection(ShardStateMachine Shard, KvBytes Key, KeyType Type, long Bytes, long ExpireAtMs)
{
    /// <summary>About the most that one command writes, unless a single element is larger.</summary>
    public const int PageBytes = 256 << 10;

    private const int PageElementsMax = 2048;

    public required long NowMs { get; init; }

    public int Database { get; init; }

    public bool IsExpired(long nowMs) => ExpireAtMs != 0 && ExpireAtMs <= nowMs;

    public RespReply Read(params KvBytes[] words) => Parse(Execute(words));

    /// <summary>Reads all elements, and returns each page with the command that has read it.</summary>
    public IEnumerable<(KvBytes[] Command, RespReply Reply, RespReply[] Items)> Pages() => Type switch
    {
        KeyType.Json => Document(),
        KeyType.BloomFilter => FilterChunks(),
        _ => ElementPages(),
    };

    private IEnumerable<(KvBytes[], RespReply, RespReply[])> Document()
    {
        var text = Read("JSON.GET", Key);
        yield return (["JSON.GET", Key], text, [text]);
    }

    private IEnumerable<(KvBytes[], RespReply, RespReply[])> FilterChunks()
    {
        KvBytes[] command = ["BF.SCANDUMP", Key, "0"];
        while (Read(command) is var reply && reply.Items.ToArray() is [{ Integer: > 0 } cursor, _] items)
        {
            yield return (command, reply, items);
            command = ["BF.SCANDUMP", Key, cursor.Text];
        }
    }

    private IEnumerable<(KvBytes[], RespReply, RespReply[])> ElementPages()
    {
        var isScan = Type is not (KeyType.List or KeyType.Stream);
        for (var (cursor, count, hasMore) = ("0", 64, true); hasMore;)
        {
            var command = PageCommand(cursor, count);
            var encoded = Execute(command);
            if (count > 1 && (encoded.Length > 4 * PageBytes || encoded.Span[0] == '-'))
            {
                count = Math.Max(1, count / 8);
                continue;
            }
            var reply = Parse(encoded);
            var items = (isScan ? reply.Items.Span[1] : reply).Items.ToArray();
            yield return (command, reply, items);
            hasMore = isScan ? reply.Items.Span[0].Text != "0" : items.Length == count;
            if (hasMore)
            {
                cursor = isScan ? reply.Items.Span[0].Text
                    : Type == KeyType.List ? $"{long.Parse(cursor) + count}" : "(" + items[^1].Items.Span[0].Text;
            }
            count = Math.Clamp(count * PageBytes / encoded.Length, 1, PageElementsMax);
        }
    }

    /// <summary>The expiry time of each field of a page, or a negative number if it has none.</summary>
    public (KvBytes Field, long ExpireAtMs)[] ExpiryTimes(RespReply[] page)
    {
        KvBytes[] fields = [.. page.Chunk(2).Select(pair => pair[0].Bytes)];
        return fields is [] ? [] : [.. fields.Zip(
            Read(["HPEXPIRETIME", Key, "FIELDS", $"{fields.Length}", .. fields]).Items.ToArray(),
            (field, time) => (field, time.Integer))];
    }

    private KvBytes[] PageCommand(string cursor, int count) => Type switch
    {
        KeyType.List => ["LRANGE", Key, cursor, $"{long.Parse(cursor) + count - 1}"],
        KeyType.Stream => ["XRANGE", Key, cursor, "+", "COUNT", $"{count}"],
        KeyType.Hash => ["HSCAN", Key, cursor, "COUNT", $"{count}"],
        _ => [Type == KeyType.Set ? "SSCAN" : "ZSCAN", Key, cursor, "COUNT", $"{count}"],
    };

    private ReadOnlyMemory<byte> Execute(KvBytes[] words)
    {
        var read = new Invocation { Database = Database };
        foreach (var word in words)
            read.Arguments.Add(word.Span);
        read.Spec = ShardCommands.Table.Resolve(read.Arguments.List)!;
        lock (Shard)
            Shard.Read(read, NowMs);
        return read.Reply.WrittenMemory;
    }

    private RespReply Parse(ReadOnlyMemory<byte> encoded)
    {
        var bytes = new ReadOnlySequence<byte>(encoded);
        return new RespReplyReader().TryRead(ref bytes, out var reply) && !reply.IsError ? reply
            : throw new BackupException($"could not read {RespErrorText.Show(Key.Span)} from the backup: {reply}");
    }
}
