using System.Buffers;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>A collection or a long string of a backup or an import, which is read in pieces, or with ordinary commands
/// as of one moment. All values of a shard share its reader, and take turns.</summary>
internal sealed record StoredCollection(OfflineKeys Shard, KvBytes Key, KeyType Type, long Bytes, long ExpireAtMs)
{
    /// <summary>About the most that one command reads, unless a single element is larger.</summary>
    private const int PageBytes = 256 << 10;

    /// <summary>One command carries little more than 30 MiB, so a longer string goes in parts.</summary>
    public const int StringPartBytes = 16 << 20;

    /// <summary>An entry of a piece is at most half again as large as it is in a page.</summary>
    public const int OnePieceBytesMax = PieceWriter.BytesMax / 2;

    private const int PageElementsMax = 2048;
    private const int PendingPerPage = 512;
    private const int GapBytesMin = 4 << 10;

    /// <summary>A hash lists up to this many fields in the order of their creation.</summary>
    private const int OrderedFieldsMax = 512;

    public required long NowMs { get; init; }

    public int Database { get; init; }

    public KvBytes[] StreamReportCommand => ["XINFO", "STREAM", Key, "FULL", "COUNT", "1"];

    /// <summary>Takes a reply of XPENDING, and the time at which it was read.</summary>
    public static PendingEntry[] PendingIn(RespReply page, long nowMs) =>
    [
        .. page.Items.ToArray().Select(entry => entry.Items.ToArray()).Select(entry => entry[2].Integer < 0
            ? new PendingEntry(StreamId.Parse(entry[0].Bytes.Span), null, 0, entry[3].Integer)
            : new(StreamId.Parse(entry[0].Bytes.Span), entry[1].Bytes, nowMs - entry[2].Integer, entry[3].Integer)),
    ];

    public bool IsExpired(long nowMs) => ExpireAtMs != 0 && ExpireAtMs <= nowMs;

    public RespReply Read(params KvBytes[] words) => Parse(Execute(words));

    /// <summary>Reads a collection as <see cref="BulkRecord"/>s.</summary>
    public IEnumerable<KvBytes> Pieces()
    {
        var (writer, head, next) = (new PieceWriter(Shard.Records), new RecordBuffer(), 0L);
        lock (Shard)
            Shard.Records.TryRead(Databases.KeysOf(Database), Key.Span, head);
        do
        {
            byte[] record;
            lock (Shard)
            {
                var piece = writer.Write(Key.Span, head.Value, head.Sequence, ref next);
                record = new BulkRecord(BulkForm.Piece, ExpireAtMs, piece).ToArray();
            }
            yield return record;
        }
        while (next != 0);
    }

    /// <summary>Reads all elements, and returns each page with the command that has read it.</summary>
    public IEnumerable<(KvBytes[] Command, RespReply Reply, RespReply[] Items)> Pages() => Type switch
    {
        KeyType.String => StringParts(),
        KeyType.PagedString => StringRanges(),
        KeyType.Json => Document(),
        KeyType.BloomFilter => FilterChunks(),
        _ => ElementPages(),
    };

    /// <summary>Returns the field names of a hash that keeps their order, and null for a larger hash.</summary>
    public RespReply[]? OrderedFields() =>
        Read("HLEN", Key).Integer <= OrderedFieldsMax && Execute(["HKEYS", Key]) is { Span: [(byte)'*', ..] } names
            ? Parse(names).Items.ToArray() : null;

    /// <summary>Reads the pending entries of a group. Each page begins with the last entry of the one before.</summary>
    public IEnumerable<(KvBytes[] Command, PendingEntry[] Entries)> PendingPages(KvBytes group)
    {
        // An idle time reveals the time of a delivery only if that is in the past.
        var later = this with { NowMs = ExpireAtMs == 0 ? long.MaxValue / 2 : ExpireAtMs - 1 };
        for (var from = "-"; ;)
        {
            KvBytes[] command = ["XPENDING", Key, group, from, "+", $"{PendingPerPage}"];
            var page = later.Read(command);
            yield return (command, PendingIn(page, later.NowMs));
            if (page.Items.Length < PendingPerPage)
                yield break;
            from = page.Items.Span[^1].Items.Span[0].Text;
        }
    }

    private IEnumerable<(KvBytes[], RespReply, RespReply[])> StringParts()
    {
        var length = Read("STRLEN", Key);
        yield return (["STRLEN", Key], length, []);
        for (long at = 0; at < length.Integer; at += StringPartBytes)
        {
            KvBytes[] command = ["GETRANGE", Key, $"{at}", $"{at + StringPartBytes - 1}"];
            var part = Read(command);
            yield return (command, part, [part]);
        }
    }

    /// <summary>Reads a paged string in ranges, and between them counts the bits of each long gap, which must be 0.
    /// Such a gap has no items.</summary>
    private IEnumerable<(KvBytes[], RespReply, RespReply[])> StringRanges()
    {
        var length = Read("STRLEN", Key);
        yield return (["STRLEN", Key], length, []);
        for (long at = 0, end; at < length.Integer; at = end)
        {
            var next = Read("BITPOS", Key, "1", $"{at}").Integer is >= 0 and var bit ? bit / 8 : length.Integer;
            var isGap = next - at >= GapBytesMin;
            end = isGap ? next : at + PageBytes;
            KvBytes[] command = [isGap ? "BITCOUNT" : "GETRANGE", Key, $"{at}", $"{end - 1}"];
            var reply = Read(command);
            yield return (command, reply, isGap ? [] : [reply]);
        }
    }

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
