using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>Lists and acknowledges the entries that a consumer group has delivered.</summary>
internal static class PendingCommands
{
    public static CommandSpec[] All =>
    [
        Write("xack", -4, Fast, Acknowledge, "Acknowledge entries for a consumer group"),
        Read("xpending", -3, Slow, Pending, "Get the unacknowledged entries of a consumer group"),
    ];

    private static void Acknowledge(ShardContext context, ArgumentList arguments)
    {
        var stream = StreamValue.Open(context, arguments[1]);
        var count = 0;
        if (ConsumerGroup.Find(stream, arguments[2]) is { } group)
        {
            StreamId.CheckAll(arguments.Slice(3));
            for (var i = 3; i < arguments.Count; i++)
                count += group.Acknowledge(StreamId.Parse(arguments[i])) ? 1 : 0;
        }
        if (count > 0)
            stream.Save(arguments[1]);
        context.Reply.WriteInteger(count);
    }

    /// <summary>XPENDING key group [[IDLE milliseconds] start end count [consumer]].</summary>
    private static void Pending(ReadContext context, ArgumentList arguments)
    {
        ThrowIf(arguments.Count is 4 or 5 or > 9);
        if (arguments.Count == 3)
            Summarize(context, ConsumerGroup.Open(context, arguments[1], arguments[2]));
        else if (Token.Is(arguments[3], "IDLE"u8))
            List(context, arguments, Token.Integer(arguments[4]), arguments.Slice(5));
        else
            List(context, arguments, idleMsMin: 0, arguments.Slice(3));
    }

    private static void Summarize(ReadContext context, ConsumerGroup group)
    {
        var (reply, first, end) = (context.Reply, group.Pending.Start, group.Pending.End);
        reply.WriteArrayHeader(4);
        reply.WriteInteger(end - first);
        if (first == end)
        {
            reply.WriteNull();
            reply.WriteNull();
            reply.WriteNullArray();
            return;
        }
        group.Pending.IdAt(first).WriteTo(reply);
        group.Pending.IdAt(end - 1).WriteTo(reply);
        var (start, count) = (reply.Length, 0);
        for (long rank = group.Consumers.Start, last = group.Consumers.End - 1; rank <= last; rank++)
        {
            if (group.ConsumerAt(rank).Owned.Count is not (> 0 and var owned))
                continue;
            reply.WriteArrayHeader(2);
            context.WriteElement(group.Consumers.NameAt(rank));
            reply.WriteBulkInteger(owned);
            count++;
        }
        reply.InsertArrayHeader(start, count);
    }

    private static void List(ReadContext context, ArgumentList arguments, long idleMsMin, ArgumentList range)
    {
        ThrowIf(range.Count < 3);
        var countMax = Token.Integer(range[2]);
        var (lowest, highest) = (StreamId.ParseStart(range[0]), StreamId.ParseEnd(range[1]));
        var group = ConsumerGroup.Open(context, arguments[1], arguments[2]);
        var (reply, start, count) = (context.Reply, context.Reply.Length, 0);
        if ((range.Count > 3 ? group.FindConsumer(range[3])?.Owned : group.Pending) is not { } ids)
        {
            reply.WriteArrayHeader(0);
            return;
        }
        for (long rank = ids.RankOf(lowest), end = ids.RankAfter(highest); rank < end && count < countMax; rank++)
        {
            var delivery = group.DeliveryAt(ids, rank);
            if (!delivery.IsIdleFor(idleMsMin, context.NowMs))
                continue;
            reply.WriteArrayHeader(4);
            delivery.Id.WriteTo(reply);
            context.WriteElement(group.OwnerOf(delivery));
            reply.WriteInteger(delivery.IsReleased ? -1 : delivery.IdleMs(context.NowMs));
            reply.WriteInteger(delivery.Count);
            count++;
        }
        reply.InsertArrayHeader(start, count);
    }
}
