using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>Adds, removes and lists the entries of a stream.</summary>
internal static class StreamCommands
{
    public static CommandSpec[] All =>
    [
        Write("xadd", -5, Fast | Grows, Add, "Append an entry to a stream"),
        Write("xtrim", -4, Slow, Trim, "Remove the oldest entries of a stream"),
        Write("xdel", -3, Fast, Delete, "Remove entries from a stream"),
        Write("xsetid", -3, Fast | Grows, SetId, "Set the last ID of a stream"),
        Inspect("xlen", 2, Length, "Count a stream's entries"),
        Read("xrange", -4, Slow, (c, a) => Range(c, a, step: 1), "Get the entries in a range of IDs"),
        Read("xrevrange", -4, Slow, (c, a) => Range(c, a, step: -1), "Get the entries in a range of IDs, newest first"),
    ];

    /// <summary>XADD key [NOMKSTREAM] [MAXLEN|MINID [=|~] threshold [LIMIT count]] id field value ...</summary>
    private static void Add(ShardContext context, ArgumentList arguments)
    {
        var (trim, creates, at) = (new StreamTrim(context.HasNewerOptions), true, 2);
        MessageIdentity? identity = null;
        for (; at < arguments.Count; at++)
        {
            if (Token.Is(arguments[at], "NOMKSTREAM"u8))
                creates = false;
            else if (!trim.TryParse(arguments, ref at)
                && !(context.HasNewerOptions && MessageIdentity.TryParse(arguments, ref at, ref identity)))
                break;
        }
        var (lowest, highest) = at < arguments.Count ? AllowedIds(arguments[at++], context.NowMs) : default;
        ThrowIf(identity is not null && highest != default && arguments[at - 1] is not [(byte)'*'],
            "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
        trim.Check(needsThreshold: false);
        var fields = arguments.Slice(at);
        if (fields.Count == 0 || fields.Count % 2 != 0)
            throw new CommandException(RespErrorText.WrongArity("xadd"));
        ThrowIf(highest == StreamId.Zero, "ERR The ID specified in XADD must be greater than 0-0");
        var stream = StreamValue.Open(context, arguments[1]);
        if (!stream.Exists && !creates)
        {
            context.Reply.WriteNull();
            return;
        }
        ThrowIf(stream.Positions.Exist, ChangeDestination.ReadOnlyError);
        var (producers, message) = (new StreamProducers(stream.Collection), identity?.MessageOf(fields) ?? 0);
        if (identity is not null && producers.Find(identity.Value.Producer, message, context.NowMs) is { } original)
        {
            original.WriteTo(context.Reply);
            return;
        }
        ThrowIf(stream.LastId == StreamId.Max,
            "ERR The stream has exhausted the last possible ID, unable to add more items");
        ThrowIf(highest <= stream.LastId,
            "ERR The ID specified in XADD is equal or smaller than the target stream top item");
        stream.Append(lowest > stream.LastId ? lowest : stream.LastId.Next, fields);
        if (identity is not null)
        {
            var names = Features.DumpedProducers.IsEnabledAt(context.Level) ? identity.Value.NamesIn(arguments) : new();
            producers.Add(identity.Value.Producer, message, stream.LastId, context.NowMs, names);
        }
        var trimmed = trim.Apply(stream);
        stream.Save(arguments[1], "xadd"u8);
        if (trimmed > 0)
            context.Notify(KeyEventKinds.Stream, "xtrim"u8, arguments[1]);
        stream.LastId.WriteTo(context.Reply);
    }

    /// <summary>A new entry gets the lowest unused ID that its pattern allows: *, time-* or a complete ID.</summary>
    private static (StreamId Lowest, StreamId Highest) AllowedIds(ReadOnlySpan<byte> pattern, long nowMs)
    {
        if (pattern is [(byte)'*'])
            return (new StreamId((ulong)nowMs, 0), StreamId.Max);
        if (pattern is [.. var time, (byte)'-', (byte)'*'] && !time.Contains((byte)'-'))
            return (StreamId.Parse(time), StreamId.Parse(time, ulong.MaxValue));
        var id = StreamId.Parse(pattern);
        return (id, id);
    }

    private static void Trim(ShardContext context, ArgumentList arguments)
    {
        var trim = new StreamTrim(context.HasNewerOptions);
        for (var at = 2; at < arguments.Count; at++)
            ThrowIf(!trim.TryParse(arguments, ref at));
        trim.Check(needsThreshold: true);
        var stream = StreamValue.Open(context, arguments[1]);
        var removed = trim.Apply(stream);
        if (removed > 0)
            stream.Save(arguments[1], "xtrim"u8);
        context.Reply.WriteInteger(removed);
    }

    private static void Delete(ShardContext context, ArgumentList arguments)
    {
        var stream = StreamValue.Open(context, arguments[1]);
        var ids = stream.Exists ? arguments.Slice(2) : default;
        StreamId.CheckAll(ids);
        var before = stream.Count;
        for (var i = 0; i < ids.Count; i++)
            stream.Delete(StreamId.Parse(ids[i]));
        if (stream.Count < before)
            stream.Save(arguments[1], "xdel"u8);
        context.Reply.WriteInteger(before - stream.Count);
    }

    /// <summary>XSETID key id [ENTRIESADDED count] [MAXDELETEDID id].</summary>
    private static void SetId(ShardContext context, ArgumentList arguments)
    {
        var (last, deleted, added) = (StreamId.Parse(arguments[2]), StreamId.Zero, (long?)null);
        for (var at = 3; at < arguments.Count; at += 2)
        {
            ThrowIf(at + 1 == arguments.Count);
            if (Token.Is(arguments[at], "ENTRIESADDED"u8))
                added = Token.Integer(arguments[at + 1]);
            else if (Token.Is(arguments[at], "MAXDELETEDID"u8))
                deleted = StreamId.Parse(arguments[at + 1]);
            else
                throw new CommandException();
            ThrowIf(added < 0, "ERR entries_added must be positive");
            ThrowIf(last < deleted, "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
        }
        var stream = StreamValue.Open(context, arguments[1]);
        ThrowIf(!stream.Exists, RespErrorText.NoSuchKey);
        ThrowIf(stream.Positions.Exist, ChangeDestination.ReadOnlyError);
        ThrowIf(stream.RankAfter(last) < stream.Count,
            "ERR The ID specified in XSETID is smaller than the target stream top item");
        ThrowIf(added < stream.Count,
            "ERR The entries_added specified in XSETID is smaller than the target stream length");
        stream.LastId = last;
        stream.AddedCount = added ?? stream.AddedCount;
        if (deleted != StreamId.Zero)
            stream.MaxDeletedId = deleted;
        stream.Save(arguments[1], "xsetid"u8);
        context.Reply.WriteOk();
    }

    private static void Length(ReadContext context, ArgumentList arguments) =>
        context.Reply.WriteInteger(StreamValue.Open(context, arguments[1]).Count);

    private static void Range(ReadContext context, ArgumentList arguments, int step)
    {
        var lowest = StreamId.ParseStart(arguments[step > 0 ? 2 : 3]);
        var highest = StreamId.ParseEnd(arguments[step > 0 ? 3 : 2]);
        var count = long.MaxValue;
        for (var at = 4; at < arguments.Count; at += 2)
        {
            ThrowIf(at + 1 == arguments.Count || !Token.Is(arguments[at], "COUNT"u8));
            count = Math.Max(Token.Integer(arguments[at + 1]), 0);
        }
        var stream = StreamValue.Open(context, arguments[1]);
        if (stream.Exists && count == 0)
        {
            context.Reply.WriteNullArray();
            return;
        }
        stream.Find(lowest, out var start);
        var end = stream.RankAfter(highest);
        count = Math.Clamp(end - start, 0, count);
        new StreamEntryWriter(context).WriteArray(stream, step > 0 ? start : end - 1, count, step);
    }
}
