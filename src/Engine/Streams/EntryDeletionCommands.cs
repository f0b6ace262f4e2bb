using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>XDELEX and XACKDEL, which delete entries with a <see cref="ReferencePolicy"/>.</summary>
internal static class EntryDeletionCommands
{
    private const int NotFound = -1;
    private const int Deleted = 1;
    private const int StillReferenced = 2;

    public static CommandSpec[] All => Features.NewerCommands.Gate(
        Write("xdelex", -5, Fast, (c, a) => Delete(c, a, hasGroup: false),
            "Remove entries, with regard to the consumer groups"),
        Write("xackdel", -6, Fast, (c, a) => Delete(c, a, hasGroup: true), "Acknowledge entries and remove them"));

    private static void Delete(ShardContext context, ArgumentList arguments, bool hasGroup)
    {
        var stream = StreamValue.Open(context, arguments[1]);
        var ids = Parse(arguments.Slice(hasGroup ? 3 : 2), out var policy);
        var group = hasGroup ? ConsumerGroup.Find(stream, arguments[2]) : null;
        var exists = hasGroup ? group is not null : stream.Exists;
        StreamId.CheckAll(exists ? ids : default);
        var (entries, pending) = (stream.Count, stream.PendingCount);
        context.Reply.WriteArrayHeader(ids.Count);
        for (var i = 0; i < ids.Count; i++)
        {
            var id = exists ? StreamId.Parse(ids[i]) : default;
            context.Reply.WriteInteger(!exists || group?.Acknowledge(id) == false ? NotFound
                : !stream.TryDetach(id, policy) ? StillReferenced
                : stream.Delete(id) || hasGroup ? Deleted : NotFound);
        }
        if (stream.Count < entries || stream.PendingCount < pending)
            stream.Save(arguments[1], stream.Count < entries ? "xdel"u8 : []);
    }

    private static ArgumentList Parse(ArgumentList options, out ReferencePolicy policy)
    {
        ArgumentList ids = default;
        ReferencePolicy? given = null;
        for (var at = 0; at < options.Count;)
        {
            var word = options[at++];
            if (given is null && (given = EntryReferences.Parse(word)) is not null)
                continue;
            ThrowIf(!Token.Is(word, "IDS"u8) || at == options.Count);
            var count = Token.Integer(options[at++], min: 1, "ERR Number of IDs must be a positive integer");
            ThrowIf(count > options.Count - at, "ERR The `numids` parameter must match the number of arguments");
            ids = options.Slice(at, (int)count);
            at += ids.Count;
        }
        policy = given ?? ReferencePolicy.Keep;
        return ids;
    }
}
