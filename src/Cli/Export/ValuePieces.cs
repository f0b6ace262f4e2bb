using System.Globalization;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>Reads a large value from a running server piece by piece, once. The pieces are not of one instant if the
/// key changes meanwhile.</summary>
internal sealed class ValuePieces(IKeyServer server, KeySize size, long nowMs, CancellationToken stop)
{
    private const int PieceBytes = 1 << 20;
    private const int FirstElements = 4;
    private const int ElementsMax = 1024;

    private readonly ValueDigest _digest = new(
        size.Type switch
        {
            "string" => KeyType.String,
            "list" => KeyType.List,
            "set" => KeyType.Set,
            "zset" => KeyType.SortedSet,
            "hash" => KeyType.Hash,
            _ => KeyType.Stream,
        },
        nowMs, DigestParts.Counters);

    private KvBytes Key => size.Name.Key;

    public async Task<KeyContent> DigestAsync()
    {
        await ReadAsync(Key, commands => Task.CompletedTask);
        return await FinishAsync();
    }

    /// <summary>Passes on the commands that build the value as <paramref name="copy"/>, without its TTL.</summary>
    public Task ReadAsync(KvBytes copy, Func<List<KvBytes[]>, Task> write) => size.Type switch
    {
        "string" => ReadStringAsync(copy, write),
        "stream" => ReadStreamAsync(copy, write),
        _ => ReadPagesAsync(lastId: default, async items => await write(await AddAsync(copy, items))),
    };

    /// <summary>Reads the TTL, and returns what has been read.</summary>
    public async Task<KeyContent> FinishAsync() => (await AskAsync("PEXPIRETIME", Key)).Integer is var expiry and not -2
        ? KeyContent.Of(_digest.Sum, _digest.LastingSum, Math.Max(0, expiry), nowMs) : KeyContent.Absent;

    private static long BytesOf(RespReply reply) =>
        reply.Bytes.Length + reply.Items.ToArray().Sum(item => 1 + BytesOf(item));

    private static double ScoreOf(RespReply text) => text.Text switch
    {
        "inf" => double.PositiveInfinity,
        "-inf" => double.NegativeInfinity,
        var number => double.Parse(number, CultureInfo.InvariantCulture),
    };

    /// <summary>A page may hold more than a server accepts in one command.</summary>
    private static List<KvBytes[]> Divide(KvBytes name, KvBytes copy, IEnumerable<KvBytes[]> elements)
    {
        var (commands, room) = (new List<List<KvBytes>>(), -1);
        foreach (var element in elements)
        {
            var bytes = element.Sum(word => word.Length);
            if (bytes > room)
            {
                commands.Add([name, copy]);
                room = PieceBytes;
            }
            commands[^1].AddRange(element);
            room -= bytes;
        }
        return commands.ConvertAll(words => words.ToArray());
    }

    /// <summary>SETBIT gives the string its length, so that the zeros of a sparse bitmap need not be sent.</summary>
    private async Task ReadStringAsync(KvBytes copy, Func<List<KvBytes[]>, Task> write)
    {
        var (length, hash) = ((await AskAsync("STRLEN", Key)).Integer, ValueDigest.Hash([]));
        await write([length == 0 ? ["SET", copy, ""] : ["SETBIT", copy, $"{(8 * length) - 1}", "0"]]);
        for (var at = 0L; at < length; at += PieceBytes)
        {
            var piece = (await AskAsync("GETRANGE", Key, $"{at}", $"{Math.Min(length, at + PieceBytes) - 1}")).Bytes;
            hash = DumpFormat.Checksum(piece.Span, hash);
            var (first, last) = (piece.Span.IndexOfAnyExcept((byte)0), piece.Span.LastIndexOfAnyExcept((byte)0));
            if (first >= 0)
                await write([["SETRANGE", copy, $"{at + first}", piece[first..(last + 1)]]]);
        }
        _digest.OnStringHash(hash);
    }

    private async Task ReadStreamAsync(KvBytes copy, Func<List<KvBytes[]>, Task> write)
    {
        var state = new StreamState();
        var report = await AskAsync(new KeyCommand(["XINFO", "STREAM", Key, "FULL", "COUNT", "1"], KeyAt: 2));
        state.AddReport(report);
        _digest.OnCounters(state.LastId, state.MaxDeletedId, state.AddedCount);
        foreach (var group in state.Groups)
            await ReadPendingAsync(group);
        var rebuild = new StreamRebuild(copy, state);
        await write([rebuild.RestoreGroups()]);
        await ReadPagesAsync(state.LastId, entries => write([.. entries.Select(Add)]));
        await write([rebuild.SetCounters()]);

        KvBytes[] Add(RespReply entry)
        {
            var (id, fields) = (entry.Items.Span[0].Bytes, entry.Items.Span[1].Items.ToArray());
            var arguments = new RespArguments();
            Array.ForEach(fields, field => arguments.Add(field.Bytes.Span));
            _digest.OnEntry(StreamId.Parse(id.Span), arguments.List, isDeleted: false);
            return ["XADD", copy, id, .. fields.Select(field => field.Bytes)];
        }
    }

    private async Task ReadPendingAsync(Backup.StreamGroup group)
    {
        _digest.OnGroup(group.Name.Span, group.LastDeliveredId, group.ReadCount);
        var from = "-";
        while (await AskAsync("XPENDING", Key, group.Name, from, "+", $"{ElementsMax}") is { Items.Length: > 0 } page)
        {
            from = "(" + page.Items.Span[^1].Items.Span[0].Text;
            foreach (var entry in StoredCollection.PendingIn(page, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()))
            {
                group.Pending.Add(entry);
                _digest.OnConsumer(entry.Consumer.GetValueOrDefault().Span, seenMs: 0);
                _digest.OnPending(entry.Id, entry.DeliveredMs, entry.DeliveryCount);
            }
        }
    }

    /// <summary>The size of each page decides how many elements the next one has.</summary>
    private async Task ReadPagesAsync(StreamId lastId, Func<RespReply[], Task> consume)
    {
        var isScan = size.Type is not ("list" or "stream");
        for (var (cursor, count, hasMore) = ("0", FirstElements, true); hasMore;)
        {
            KvBytes[] command = size.Type switch
            {
                "list" => ["LRANGE", Key, cursor, $"{long.Parse(cursor) + count - 1}"],
                "stream" => ["XRANGE", Key, cursor, $"{lastId.Ms}-{lastId.Sequence}", "COUNT", $"{count}"],
                _ => [size.Type == "hash" ? "HSCAN" : size.Type == "set" ? "SSCAN" : "ZSCAN", Key, cursor, "COUNT",
                    $"{count}"],
            };
            var reply = (await server.SendAsync(size.Name.Database, [new(command)], stop))[0];
            if (TargetRouter.CodeOf(reply) == "ERR" && count > 1)
            {
                count = 1;
                continue;
            }
            var items = (isScan ? Checked(reply).Items.Span[1] : Checked(reply)).Items.ToArray();
            if (items.Length > 0)
                await consume(items);
            hasMore = isScan ? reply.Items.Span[0].Text != "0" : items.Length == count;
            cursor = isScan ? reply.Items.Span[0].Text : !hasMore ? cursor
                : size.Type == "list" ? $"{long.Parse(cursor) + count}" : "(" + items[^1].Items.Span[0].Text;
            count = (int)Math.Clamp(
                (long)count * PieceBytes / Math.Max(1, BytesOf(reply)), 1, Math.Min(ElementsMax, 4 * count));
        }
    }

    private async Task<List<KvBytes[]>> AddAsync(KvBytes copy, RespReply[] items)
    {
        if (size.Type is "list" or "set")
        {
            Array.ForEach(items, item => _digest.OnElement(item.Bytes.Span));
            return Divide(size.Type == "list" ? "RPUSH" : "SADD", copy, items.Select(KvBytes[] (item) => [item.Bytes]));
        }
        var pairs = items.Chunk(2).ToArray();
        if (size.Type == "zset")
        {
            Array.ForEach(pairs, pair => _digest.OnScored(pair[0].Bytes.Span, ScoreOf(pair[1])));
            return Divide("ZADD", copy, pairs.Select(KvBytes[] (pair) => [pair[1].Bytes, pair[0].Bytes]));
        }
        KvBytes[] ask = ["HPEXPIRETIME", Key, "FIELDS", $"{pairs.Length}", .. pairs.Select(pair => pair[0].Bytes)];
        var times = server.HasFieldTtls ? (await AskAsync(ask)).Items.ToArray() : new RespReply[pairs.Length];
        var fields = pairs.Zip(times, (pair, time) => (Name: pair[0].Bytes, Value: pair[1].Bytes, AtMs: time.Integer))
            .Where(field => field.AtMs != -2).ToList();
        fields.ForEach(field => _digest.OnField(field.Name.Span, field.Value.Span, Math.Max(0, field.AtMs)));
        return
        [
            .. Divide("HSET", copy, fields.Select(KvBytes[] (field) => [field.Name, field.Value])),
            .. fields.Where(field => field.AtMs > 0)
                .Select(KvBytes[] (field) => ["HPEXPIREAT", copy, $"{field.AtMs}", "FIELDS", "1", field.Name]),
        ];
    }

    private Task<RespReply> AskAsync(params KvBytes[] words) => AskAsync(new KeyCommand(words));

    private async Task<RespReply> AskAsync(KeyCommand command) =>
        Checked((await server.SendAsync(size.Name.Database, [command], stop))[0]);

    private RespReply Checked(RespReply reply) => !reply.IsError ? reply
        : TargetRouter.CodeOf(reply) is "WRONGTYPE" or "NOGROUP" || reply.Text == "ERR no such key"
            ? throw new IOException($"{size.Name} was replaced while it was read")
            : throw new BackupException($"could not read {size.Name}: {reply.Text}");
}
