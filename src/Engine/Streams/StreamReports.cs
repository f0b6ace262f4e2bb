using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>XINFO.</summary>
internal static class StreamReports
{
    private const int DefaultCount = 10;

    public static CommandSpec Row => new("xinfo", -2, CommandFlags.None, "Describe a stream, its groups or consumers")
    {
        Subcommands =
        [
            Subcommand("stream", -3, Stream),
            Subcommand("groups", 3, Groups),
            Subcommand("consumers", 4, Consumers),
            CommandSpec.Help("xinfo") with { Group = "stream" },
        ],
    };

    private static CommandSpec Subcommand(string name, int arity, Action<ReadContext, ArgumentList, StreamValue> write)
    {
        return CollectionRows.Read("xinfo|" + name, arity, CollectionRows.Slow, Report, summary: "")
            .On(KeySpec.Key(2, KeyPermissions.Read));

        void Report(ReadContext context, ArgumentList arguments)
        {
            var stream = StreamValue.Open(context, arguments[2]);
            CommandException.ThrowIf(!stream.Exists, RespErrorText.NoSuchKey);
            write(context, arguments, stream);
        }
    }

    private static void Stream(ReadContext context, ArgumentList arguments, StreamValue stream)
    {
        var (reply, isFull) = (context.Reply, arguments.Count > 3);
        var hasCount = arguments.Count == 6 && Token.Is(arguments[4], "COUNT"u8);
        if (isFull && !(Token.Is(arguments[3], "FULL"u8) && (hasCount || arguments.Count == 4)))
            throw GroupCommands.BadOptions("XINFO", arguments);
        reply.WriteMapHeader(isFull ? 9 : 10);
        reply.Field("length"u8, stream.Count);
        // Clients expect these two, although there is no radix tree.
        reply.Field("radix-tree-keys"u8, stream.BlockCount);
        reply.Field("radix-tree-nodes"u8, stream.BlockCount + 1);
        reply.Field("last-generated-id"u8, stream.LastId);
        reply.Field("max-deleted-entry-id"u8, stream.MaxDeletedId);
        reply.Field("entries-added"u8, stream.AddedCount);
        reply.Field("recorded-first-entry-id"u8, stream.FirstId);
        if (isFull)
        {
            var count = hasCount ? Token.Integer(arguments[5]) : DefaultCount;
            WriteContent(context, stream, count switch { < 0 => DefaultCount, 0 => long.MaxValue, _ => count });
            return;
        }
        reply.Field("groups"u8, stream.Groups.Count);
        WriteEntry("first-entry"u8, 0);
        WriteEntry("last-entry"u8, stream.Count - 1);

        void WriteEntry(ReadOnlySpan<byte> name, long rank)
        {
            reply.WriteBulk(name);
            if (stream.Count == 0)
                reply.WriteNull();
            else
                new StreamEntryWriter(context).Write(stream, rank);
        }
    }

    private static void WriteContent(ReadContext context, StreamValue stream, long countMax)
    {
        var reply = context.Reply;
        reply.WriteBulk("entries"u8);
        new StreamEntryWriter(context).WriteArray(stream, 0, Math.Min(stream.Count, countMax));
        reply.WriteBulk("groups"u8);
        WriteNamed(context, stream.Groups, fields: 7, groupRank =>
        {
            var group = ConsumerGroup.At(stream, groupRank);
            WritePosition(context, group);
            WritePending(context, group, owner: null, countMax);
            reply.WriteBulk("consumers"u8);
            WriteNamed(context, group.Consumers, fields: HasActivity(context) ? 5 : 4, rank =>
            {
                var consumer = group.ConsumerAt(rank);
                reply.Field("seen-time"u8, consumer.SeenMs);
                if (HasActivity(context))
                    reply.Field("active-time"u8, consumer.ActiveMs);
                WritePending(context, group, consumer, countMax);
            });
        });
    }

    private static void Groups(ReadContext context, ArgumentList arguments, StreamValue stream) =>
        WriteNamed(context, stream.Groups, fields: 6, rank =>
        {
            var group = ConsumerGroup.At(stream, rank);
            context.Reply.Field("consumers"u8, group.Consumers.Count);
            context.Reply.Field("pending"u8, group.Pending.Count);
            WritePosition(context, group);
        });

    private static void Consumers(ReadContext context, ArgumentList arguments, StreamValue stream)
    {
        var group = ConsumerGroup.OfSubcommand(stream, arguments);
        WriteNamed(context, group.Consumers, fields: HasActivity(context) ? 4 : 3, rank =>
        {
            var consumer = group.ConsumerAt(rank);
            context.Reply.Field("pending"u8, consumer.Owned.Count);
            context.Reply.Field("idle"u8, Math.Max(context.NowMs - consumer.SeenMs, 0));
            if (HasActivity(context))
            {
                context.Reply.Field("inactive"u8,
                    consumer.ActiveMs == Consumer.Never ? -1 : Math.Max(context.NowMs - consumer.ActiveMs, 0));
            }
        });
    }

    private static bool HasActivity(ReadContext context) => Features.ConsumerActivity.IsEnabledAt(context.Level);

    /// <summary>Writes an array with a map for each group or consumer, whose first field is the name.</summary>
    private static void WriteNamed(ReadContext context, TreeSection section, int fields, Action<long> writeRest)
    {
        context.Reply.WriteArrayHeader((int)section.Count);
        for (long rank = section.Start, end = section.End; rank < end; rank++)
        {
            context.Reply.WriteMapHeader(fields);
            context.Reply.WriteBulk("name"u8);
            context.WriteElement(section.NameAt(rank));
            writeRest(rank);
        }
    }

    private static void WritePosition(ReadContext context, ConsumerGroup group)
    {
        var reply = context.Reply;
        reply.Field("last-delivered-id"u8, group.LastDeliveredId);
        reply.Field("entries-read"u8, group.ReadCount == StreamValue.Unknown ? null : group.ReadCount);
        reply.Field("lag"u8, group.Lag(context.Level));
    }

    private static void WritePending(ReadContext context, ConsumerGroup group, Consumer? owner, long countMax)
    {
        var (reply, ids) = (context.Reply, owner?.Owned ?? group.Pending);
        var (first, count) = (ids.Start, Math.Min(ids.Count, countMax));
        reply.Field("pel-count"u8, ids.Count);
        reply.WriteBulk("pending"u8);
        reply.WriteArrayHeader((int)count);
        for (var rank = first; rank < first + count; rank++)
        {
            var delivery = group.DeliveryAt(ids, rank);
            context.Hold(StreamId.Bytes);
            reply.WriteArrayHeader(owner is null ? 4 : 3);
            delivery.Id.WriteTo(reply);
            if (owner is null)
                context.WriteElement(group.OwnerOf(delivery));
            reply.WriteInteger(delivery.ReportedTimeMs);
            reply.WriteInteger(delivery.Count);
        }
    }

    private static void Field(this RespWriter reply, ReadOnlySpan<byte> name, long? value)
    {
        reply.WriteBulk(name);
        if (value is null)
            reply.WriteNull();
        else
            reply.WriteInteger(value.Value);
    }

    private static void Field(this RespWriter reply, ReadOnlySpan<byte> name, StreamId value)
    {
        reply.WriteBulk(name);
        value.WriteTo(reply);
    }
}
